/*
 * A volume with a mirror or a follower returns to its home. Its writer does all of this:
 *
 * 1. Once all members know homes, it records its own host for a volume that has none. So an upgrade moves nothing.
 *    A user's move records another home. A drain, a failover and a switch for a restart do not.
 * 2. While the volume is away, it counts for how long the home has been fit (why-away.ts). After the wait, the roles
 *    put the second copy there (src/data/roles/due-home.ts).
 * 3. When that copy is current and the apps are at rest, it makes an ordinary move, which loses nothing.
 * 4. It records each failed return, and each departure that a fault caused. The count doubles the wait, and is in the
 *    ledger because the next writer must know it.
 *
 * No rule of safety depends on any of this.
 */
import { fromValues } from '../../lib/collections/from-values.ts';
import type { PeerId, VolumeId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { CommandOf } from '../../ledger/command.ts';
import { mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import { homeOf, isAway } from '../../ledger/volumes/home-of.ts';
import type { Home } from '../../ledger/volumes/home-types.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { roomFor } from '../live-copies/mirror-hosts.ts';
import { RETURN_WAIT, returnWaitMs, whyAway, whyHomeUnfit, type HomeSight } from './why-away.ts';

/** Longer than the longest wait, or waiting would clear the count. */
const FORGIVE_MS = 2 * RETURN_WAIT.maxMs;

type HomeCommand = CommandOf<'volume.home'>;

/** Since when a home has been fit, in mono ms, and whether it has had the second copy. Both begin anew when `under` changes. */
type FitHome = { readonly under: string; readonly since: number; readonly hadCopy: boolean };

export type HomeWatch = ReadonlyMap<VolumeId, FitHome>;

export type Returns = {
  readonly watch: HomeWatch;
  readonly records: readonly HomeCommand[];
  readonly moves: readonly (OwnedVolume & { readonly to: PeerId })[];
};

const copiedIn = fromValues((app: App): OwnedVolume[] =>
  [...app.volumes.values()].flatMap((volume) =>
    !app.destroyed && hasSecondCopy(volume) ? { app, volume } : [],
  ),
);

/** If not, `planReturns` has nothing to do until the view changes. */
export function hasHomeWork({ apps }: HomeSight['view'], self: PeerId): boolean {
  return copiedIn(apps).some(
    ({ volume }) =>
      writerOf(volume) === self && (volume.home?.peer !== self || volume.home.cause === 'failed'),
  );
}

/** Call this every few seconds while `hasHomeWork`, with the `watch` of the last call. */
export function planReturns(
  before: HomeWatch,
  sight: HomeSight,
  self: PeerId,
  now: { readonly mono: number; readonly wall: number },
): Returns {
  const { view, peers } = sight;
  const watch = new Map<VolumeId, FitHome>();
  const records: HomeCommand[] = [];
  const moves: Returns['moves'][number][] = [];
  for (const owned of copiedIn(view.apps)) {
    const { volume } = owned;
    if (writerOf(volume) !== self) continue;
    const record = dueRecord(sight, owned, now.wall);
    if (record !== null) records.push(record);
    if (!isAway(view, volume)) continue;
    const to = homeOf(view, volume);
    const known = before.get(volume.id);
    if (whyHomeUnfit(view, peers, owned) !== null) {
      // A copy that has taken the home's reserve moves on. That frees the room, and would bring it back every minute.
      if (known?.hadCopy === true && record === null && roomFor(peers, owned, to) === 'too little')
        records.push(failureRecord(owned, to, now.wall));
      continue;
    }
    const under = [
      stayOf(volume),
      volume.home?.by,
      peers.find(({ peer }) => peer === to)?.facts?.incarnation,
    ].join();
    const since = known?.under === under ? known.since : now.mono;
    const holder = (volume.roles?.follower ?? mirrorOf(volume))?.peer;
    const hadCopy = holder === to || (known?.under === under && known.hadCopy);
    watch.set(volume.id, { under, since, hadCopy });
    // A follower that fails at home is replaced. Each further try gives up a sound follower, so they must become rare.
    if (hadCopy && holder !== undefined && holder !== to && record === null)
      records.push(failureRecord(owned, to, now.wall));
    if (now.mono - since >= returnWaitMs(view, owned) && mayReturn(sight, owned, self, to))
      moves.push({ ...owned, to });
  }
  return { watch, records, moves };
}

/** Asked again just before the dynos stop. */
export function mayReturn(sight: HomeSight, owned: OwnedVolume, self: PeerId, to: PeerId): boolean {
  const isClosing = sight.peers.some(({ peer, facts }) => peer === self && facts?.closing !== undefined);
  const isWanted = writerOf(owned.volume) === self && homeOf(sight.view, owned.volume) === to;
  return isWanted && !isClosing && whyAway(sight, owned) === null;
}

/** @param at wall ms */
export function failureRecord(owned: OwnedVolume, peer: PeerId, at: number): HomeCommand {
  const last = owned.volume.home?.failures;
  const count = last !== undefined && at - last.at < FORGIVE_MS ? last.count + 1 : 1;
  const failures = { count, at: Math.max(0, Math.floor(at)), stay: stayOf(owned.volume) };
  return recordOf(owned, { peer, cause: 'failed', failures });
}

/** What to write after a user's move. A volume without a record is at home anyway. */
export function choiceRecord({ app, volume }: OwnedVolume, peer: PeerId): HomeCommand | null {
  if (volume.home === undefined) return null;
  return { type: 'volume.home', app: app.id, volume: volume.id, home: { peer, cause: 'chosen' } };
}

function dueRecord(sight: HomeSight, owned: OwnedVolume, at: number): HomeCommand | null {
  const { view, peers } = sight;
  const { volume } = owned;
  const { home } = volume;
  const found = volume.ready ? recordOf(owned, { peer: writerOf(volume), cause: 'found' }) : null;
  if (home === undefined) return found;
  if (home.peer === writerOf(volume)) {
    const { peer, cause, failures } = home;
    return cause === 'failed' && volume.ready && failures
      ? recordOf(owned, { peer, cause: 'returned', failures })
      : null;
  }
  // The home was removed.
  if (!isAway(view, volume)) return found;
  const isCounted = home.failures?.stay === stayOf(volume);
  // A copy that does not fit moves on, and would otherwise be sent here again every minute.
  const held = peers.find(({ peer }) => peer === home.peer)?.facts?.mirrors?.[volume.id];
  const isRefused = held?.lacksRoom === true && mirrorOf(volume)?.copy === held.copy;
  if (isRefused && at - (home.failures?.at ?? 0) >= returnWaitMs(view, owned))
    return failureRecord(owned, home.peer, at);
  return !isCounted && hasFailed(sight, owned, home.peer) ? failureRecord(owned, home.peer, at) : null;
}

/** A clean shutdown is not a failure. A full disk is, although it ends in a switch too. */
function hasFailed({ peers }: HomeSight, { app, volume }: OwnedVolume, home: PeerId): boolean {
  const { roles, from, handover } = volume;
  const cause = (roles ?? handover)?.cause;
  // A failover between two other hosts says nothing about the home. A forced promotion names no former primary.
  const former = roles === undefined ? from?.peer : (roles.follower?.peer ?? home);
  if (former === home && (cause === 'failover' || cause === 'forced')) return true;
  const { disk, dynos = [] } = peers.find(({ peer }) => peer === home)?.facts ?? {};
  return (
    disk?.trouble !== undefined ||
    dynos.some((dyno) => dyno.app === app.id && dyno.replica?.hasFailed === true)
  );
}

function hasSecondCopy({ mirror, roles }: Volume): boolean {
  return mirror?.isOn === true || roles !== undefined;
}

/** Changes whenever the volume gets another writer. */
function stayOf({ place, roles }: Volume): string {
  return `${place.copy}.${roles?.epoch ?? 0}`;
}

function recordOf({ app, volume }: OwnedVolume, home: Home): HomeCommand {
  return { type: 'volume.home', app: app.id, volume: volume.id, home, after: volume.home?.by ?? null };
}
