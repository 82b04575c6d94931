/*
 * Whether a host has the memory and disk space that a catalogue entry states. The figures choose the first host and
 * cause warnings. They limit nothing, and never stop an installation.
 */
import type { PeerResource } from './hosts/peer.ts';
import { formatMiB } from '../lib/text/format-size.ts';

export type EntryNeeds = {
  /** For all its services together. */
  readonly memory_mib: number;
  /** Free space without which the program does not start. */
  readonly disk_mib: number | null;
};

type Host = Pick<
  PeerResource,
  | 'name'
  | 'runtime'
  | 'state'
  | 'draining'
  | 'memory_mib'
  | 'memory_used_mib'
  | 'memory_unreserved_mib'
  | 'disk'
>;

/** Manuals name the size of a whole computer, and Linux reports less: about 3.7 GiB on one with 4 GB. */
const REPORTED_SHARE = 0.9;
/** The program's images take this much of the disk before it first starts. */
const IMAGES_MIB = 1_024;

/** `4 GiB of memory and 2 GiB of free disk space`. */
export function describeNeeds({ memory_mib, disk_mib }: EntryNeeds): string {
  const disk = disk_mib === null ? '' : ` and ${formatMiB(disk_mib)} of free disk space`;
  return `${formatMiB(memory_mib)} of memory${disk}`;
}

/** The hosts that can take a new program now. */
export function openHosts<Each extends Host>(peers: readonly Each[]): readonly Each[] {
  return peers.filter(
    ({ runtime, state, draining }) => runtime === 'docker' && state === 'alive' && !draining,
  );
}

/** The hosts that meet the needs. If none has the memory, those that come closest. */
export function suitedHosts<Each extends Host>(needs: EntryNeeds, peers: readonly Each[]): readonly Each[] {
  const open = openHosts(peers);
  const roomy = open.filter((host) => hasDisk(needs, host));
  const hosts = roomy.length > 0 ? roomy : open;
  const enough = hosts.filter((host) => hasMemory(needs, host));
  const mostMiB = Math.max(...hosts.map(freeMiB));
  return enough.length > 0 ? enough : hosts.filter((host) => freeMiB(host) >= mostMiB * REPORTED_SHARE);
}

/** What a host has too little of, as words that follow "has". Null if it meets the needs. */
export function shortageOn(needs: EntryNeeds, host: Host): string | null {
  const amounts = [
    ...(hasMemory(needs, host) ? [] : [`${formatMiB(freeMiB(host))} of free memory`]),
    ...(hasDisk(needs, host) ? [] : [`${formatMiB(host.disk?.free_mib ?? 0)} of free disk space`]),
  ];
  return amounts.length === 0 ? null : `only ${amounts.join(' and ')}`;
}

/**
 * Null if a host meets the needs, or none could run the program at all.
 * @param advice how the program itself can do with less memory
 */
export function noHostWarning(
  name: string,
  needs: EntryNeeds,
  peers: readonly Host[],
  advice: string | null,
): string | null {
  const [best] = suitedHosts(needs, peers).toSorted((a, b) => freeMiB(b) - freeMiB(a));
  const shortage = best === undefined ? null : shortageOn(needs, best);
  if (best === undefined || shortage === null) return null;
  const host = openHosts(peers).length === 1 ? `"${best.name}"` : `the best host, "${best.name}",`;
  return [
    `${name} needs ${describeNeeds(needs)}, and ${host} has ${shortage}`,
    ...(hasDisk(needs, best)
      ? []
      : [`It may refuse to start. Free some space there, with ${formatMiB(IMAGES_MIB)} more for its images`]),
    ...(hasMemory(needs, best)
      ? []
      : [
          'It may be slow, or be killed when memory runs out. Stop other apps, or add memory or a larger host',
          ...(advice === null ? [] : [advice]),
        ]),
  ].join('. ');
}

function hasMemory({ memory_mib }: EntryNeeds, host: Host): boolean {
  return freeMiB(host) >= memory_mib * REPORTED_SHARE;
}

/** A host that reports no disk is assumed to have space. */
function hasDisk({ disk_mib }: EntryNeeds, { disk }: Host): boolean {
  return disk_mib === null || disk == null || disk.free_mib >= disk_mib + IMAGES_MIB;
}

/** What its dynos neither reserve nor use. */
function freeMiB({ memory_mib, memory_used_mib, memory_unreserved_mib }: Host): number {
  return Math.max(0, (memory_mib ?? 0) - (memory_used_mib ?? 0) - (memory_unreserved_mib ?? 0));
}
