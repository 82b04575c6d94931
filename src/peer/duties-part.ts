import { ChunkedMap } from '../lib/collections/chunked-map.ts';
import { dutiesIn } from '../ledger/areas.ts';
import { type Duty } from '../ledger/duty.ts';
import type { PeerId } from '../ids.ts';
import { floorOf } from '../ledger/floor.ts';
import { FORMAT } from '../ledger/format.ts';
import { isCramped } from '../lib/limits/disk-need.ts';
import { homeOfKey } from './homes.ts';
import { isReplaying } from './replay-part.ts';
import type { DutiesFrom, PeerState } from './state.ts';
import { isMadeFrom, type Work } from './work.ts';
import { peerStatusesIn } from './peer-statuses.ts';
import { areAlive } from './updates/job-fence.ts';

/**
 * Tells the shell whenever this peer's duties change. A duty may briefly have two owners (each thinks the other is
 * gone) or none (its owner's death is not detected yet). In a stable cluster it has exactly one.
 */
export function shareDuties(work: Work): void {
  const { state } = work;
  // Just after startup, every peer we have not heard from yet would look dead.
  if (state.placeFrom !== null && !state.stopping) return;
  if (isReplaying(work) && !state.stopping) return;
  const before = state.dutiesFrom;
  const from = whatCounts(state);
  if (from === before) return;
  state.dutiesFrom = from;
  const [isSameView, ...others] = from.parts.map((part, i) => part === before.parts[i]);
  const areSamePeers =
    others.every(Boolean) &&
    from.draining === before.draining &&
    from.troubled === before.troubled &&
    from.cramped === before.cramped &&
    from.older === before.older;
  if (isSameView && areSamePeers) return;
  if (!areSamePeers) state.dutyHomes = new Map();
  const all = state.stopping ? [] : dutiesIn(state.fold.view);
  const homes = new Map(
    all.map((duty) => [duty.key, state.dutyHomes.get(duty.key) ?? homeOfDuty(work, duty, from)]),
  );
  state.dutyHomes = homes;
  const own = all.filter((duty) => (namedHost(work, duty, from) ?? homes.get(duty.key)) === state.self);
  if (isSame(own, state.duties)) return;
  state.duties = own;
  work.effects.push({ tag: 'duties', duties: own });
}

function whatCounts(state: PeerState): DutiesFrom {
  const { fold, connected, verdictChanges, stopping, draining, facts, self, dutiesFrom: before } = state;
  const isTroubled = state.resources?.disk.trouble !== undefined;
  const lacksRoom = isCramped(state.resources?.disk);
  const parts = [fold.view, connected, verdictChanges, stopping, draining, isTroubled, lacksRoom];
  if (facts === before.facts && isMadeFrom(before.parts, parts)) return before;
  if (
    draining === before.parts[4] &&
    isTroubled === before.parts[5] &&
    lacksRoom === before.parts[6] &&
    areAsAble(before.facts, facts)
  )
    return { ...before, parts, facts };
  const now = new Set([...facts.values()].filter((each) => each.draining).map(({ peer }) => peer));
  if (draining) now.add(self);
  const troubled = new Set(
    [...facts.values()].filter(({ disk }) => disk?.trouble !== undefined).map(({ peer }) => peer),
  );
  if (isTroubled) troubled.add(self);
  const cramped = new Set([...facts.values()].filter(({ disk }) => isCramped(disk)).map(({ peer }) => peer));
  if (lacksRoom) cramped.add(self);
  const older = new Map(
    [...facts.values()].flatMap(({ peer, format }) => (format < FORMAT ? [[peer, format] as const] : [])),
  );
  const areAsOld =
    older.size === before.older.size &&
    [...older].every(([peer, format]) => before.older.get(peer) === format);
  return {
    parts,
    facts,
    draining: keptIfEqual(before.draining, now),
    troubled: keptIfEqual(before.troubled, troubled),
    cramped: keptIfEqual(before.cramped, cramped),
    older: areAsOld ? before.older : older,
  };
}

function keptIfEqual(before: ReadonlySet<PeerId>, now: ReadonlySet<PeerId>): ReadonlySet<PeerId> {
  return now.size === before.size && [...now].every((peer) => before.has(peer)) ? before : now;
}

/** Whether no peer has changed its format, its draining or its disk's trouble. False is always safe. */
function areAsAble(before: PeerState['facts'], after: PeerState['facts']): boolean {
  if (before === after) return true;
  const changes = ChunkedMap.from(after).changesSince(before);
  return (
    changes?.every(
      ([was, is]) =>
        was.draining === is.draining &&
        was.format === is.format &&
        was.disk?.trouble === is.disk?.trouble &&
        isCramped(was.disk) === isCramped(is.disk),
    ) === true
  );
}

function namedHost({ state }: Work, { host }: Duty, { troubled }: DutiesFrom): PeerId | null {
  return host !== undefined && !troubled.has(host) && areAlive(peerStatusesIn(state), [host]) ? host : null;
}

function homeOfDuty(work: Work, duty: Duty, from: DutiesFrom): PeerId {
  const unable = passedOver(duty.format ?? floorOf(work.state.fold.view), from);
  const home = homeOfKey(work, duty.key, unable);
  const unfit = duty.storesBlobs === true ? from.troubled.union(from.cramped) : from.troubled;
  if (duty.needsDisk !== true || !unfit.has(home)) return home;
  const without = unable.union(unfit);
  const other = homeOfKey(work, duty.key, without);
  return without.has(other) ? home : other;
}

/** Peers to skip for a duty: those that are draining, and those whose agents are too old to know it. */
function passedOver(format: number, { draining, older }: DutiesFrom): ReadonlySet<PeerId> {
  const unable = [...older].filter(([, its]) => its < format).map(([peer]) => peer);
  return unable.length === 0 ? draining : new Set([...draining, ...unable]);
}

function isSame(a: readonly Duty[], b: readonly Duty[]): boolean {
  const keys = new Set(b.map(({ key }) => key));
  return a.length === b.length && a.every(({ key }) => keys.has(key));
}
