import { witnessHosts } from '../databases/follower-hosts.ts';
import type { BlobId, PeerId } from '../ids.ts';
import type { HeldMirror } from '../interfaces/mirrors.ts';
import { failsOver, mirrorOf, writerOf } from '../ledger/volumes/holders.ts';
import { firstRoles } from '../ledger/volumes/roles.ts';
import { tiedVolumes, type OwnedVolume } from '../ledger/volumes/tied-volumes.ts';
import { verdictOf } from '../membership/membership.ts';
import {
  drainTarget,
  knowsMirrors,
  mirrorHosts,
  tiedUsers,
  whyNoFailover,
  whyNotRunOn,
} from '../mirrors/mirror-hosts.ts';
import { mirroredIn } from '../mirrors/plan-feeds.ts';
import type { MirrorWorld } from '../roles/mirrors/mirror-state.ts';
import { areWritersLeased } from './leases/leased-writers.ts';
import { livePeersIn, peerStatusesIn } from './peer-statuses.ts';
import type { PeerState } from './state.ts';
import { seedOf, volumesById } from '../mirrors/held-mirrors.ts';
import type { PeerFacts } from '../facts.ts';
import { volumeRoomMiB } from '../limits/disk-need.ts';
import type { View } from '../ledger/view.ts';
import { knownSlots } from '../placement/wanted.ts';
import { slotOn } from '../placement/slot-on.ts';
import { areNear } from '../nearness/places.ts';
import { placesIn } from './places-in.ts';

/** With less, the holder's disk is about as full as a full writer's. */
const ROOM_MIB_MIN = 256;
/** A move waits for one or two minutes of failed downloads. */
const PREFETCH_ATTEMPTS = 9;

type Shell = Pick<
  MirrorWorld,
  'now' | 'canPersist' | 'newCopy' | 'fedAgeMs' | 'fedPosition' | 'heldPosition'
> & {
  readonly isBehind: (source: string) => boolean;
  readonly held: () => readonly HeldMirror[];
};

export function mirrorWorldOf(state: PeerState, owned: OwnedVolume, shell: Shell): MirrorWorld {
  const { view } = state.fold;
  const { id, place, mirror, hold, heldBy } = owned.volume;
  const factsOf = (peer: PeerId): PeerFacts | undefined =>
    peer === state.self ? state.own : state.facts.get(peer);
  return {
    ...shell,
    self: state.self,
    published: mirror?.roles ?? firstRoles(place),
    wish: mirror ?? { isOn: false, peer: null, failover: 'manual' },
    place,
    heldBy: hold === 'backup' ? null : heldBy,
    isStopping: state.stopping,
    hosts: () => mirrorHosts(view, peerStatusesIn(state), owned),
    witnesses: () =>
      witnessHosts(
        peerStatusesIn(state).filter(({ facts }) => knowsMirrors(facts)),
        placesIn(state),
        state.self,
      ),
    isNear: (peer) => areNear(placesIn(state), state.self, peer),
    verdictOf: (peer) =>
      view.members.get(peer)?.state === 'removed' ? 'removed' : verdictOf(state.membership, peer),
    previous: () => previousHolder(state, owned),
    tiedHolder: () => tiedHolder(state, owned),
    mayFailOverTo: (peer) =>
      (whyNoFailover(view, owned) ?? whyNotRunOn(view, peerStatusesIn(state), owned, peer)) === null,
    areWritersLeased: () => areWritersLeased(state, id),
    heldAgeMs: () => heldAgeMs(tiedVolumes(view, owned), shell.held()),
    isWriterBehind: () => tiedVolumes(view, owned).some(({ volume }) => shell.isBehind(volume.place.copy)),
    isHeldDamaged: () =>
      tiedVolumes(view, owned).some(({ volume }) =>
        shell.held().some((held) => held.volume === volume.id && held.isDamaged === true),
      ),
    hasWriterStopped: () =>
      !tiedUsers(view, owned).some(({ app, type }) =>
        factsOf(place.peer)?.dynos.some((dyno) => dyno.app === app.id && dyno.type === type),
      ),
    isComplete: (peer) => factsOf(peer)?.mirrors?.[id]?.ageSeconds !== undefined,
    troubleOf: (peer) =>
      peer === state.self || verdictOf(state.membership, peer) === 'alive'
        ? factsOf(peer)?.disk?.trouble
        : undefined,
    hasRoom: () => state.own.disk === undefined || volumeRoomMiB(state.own.disk) >= ROOM_MIB_MIN,
    claim: () => claimOf(state, owned),
    hasMajority: () => livePeersIn(state).length + 1 >= state.electorate.majority,
  };
}

/** The volumes that this draining peer should move to their mirrors now. */
export function drainMoves(state: PeerState): readonly (OwnedVolume & { readonly to: PeerId })[] {
  const { view } = state.fold;
  if (!state.draining || state.stopping) return [];
  return mirroredIn(view.apps).flatMap((owned) => {
    const to = writerOf(owned.volume) === state.self ? drainTarget(view, peerStatusesIn(state), owned) : null;
    return to === null ? [] : { ...owned, to };
  });
}

/** A peer that stops before the new writer has confirmed could take the only op of the move with it. */
export function hasMoveAhead(state: PeerState): boolean {
  const isLeaving = volumesById(state.fold.view.apps)
    .values()
    .some(
      (volume) =>
        volume?.ready === false &&
        volume.from?.peer === state.self &&
        livePeersIn(state).includes(writerOf(volume)),
    );
  return isLeaving || drainMoves(state).length > 0;
}

/**
 * What a move does after its target has failed to get the slugs. It stops a working dyno only if staying is no better:
 * this host shuts down, its disk is in trouble, or no host has the slug.
 */
export function afterFailedPrefetch(
  { draining, own, fold, facts }: PeerState,
  owned: OwnedVolume,
  {
    attempt,
    isToldToStop,
    to,
  }: { readonly to?: PeerId; readonly attempt: number; readonly isToldToStop: boolean },
): 'retry' | 'move' | 'refuse' {
  const isServing = tiedUsers(fold.view, owned).some(({ app, type }) =>
    own.dynos.some((dyno) => dyno.app === app.id && dyno.type === type && dyno.phase === 'up'),
  );
  if (!isServing || (draining && isToldToStop) || own.disk?.trouble !== undefined) return 'move';
  if (attempt < PREFETCH_ATTEMPTS) return 'retry';
  // A host that is away may return with the slug.
  const hosts = [own, ...facts.values()].filter(
    ({ peer }) => fold.view.members.get(peer)?.state !== 'removed',
  );
  const exists = blobsToRun(fold.view, owned, to && facts.get(to)?.arch).every((id) =>
    hosts.some(({ blobs }) => blobs.includes(id)),
  );
  return exists ? 'refuse' : 'move';
}

/** The slugs and layers that the volume's dynos need on a new host. */
export function blobsToRun(view: View, owned: OwnedVolume, arch?: string): readonly BlobId[] {
  return tiedUsers(view, owned).flatMap(({ app, type }) => {
    const slot = knownSlots(view, app).find((each) => each.type === type);
    if (slot === undefined) return [];
    const { slug, layers } = slotOn(slot, arch);
    return [slug, ...layers];
  });
}

function previousHolder(state: PeerState, { volume }: OwnedVolume): PeerId | null {
  const holder = livePeersIn(state).find(
    (peer) => state.facts.get(peer)?.mirrors?.[volume.id]?.ageSeconds !== undefined,
  );
  // Without a wish at the time of the move, the previous writer has discarded its folder.
  const seed = volume.mirror?.isAfterMove === true ? null : seedOf(volume);
  return holder ?? seed?.peer ?? null;
}

function tiedHolder({ fold }: PeerState, owned: OwnedVolume): PeerId | null | undefined {
  const first = tiedVolumes(fold.view, owned).find(
    ({ volume }) => volume.mirror?.isOn === true && writerOf(volume) === writerOf(owned.volume),
  )?.volume;
  return first === undefined || first.id === owned.volume.id ? undefined : (mirrorOf(first)?.peer ?? null);
}

function heldAgeMs(tied: readonly OwnedVolume[], held: readonly HeldMirror[]): number | null {
  const instants = tied.flatMap(({ volume }) => {
    const instant = held.find((each) => each.volume === volume.id)?.instant;
    return instant?.source === volume.place.copy ? instant : [];
  });
  if (instants.length < tied.length) return Infinity;
  return instants.every(({ isMeasured }) => isMeasured)
    ? Math.max(...instants.map(({ ageMs }) => ageMs))
    : null;
}

function claimOf(
  { self, membership, fold: { view } }: PeerState,
  owned: OwnedVolume,
): ReturnType<MirrorWorld['claim']> {
  if (!failsOver(owned.volume) || whyNoFailover(view, owned) !== null) return 'barred';
  // A planned stop must lose nothing, even if the writer left before its last vote was through.
  if (membership.members.get(writerOf(owned.volume))?.status === 'left') return 'barred';
  const tied = tiedVolumes(view, owned);
  if (tied.some(({ volume }) => volume.mirror?.hasLeaseGap === true)) return 'barred';
  const open = tied.map(({ volume }) => volume.mirror?.roles).filter((roles) => roles?.primary.peer !== self);
  if (open.length === 0) return 'won';
  if (!open.every((roles) => roles?.isInSync === true && roles.follower?.peer === self)) return 'barred';
  return open.length < tied.length && open.includes(owned.volume.mirror?.roles) ? 'begun' : 'open';
}
