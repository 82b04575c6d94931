import { isWithin } from '../../lib/limits/mount-paths.ts';

export type Mount = {
  readonly device: string;
  /** The part of the file system that is mounted. */
  readonly root: string;
  readonly point: string;
  readonly fileSystem: string;
  readonly source: string;
  readonly options: readonly string[];
  /** Whether later mounts and unmounts reach other namespaces, or come from one. */
  readonly isPropagated: boolean;
};

export const IN_MEMORY = /^(?:tmpfs|ramfs)$/;

/** @see https://man7.org/linux/man-pages/man5/proc_pid_mountinfo.5.html */
export function parseMounts(mountinfo: string): readonly Mount[] {
  return mountinfo.split('\n').flatMap((line) => {
    const [, , device = '', root = '', point = '', own = '', ...rest] = line.split(' ').map(unescapePath);
    const [type = '', source = '', shared = ''] = rest.slice(rest.indexOf('-') + 1);
    const options = `${own},${shared}`.split(',');
    const isPropagated = /^(?:shared|master):/.test(rest[0] ?? '');
    // Client and server agree on the version at each mount.
    const fileSystem = type === 'nfs4' ? 'nfs' : type;
    return point === '' ? [] : [{ device, root, point, fileSystem, source, options, isPropagated }];
  });
}

/** The mount that holds a path without links. A later mount hides an earlier one at the same point. */
export function mountOf(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts
    .filter(({ point }) => point === '/' || isWithin(point, path))
    .sort((a, b) => a.point.length - b.point.length)
    .at(-1);
}

/** Leaves out folders that are mounted onto themselves, as systemd does for ReadWritePaths=. They show the same files. */
export function withoutSelfBinds(mounts: readonly Mount[]): readonly Mount[] {
  return mounts.filter(({ device, root, point }) => {
    if (root === '/' || point === '/') return true;
    const outer = mountOf(mounts, point.slice(0, point.lastIndexOf('/')));
    return outer?.device !== device || root !== joined(outer.root, point.slice(outer.point.length));
  });
}

export function joined(base: string, rest: string): string {
  return `${base}/${rest}`.replaceAll(/\/+/g, '/').replace(/(?<=.)\/$/, '');
}

/** mountinfo and fstab write whitespace as octal escapes. */
export function unescapePath(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );
}
