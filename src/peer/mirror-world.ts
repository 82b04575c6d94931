import { witnessHosts } from '../data/databases/follower-hosts.ts';
import type { DynoId } from '../ids.ts';
import type { HeldMirror } from '../interfaces/mirrors.ts';
import { failsOver, writerOf } from '../ledger/volumes/holders.ts';
import { firstRoles, isNewer, isPledged } from '../ledger/volumes/roles.ts';
import { tiedVolumes, type OwnedVolume } from '../ledger/volumes/tied-volumes.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import { isRouterOn } from '../hosts/membership/router-watch.ts';
import { whyNoFailover, whyNotRunOn } from '../data/live-copies/mirror-hosts.ts';
import type { MirrorWorld } from '../data/roles/live-copies/mirror-state.ts';
import { areWritersLeased } from './leases/leased-writers.ts';
import { isLongOutdated, livePeersIn, peerStatusesIn } from './peer-statuses.ts';
import type { PeerState } from './state.ts';
import { factsOf } from './facts/ask-facts.ts';
import { keepsReserve } from '../lib/limits/disk-reserve.ts';
import { areNear } from '../hosts/nearness/places.ts';
import { holderChoicesOf } from './mirror-moves.ts';
import { placesIn } from './places-in.ts';
import { leaseKeyOf } from '../dynos/leases/volume-lease.ts';
import type { Roles } from '../ledger/volumes/roles-types.ts';
import { wantedWaitMs } from '../data/live-copies/failover-wait.ts';
import { isGuarded } from './leases/guards-part.ts';
import { hasFenced } from './leases/pledges-part.ts';
import { pledgeOf } from './leases/volume-terms.ts';

type Shell = Pick<
  MirrorWorld,
  'now' | 'canPersist' | 'newCopy' | 'fedAgeMs' | 'fedPosition' | 'heldPosition'
> & {
  readonly uptime: number;
  /** What the file of a dyno's guard says. */
  readonly guardEnd: (dyno: DynoId) => number;
  readonly isBehind: (source: string) => boolean;
  readonly held: () => readonly HeldMirror[];
};

export function mirrorWorldOf(state: PeerState, owned: OwnedVolume, shell: Shell): MirrorWorld {
  const { view } = state.fold;
  const { id, place, mirror, hold, heldBy } = owned.volume;
  return {
    ...shell,
    ...holderChoicesOf(state, owned),
    self: state.self,
    published: mirror?.roles ?? firstRoles(place),
    wish: mirror ?? { isOn: false, peer: null, failover: 'manual' },
    place,
    heldBy: hold === 'backup' ? null : heldBy,
    isStopping: state.stopping,
    witnesses: () => witnessHosts(peerStatusesIn(state), placesIn(state), state.self),
    isNear: (peer) => areNear(placesIn(state), state.self, peer),
    verdictOf: (peer) =>
      view.members.get(peer)?.state === 'removed' ? 'removed' : verdictOf(state.membership, peer),
    // An old voter may know no pledges.
    mayFailOverTo: (peer) =>
      ![peer, ...livePeersIn(state)].some((each) => isLongOutdated(state, each)) &&
      (whyNoFailover(view, owned) ?? whyNotRunOn(view, peerStatusesIn(state), owned, peer)) === null,
    isLeaving: (peer) => factsOf(state, peer)?.closing !== undefined,
    wantedWaitMs: () => wantedWaitMs(view, owned),
    pledgedMs: (roles) => pledgedMs(state, owned, roles, shell.uptime),
    hasFenced: () => tiedVolumes(view, owned).every(({ volume }) => hasFenced(state, { volume: volume.id })),
    doesRouterAnswer: () =>
      (factsOf(state, place.peer)?.disk?.trouble ?? 'full') === 'full' &&
      isRouterOn(state.membership, place.peer),
    isWriterSending: () => {
      const { sentBytes, problem } = factsOf(state, place.peer)?.mirrors?.[id] ?? {};
      return sentBytes !== undefined && problem === undefined;
    },
    areWritersLeased: () =>
      areWritersLeased(state, { volume: id, copy: place.copy }, shell.uptime) &&
      !hasLostGuard(state, owned, shell),
    heldAgeMs: () => heldAgeMs(tiedVolumes(view, owned), shell.held()),
    isWriterBehind: () => tiedVolumes(view, owned).some(({ volume }) => shell.isBehind(volume.place.copy)),
    isHeldDamaged: () =>
      tiedVolumes(view, owned).some(({ volume }) =>
        shell.held().some((held) => held.volume === volume.id && held.isDamaged === true),
      ),
    troubleOf: (peer) =>
      peer === state.self || verdictOf(state.membership, peer) === 'alive'
        ? factsOf(state, peer)?.disk?.trouble
        : undefined,
    hasRoom: () => keepsReserve(state.own.disk) && state.own.mirrors?.[owned.volume.id]?.lacksRoom !== true,
    claim: () => claimOf(state, owned),
    hasMajority: () => livePeersIn(state).length + 1 >= state.electorate.majority,
  };
}

/** Roles that this peer's leases do not follow yet count as a new pledge. */
export function pledgedMs(state: PeerState, owned: OwnedVolume, roles: Roles, uptime: number): number {
  const { id, place } = owned.volume;
  if (roles.waitMs === undefined) return 0;
  const own = pledgeOf(state, owned.volume);
  if (own === undefined || isNewer(roles, own.roles)) return roles.waitMs;
  if (place.peer === state.self && isGuarded(state, leaseKeyOf({ volume: id, copy: place.copy })))
    return roles.waitMs;
  if (!roles.isInSync) return 0;
  const tied = tiedVolumes(state.fold.view, owned).flatMap(({ volume }) => pledgeOf(state, volume) ?? []);
  return Math.max(0, ...tied.map((each) => (isPledged(each.roles) ? each.until - uptime : 0)));
}

/** A container keeps a file that was deleted, so its guard would never see an end in the next one. */
function hasLostGuard({ guards }: PeerState, { volume }: OwnedVolume, { guardEnd }: Shell): boolean {
  const key = leaseKeyOf({ volume: volume.id, copy: volume.place.copy });
  return guards
    .entries()
    .some(
      ([dyno, { leases, until }]) => until === Infinity && leases.includes(key) && guardEnd(dyno) !== until,
    );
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
  { self, membership, facts, formats, fold: { view } }: PeerState,
  owned: OwnedVolume,
): ReturnType<MirrorWorld['claim']> {
  if (!failsOver(owned.volume) || whyNoFailover(view, owned) !== null) return 'barred';
  // A planned stop must lose nothing, even if the writer left before its last vote was through.
  const writer = writerOf(owned.volume);
  const wasLeaving = facts.get(writer)?.closing === 'shutdown' && verdictOf(membership, writer) !== 'alive';
  if (wasLeaving || membership.members.get(writer)?.status === 'left') return 'barred';
  // An old writer may hold a lease of another kind.
  if (isLongOutdated({ formats }, writer)) return 'barred';
  const tied = tiedVolumes(view, owned);
  if (tied.some(({ volume }) => volume.mirror?.hasLeaseGap === true)) return 'barred';
  // Nobody has pledged under such roles, so nothing tells when the writer has stopped.
  if (tied.some(({ volume }) => volume.mirror?.roles?.waitMs === undefined)) return 'barred';
  const open = tied.map(({ volume }) => volume.mirror?.roles).filter((roles) => roles?.primary.peer !== self);
  if (open.length === 0) return 'won';
  if (!open.every((roles) => roles?.isInSync === true && roles.follower?.peer === self)) return 'barred';
  return open.length < tied.length && open.includes(owned.volume.mirror?.roles) ? 'begun' : 'open';
}
