import { hostsLike, type FolderCheckResource } from './folder.ts';
import { PlatformError } from '../../errors.ts';
import type { FolderPlace } from '../../ledger/folders/folder-types.ts';
import { revealHint, stateText, type FolderState } from '../../lib/reports/folder-state-text.ts';

export type HostCheck = FolderCheckResource & { readonly place: FolderPlace | null };

/** The hosts of a folder, if the admin named none. The same path on two hosts need not have the same files. */
export function onlyHosts(checks: readonly HostCheck[], path: string): readonly HostCheck[] {
  const ready = checks.filter(({ state }) => state === 'ready');
  if (ready[0] === undefined) throw notThere(checks, path);
  if (hostsLike(ready, ready[0]).length === ready.length) return ready;
  throw new PlatformError('invalid_params', `Several hosts have ${path}, and their files may differ`, {
    hint: `Name each host that has the right files with --peer: ${ready.map(({ peer }) => peer.name).join(', ')}`,
  });
}

/**
 * An empty folder counts as unmounted if another host has a mount at that path.
 * @param others the folder's places on other hosts
 */
export function mustAllHave(
  checks: readonly HostCheck[],
  path: string,
  others: readonly FolderPlace[],
): void {
  const places = [...others, ...checks.flatMap(({ place }) => place ?? [])];
  const isMounted = places.some((place) => place.path === path && place.mountPoint !== '/');
  const lacking = checks
    .map((check) => (isMounted && mayBeMountPoint(check) ? { ...check, state: 'unmounted' } : check))
    .filter(({ state }) => state !== 'ready');
  if (lacking.length > 0) throw notThere(lacking, path);
}

export function emptyWarnings(checks: readonly HostCheck[], path: string): readonly string[] {
  return checks
    .filter(mayBeMountPoint)
    .map(
      ({ peer }) =>
        `${path} is an empty folder on the system disk of "${peer.name}". If a disk or share belongs there, mount it now`,
    );
}

export function describeChecks(checks: readonly FolderCheckResource[], path: string): string {
  return `${path} ${checks.map(({ peer, state }) => `${stateText(state)} on "${peer.name}"`).join(', and ')}`;
}

function mayBeMountPoint({ empty, place }: HostCheck): boolean {
  return empty && place?.mountPoint === '/';
}

function notThere(checks: readonly HostCheck[], path: string): PlatformError {
  const has = (state: FolderState): boolean => checks.some((check) => check.state === state);
  return new PlatformError('invalid_params', `Cannot add the folder: ${describeChecks(checks, path)}`, {
    hint: has('reserved')
      ? 'Use a folder in a place such as /mnt, /srv or /home'
      : has('hidden')
        ? revealHint(path)
        : 'Mount or create it on the host first. Kith expects the mounts that /etc/fstab lists',
  });
}
