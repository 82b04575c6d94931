import type { BlobId, PeerId } from '../ids.ts';
import type { View } from '../ledger/view.ts';
import { mirrorOf, seedOf, writerOf } from '../ledger/volumes/holders.ts';
import { tiedVolumes, type OwnedVolume } from '../ledger/volumes/tied-volumes.ts';
import { volumesById } from '../data/live-copies/held-mirrors.ts';
import { drainTarget, mirrorHosts, tiedUsers } from '../data/live-copies/mirror-hosts.ts';
import { mirroredIn } from '../data/live-copies/plan-feeds.ts';
import { blobsOfSlot, slotOn } from '../dynos/placement/slot-on.ts';
import { knownSlots } from '../dynos/placement/wanted.ts';
import type { HolderChoices } from '../data/roles/live-copies/holder-choices.ts';
import { livePeersIn, peerStatusesIn } from './peer-statuses.ts';
import type { PeerState } from './state.ts';
import { homeOf, isAway } from '../ledger/volumes/home-of.ts';
import type { HomeWorld } from '../data/roles/due-home.ts';
import { returnWaitMs, whyHomeUnfit } from '../data/volumes/why-away.ts';

/** A move waits for one or two minutes of failed downloads. */
const PREFETCH_ATTEMPTS = 9;

export function holderChoicesOf(state: PeerState, owned: OwnedVolume): HolderChoices {
  return {
    hosts: () => mirrorHosts(state.fold.view, peerStatusesIn(state), owned),
    ...homeWorldOf(state, owned),
    previous: () => previousHolder(state, owned),
    tiedHolder: () => tiedHolder(state, owned),
    isComplete: (peer) => state.facts.get(peer)?.mirrors?.[owned.volume.id]?.ageSeconds !== undefined,
  };
}

export function homeWorldOf(state: PeerState, owned: OwnedVolume): HomeWorld {
  const { view } = state.fold;
  return {
    fitHome: () =>
      isAway(view, owned.volume) && whyHomeUnfit(view, peerStatusesIn(state), owned) === null
        ? { peer: homeOf(view, owned.volume), waitMs: returnWaitMs(view, owned) }
        : null,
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
 * Decides how a move goes on if its target cannot get the slugs. It stops a working dyno in only three cases:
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
    return blobsOfSlot(slotOn(slot, arch));
  });
}

function previousHolder(state: PeerState, { volume }: OwnedVolume): PeerId | null {
  const holders = livePeersIn(state).filter(
    (peer) => state.facts.get(peer)?.mirrors?.[volume.id]?.ageSeconds !== undefined,
  );
  // Without a wish at the time of the move, the previous writer has discarded its folder.
  const seed = volume.mirror?.isAfterMove === true ? null : seedOf(volume);
  // A move to a third host leaves the mirror where it was.
  return holders.find((peer) => peer !== seed?.peer) ?? seed?.peer ?? null;
}

function tiedHolder({ fold }: PeerState, owned: OwnedVolume): PeerId | null | undefined {
  const first = tiedVolumes(fold.view, owned).find(
    ({ volume }) => volume.mirror?.isOn === true && writerOf(volume) === writerOf(owned.volume),
  )?.volume;
  return first === undefined || first.id === owned.volume.id ? undefined : (mirrorOf(first)?.peer ?? null);
}
