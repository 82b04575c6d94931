import { existsSync, lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { run } from '../../../../outside/run.ts';
import { isWithin } from '../../../../src/deploys/builds/layout/paths.ts';
import { dropCapabilities } from '../../../lib/processes/capabilities.ts';
import { certificateFiles } from './build-certificates.ts';
import type { BuildEngine } from './build-engine.ts';

/** How builds are isolated from the host. Logged once at startup. */
export type Sandbox = {
  /** The build user if the agent is root, or null to run as the agent's user. */
  readonly uid: number | null;
} & (
  | { readonly kind: 'bubblewrap' | 'none' }
  /** A container of the stack image for each command. */
  | { readonly kind: 'docker'; readonly engine: BuildEngine }
);
/** A sandbox that runs commands as host processes. */
export type HostSandbox = Extract<Sandbox, { readonly kind: 'bubblewrap' | 'none' }>;

export type SandboxCommand = {
  /** Bash script; the arguments are its `$1`… */
  readonly script: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Host paths that the command may write or read, in addition to the read-only system folders. */
  readonly writable: readonly string[];
  readonly readable: readonly string[];
  /** Folders mounted read-only at a different path. `at` is an empty folder inside a writable one. */
  readonly shown: readonly ShownFolder[];
  /** A host folder that the command may write as `/app`. Ignored without a sandbox. */
  readonly dynoHome?: string;
  /** Set if the command needs no network. Containers start faster without one. */
  readonly isOffline?: boolean;
};

export type Ended = { readonly status: number | null; readonly signal: string | null };

export type OnLine = (line: string, from: 'stdout' | 'stderr') => void;

export type ShownFolder = { readonly from: string; readonly at: string };

export const HOST_FULL_LINE =
  ' !     The build was killed because its host ran out of memory. Free some, or push to another host';
export const SLOWED_LINE = ' !     The host is nearly out of memory, so Kith slows this build';

// The user `nobody`, which owns no sensitive files on a well-configured host.
const BUILD_UID = 65_534;
/** An unusable bubblewrap fails immediately. The timeout is long so that a busy host does not lose its sandbox. */
const PROBE_MS = 30_000;
/** Tells apt which dependencies of an Aptfile the host has. */
const INSTALLED_PACKAGES = '/var/lib/dpkg/status';
const RESOLVER_FOLDERS = ['/run/systemd/resolve', '/run/NetworkManager', '/run/resolvconf', '/run/connman'];
const SYSTEM_FOLDERS = [
  '/usr',
  '/bin',
  '/sbin',
  '/lib',
  '/lib32',
  '/lib64',
  '/libx32',
  '/etc',
  '/nix/store',
  '/gnu/store',
];

export function containerSandbox(engine: BuildEngine): Sandbox {
  return { kind: 'docker', engine, uid: process.getuid?.() === 0 ? BUILD_UID : null };
}

/** Tests whether bubblewrap works here. It needs user namespaces or root, which containers often lack. */
export async function probeSandbox(): Promise<Sandbox> {
  const uid = process.getuid?.() === 0 ? BUILD_UID : null;
  const wrapped: HostSandbox = { kind: 'bubblewrap', uid };
  const [file, ...args] = sandboxArgv(wrapped, {
    script: 'exit 0',
    args: [],
    env: {},
    writable: [],
    readable: [],
    shown: [],
  });
  return await run(file ?? 'bwrap', args, { withinMs: PROBE_MS }).then(
    () => wrapped,
    () => ({ kind: 'none', uid }),
  );
}

/** Describes the isolation in effect, for the log. */
export function describeSandbox(sandbox: Sandbox): string {
  const user = sandbox.uid === null ? "the agent's own user" : `user ${sandbox.uid}`;
  if (sandbox.kind === 'docker') {
    const { image, memoryMiB } = sandbox.engine;
    return `containers of ${image}: own files, processes, IPC and network; at most ${memoryMiB} MiB; as ${user}`;
  }
  return sandbox.kind === 'bubblewrap'
    ? `bubblewrap: own files, processes and IPC; shared network; as ${user}`
    : `none: bubblewrap does not work here; as ${user}`;
}

/**
 * The command line that runs `command` in the sandbox. It contains no secrets, which are passed in files. Without
 * bubblewrap, `shown` is ignored and the caller must copy those folders.
 */
export function sandboxArgv(sandbox: HostSandbox, command: SandboxCommand): readonly string[] {
  const asUser =
    sandbox.uid === null
      ? []
      : [
          'setpriv',
          `--reuid=${sandbox.uid}`,
          `--regid=${sandbox.uid}`,
          '--clear-groups',
          '--no-new-privs',
          '--',
        ];
  const inner = [...asUser, 'bash', '-c', command.script, 'bash', ...command.args];
  if (sandbox.kind === 'none') return [...dropCapabilities(), ...inner];
  const isSystem = (path: string): boolean => SYSTEM_FOLDERS.some((folder) => path.startsWith(`${folder}/`));
  const certificates = certificateFiles(command.env).filter((path) => !isSystem(path));
  const readable = [...command.readable, ...certificates, ...[INSTALLED_PACKAGES].filter(existsSync)];
  const caps = sandbox.uid === null ? [] : ['--cap-add', 'CAP_SETUID', '--cap-add', 'CAP_SETGID'];
  return [
    ...dropCapabilities(),
    'bwrap',
    '--unshare-pid',
    '--unshare-ipc',
    '--unshare-uts',
    '--die-with-parent',
    ...caps,
    ...SYSTEM_FOLDERS.flatMap(bindSystem),
    ...resolverFile(),
    '--proc',
    '/proc',
    '--dev',
    '/dev',
    '--perms',
    '1777',
    '--tmpfs',
    '/tmp',
    '--perms',
    '1777',
    '--tmpfs',
    '/var/tmp',
    // bubblewrap would create missing parents as private, but the build user must traverse them.
    ...parents([...readable, ...command.writable]).flatMap((path) => ['--perms', '0755', '--dir', path]),
    ...readable.flatMap((path) => ['--ro-bind', path, path]),
    ...command.writable.flatMap((path) => ['--bind', path, path]),
    ...dynoHomeOf(command).flatMap(({ from, at }) => ['--bind', from, at]),
    ...command.shown.flatMap(({ from, at }) => ['--ro-bind', from, at]),
    '--',
    ...inner,
  ];
}

/** The mount of `/app`. There is none if it would hide other mounts, as when Kith itself is installed there. */
export function dynoHomeOf({ dynoHome, readable, writable, env }: SandboxCommand): readonly ShownFolder[] {
  const isTaken = [...readable, ...writable, ...certificateFiles(env)].some((path) => isWithin('/app', path));
  return dynoHome === undefined || isTaken ? [] : [{ from: dynoHome, at: '/app' }];
}

function bindSystem(path: string): readonly string[] {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return [];
  return found.isSymbolicLink() ? ['--symlink', readlinkSync(path), path] : ['--ro-bind', path, path];
}

/** Keeps DNS working if /etc/resolv.conf is a symlink into /run. */
function resolverFile(): readonly string[] {
  const path = '/etc/resolv.conf';
  if (!existsSync(path)) return [];
  const target = realpathSync(path);
  // A mount of the file alone would keep the old one when that is replaced.
  const shown = RESOLVER_FOLDERS.includes(dirname(target)) ? dirname(target) : target;
  return target.startsWith('/etc/') ? [] : ['--ro-bind', shown, shown];
}

/** Every folder above these paths, outermost first. */
function parents(paths: readonly string[]): readonly string[] {
  const all = new Set<string>();
  for (const path of paths) {
    const chain: string[] = [];
    for (let up = dirname(path); up !== '/'; up = dirname(up)) chain.unshift(up);
    for (const folder of chain) all.add(folder);
  }
  // System folders are already mounted, and read-only.
  return [...all].filter(
    (path) => !SYSTEM_FOLDERS.some((folder) => path === folder || path.startsWith(`${folder}/`)),
  );
}
