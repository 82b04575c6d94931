import type { PeerResource } from '../../../src/api/hosts/peer.ts';
import type { Paint } from '../print/paint.ts';

/** For example `alive` or `alive, draining`. */
export function paintState({ state, draining }: PeerResource, paint: Paint): string {
  const colour =
    state === 'alive' ? paint.green : state === 'down' || state === 'gone' ? paint.red : paint.yellow;
  return colour(draining ? `${state}, draining` : state);
}

/** Says that a drain does not end by itself. Null unless the peer is alive and draining. */
export function describeDrain({ name, state, draining }: PeerResource): string | null {
  // A peer also reports `draining` while its agent stops, so the flag says nothing about one that has left.
  if (!draining || state !== 'alive') return null;
  return `The drain lasts, even after a reboot, until you run \`kith peers:drain ${name} --off\``;
}

/** `docker`, or `docker, away` while the runtime is not responding. */
export function paintRuntime({ runtime, runtime_down: down }: PeerResource, paint: Paint): string {
  if (runtime === null) return '';
  return down == null ? runtime : paint.red(`${runtime}, away`);
}

/**
 * Memory in use, as `1.0/7.8 GiB`. Falls back to the memory allotted to dynos if the peer does not report actual use.
 */
export function formatMemory(peer: PeerResource): string {
  const { memory_mib: all } = peer;
  const used = peer.memory_in_use_mib ?? peer.memory_used_mib;
  return all === null || used === null ? '' : formatShare(used, all);
}

/** Disk usage, as `12.3/29.1 GiB` or `29.1/29.1 GiB, full`. */
export function formatDisk({ disk }: PeerResource, paint: Paint): string {
  if (disk === null) return '';
  const taken = formatShare(disk.total_mib - disk.free_mib, disk.total_mib);
  return disk.trouble === null ? taken : paint.red(`${taken}, ${disk.trouble}`);
}

function formatShare(usedMiB: number, allMiB: number): string {
  return `${(usedMiB / 1_024).toFixed(1)}/${(allMiB / 1_024).toFixed(1)} GiB`;
}

/** Links relayed through a third peer. Both ends report each link, so duplicates are removed. */
export function relayedPairs(
  peers: readonly PeerResource[],
): readonly { readonly peers: string; readonly through: string }[] {
  const pairs = new Map<string, { readonly peers: string; readonly through: string }>();
  for (const { name, relayed = [] } of peers) {
    for (const { peer, through } of relayed) {
      const pair = [name, peer.name].sort().join(' and ');
      if (!pairs.has(pair)) pairs.set(pair, { peers: pair, through: through.name });
    }
  }
  return [...pairs.values()];
}

export function peerPath(name: string): `/kith/peers/${string}` {
  return `/kith/peers/${encodeURIComponent(name)}`;
}
