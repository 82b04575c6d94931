import type { ContainerRules } from '../../../src/ledger/containers/container-of.ts';
import { diskNeedMiB, dataDiskTrouble } from '../../../src/lib/limits/disk-need.ts';
import { reservedBy, unreservedIn } from '../../../src/lib/limits/memory-use.ts';
import { sizeOf } from '../../../src/dyno-sizes.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { SlugRef, Variant } from '../../../src/ledger/releases/release-types.ts';
import { whyNoStart } from '../../../src/dynos/placement/host-needs.ts';
import { whyVolumeWaits } from '../../../src/dynos/placement/slot-volumes.ts';
import type { SlotVolume } from '../../../src/dynos/placement/types.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { runsStack } from '../../../src/stacks.ts';
import { bestFirst } from '../../../src/hosts/nearness/best-first.ts';
import { ANYWHERE, type NearApp } from '../../../src/hosts/nearness/near-app.ts';

type Wanted = {
  readonly slug:
    | (Pick<SlugRef, 'id' | 'arch' | 'format' | 'bytes' | 'layers'> & Partial<Pick<SlugRef, 'stack'>>)
    | null;
  readonly variants?: readonly Variant[];
  readonly near?: NearApp;
  readonly isInGroup?: boolean;
  readonly isIsolated?: boolean;
  readonly container?: ContainerRules | null;
  /** Name of a dyno size. */
  readonly size: string;
  /** The dyno can run only on a peer that has all of these. */
  readonly volumes: readonly SlotVolume[];
};

/**
 * The peers that can run a one-off dyno: those near its app first, then those with the most free memory.
 * @throws PlatformError `no_capacity` if there are none, with the reason for each peer
 */
export function peersWithRoom(peers: readonly PeerStatus[], wanted: Wanted): readonly PeerId[] {
  const away = whyVolumeWaits(wanted.volumes, peers);
  if (away !== null)
    throw new PlatformError('no_capacity', `No host can run the command: its ${away}`, {
      hint: 'Start that host, and try again. If it is dead, see `kith help volumes:recover`',
    });
  const able: { readonly peer: PeerId; readonly freeMiB: number }[] = [];
  const obstacles: string[] = [];
  for (const { peer, name = peer, verdict, facts } of peers) {
    const obstacle = facts === null || verdict !== 'alive' ? `is ${verdict}` : obstacleAt(facts, wanted);
    if (facts !== null && obstacle === null)
      able.push({ peer, freeMiB: freeMiB(facts) - unreservedIn(facts.dynos) });
    else obstacles.push(`"${facts?.name ?? name}" ${obstacle ?? ''}`);
  }
  if (able.length === 0) {
    const hasFullDisk = peers.some(({ facts }) => facts?.disk?.trouble === 'full');
    throw noCapacity(wanted, obstacles, hasFullDisk);
  }
  const { bound, running } = wanted.near ?? ANYWHERE;
  return bestFirst(able, [bound, running, (host) => host.freeMiB]);
}

/** Why a live peer cannot run the dyno; null if it can. */
function obstacleAt(facts: PeerFacts, wanted: Wanted): string | null {
  const { size, volumes, isInGroup, container, variants } = wanted;
  const slug = wanted.slug && { ...wanted.slug, ...variants?.find((each) => each.arch === facts.arch) };
  const arch = slug?.arch ?? 'any';
  const far = volumes.find(({ peer }) => peer !== facts.peer);
  if (far !== undefined) return `does not have its volume "${far.name}"`;
  if (facts.draining && volumes.length === 0) return 'is draining';
  if (facts.runtimeDown !== undefined) return `cannot start dynos: ${facts.runtimeDown}`;
  if (arch !== 'any' && facts.arch !== arch) return `is ${facts.arch} while the slug is ${arch}`;
  if (slug?.format === 'image' && facts.runtime !== 'docker')
    return 'cannot run a container image without Docker';
  if (isInGroup === true && facts.runtime !== 'docker') return 'cannot provide service names without Docker';
  if (wanted.isIsolated === true && facts.runtime !== 'docker') return 'cannot isolate a copy without Docker';
  if (volumes.some(({ isShared }) => isShared) && facts.runtime !== 'docker')
    return 'cannot share a volume without Docker';
  if (!runsStack(facts, slug?.stack)) return `cannot run the stack ${slug?.stack}`;
  const need = whyNoStart(facts, container);
  if (need !== null) return need;
  const { disk, blobs } = facts;
  const trouble = dataDiskTrouble(disk);
  if (trouble !== null) return `has a disk that ${trouble}`;
  if (slug !== null && disk !== undefined && disk.freeMiB < diskNeedMiB(slug) && !blobs.includes(slug.id))
    return `has ${disk.freeMiB} MiB of free disk space, and ${diskNeedMiB(slug)} MiB are needed`;
  const free = freeMiB(facts);
  return free < sizeOf(size).memoryMiB ? `has ${Math.max(0, free)} MiB of free memory` : null;
}

/** Memory not reserved for any dyno. */
function freeMiB({ capacity, dynos, oneOffs }: PeerFacts): number {
  const promised = [...dynos, ...oneOffs].reduce((sum, dyno) => sum + reservedBy(dyno), 0);
  return capacity.memoryMiB - promised;
}

function noCapacity({ size }: Wanted, obstacles: readonly string[], hasFullDisk: boolean): PlatformError {
  const { memoryMiB } = sizeOf(size);
  const inDyno = hasFullDisk
    ? '. To delete files on a full disk, use `kith ps:exec -a APP`, which needs no new dyno'
    : '';
  return new PlatformError(
    'no_capacity',
    `No host can run a ${size} dyno (${memoryMiB} MiB): ${obstacles.join(', ')}`,
    { hint: `Use a smaller --size, free up capacity, or add a host${inDyno}` },
  );
}
