import { createHash } from 'node:crypto';
import { unitOf } from '../../../src/prng.ts';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import type { PeerId } from '../../../src/ids.ts';
import { assertNever, type Step } from '../../../src/step.ts';

/** Delay before trying relays. A direct dial often restores a lost link right away. */
const FIRST_MS = 400;
/** Delays after startup and after a relay appears, when members are still dialling one another. */
const START_MS = 3_000;
const RELAY_NEWS_MS = 1_000;
/** Backoff between failed rounds, so that an unreachable member costs almost nothing. */
export const RETRY: BackOff = { firstMs: 1_000, maxMs: 60_000 };
/** The relays of a round are tried in sequence. */
export const RELAYS_PER_ROUND = 2;
/** Maximum rounds started at once. The rest are postponed by `CROWD_MS`. */
const ROUNDS_MAX = 4;
const CROWD_MS = 250;

type Lost = {
  /** Consecutive rounds that produced no link. */
  readonly failures: number;
  /** When the next round is due, in monotonic ms. */
  readonly askAt: number;
  /** The relay of the lost link. It probably caused the loss, so it is tried last. */
  readonly broken: PeerId | null;
};

export type DetoursState = {
  readonly self: PeerId;
  readonly members: ReadonlySet<PeerId>;
  /** Members without any link. */
  readonly lost: ReadonlyMap<PeerId, Lost>;
  /** Directly linked members that can relay. */
  readonly relays: ReadonlySet<PeerId>;
};

export type DetoursEvent =
  | { readonly tag: 'members'; readonly peers: readonly PeerId[] }
  | { readonly tag: 'up'; readonly peer: PeerId }
  /** The link was lost; `relay` is the member that it went through, if any. */
  | { readonly tag: 'down'; readonly peer: PeerId; readonly relay: PeerId | null }
  /** This directly linked member can relay. */
  | { readonly tag: 'relay'; readonly peer: PeerId }
  /** The direct dial for which rounds were skipped has failed. */
  | { readonly tag: 'unreachable'; readonly peer: PeerId }
  | { readonly tag: 'tick' };

/** Connect to `peer` through the first of `relays` that reaches it. */
export type DetoursEffect = {
  readonly tag: 'ask';
  readonly peer: PeerId;
  readonly relays: readonly PeerId[];
};

export function startDetours(self: PeerId): DetoursState {
  return { self, members: new Set(), lost: new Map(), relays: new Set() };
}

/**
 * Decides which members to dial through relays, and when. A member without a link is retried indefinitely, alongside
 * direct dials.
 * @param now monotonic ms
 * @param random uniform in [0, 1)
 */
export function stepDetours(
  state: DetoursState,
  event: DetoursEvent,
  now: number,
  random: () => number,
): Step<DetoursState, DetoursEffect> {
  switch (event.tag) {
    case 'members':
      return askDue(setMembers(state, event.peers, now + START_MS * (1 + random())), now);
    case 'up': {
      const lost = new Map(state.lost);
      lost.delete(event.peer);
      return askDue({ ...state, lost }, now);
    }
    case 'down': {
      const relays = new Set(state.relays);
      relays.delete(event.peer);
      if (!state.members.has(event.peer)) return askDue({ ...state, relays }, now);
      // Both ends lose the link at the same time. The peer with the lower id dials first.
      const askAt = now + FIRST_MS * (state.self < event.peer ? 1 : 2 + random());
      const lost = new Map(state.lost).set(event.peer, { failures: 0, askAt, broken: event.relay });
      return askDue({ ...state, relays, lost }, now);
    }
    case 'relay': {
      if (state.relays.has(event.peer) || !state.members.has(event.peer)) return askDue(state, now);
      const soon = now + RELAY_NEWS_MS * (1 + random());
      const lost = new Map(
        [...state.lost].map(([peer, { askAt, broken }]) => [
          peer,
          { failures: 0, askAt: Math.min(askAt, soon), broken },
        ]),
      );
      return askDue({ ...state, relays: new Set(state.relays).add(event.peer), lost }, now);
    }
    case 'unreachable': {
      const entry = state.lost.get(event.peer);
      if (entry === undefined) return askDue(state, now);
      const lost = new Map(state.lost).set(event.peer, { ...entry, failures: 0, askAt: now });
      return askDue({ ...state, lost }, now);
    }
    case 'tick':
      return askDue(state, now);
    default:
      return assertNever(event);
  }
}

/** Returns when the next `tick` is due, in monotonic ms. Infinity if every member is linked or there are no relays. */
export function nextAskAt({ lost, relays }: DetoursState): number {
  if (relays.size === 0) return Infinity;
  return Math.min(Infinity, ...[...lost.values()].map(({ askAt }) => askAt));
}

function setMembers(state: DetoursState, peers: readonly PeerId[], askAt: number): DetoursState {
  const members = new Set(peers.filter((peer) => peer !== state.self));
  const lost = new Map([...state.lost].filter(([peer]) => members.has(peer)));
  for (const peer of members)
    if (!state.members.has(peer)) lost.set(peer, { failures: 0, askAt, broken: null });
  return { ...state, members, lost, relays: state.relays.intersection(members) };
}

function askDue(state: DetoursState, now: number): Step<DetoursState, DetoursEffect> {
  if (nextAskAt(state) > now) return { state, effects: [] };
  const effects: DetoursEffect[] = [];
  const lost = new Map(state.lost);
  const due = [...lost].filter(([, { askAt }]) => askAt <= now).sort(([, a], [, b]) => a.askAt - b.askAt);
  for (const [peer, entry] of due) {
    if (effects.length >= ROUNDS_MAX) {
      lost.set(peer, { ...entry, askAt: now + CROWD_MS });
      continue;
    }
    const waitMs = backOffMs(RETRY, entry.failures + 1, unitOf(`${state.self} ${peer}`));
    lost.set(peer, { ...entry, failures: Math.min(entry.failures + 1, 16), askAt: now + waitMs });
    effects.push({ tag: 'ask', peer, relays: relaysFor(state, peer, entry) });
  }
  return { state: { ...state, lost }, effects };
}

/**
 * Picks the relays for a round, continuing where the last round stopped. Both peers of a pair rank relays the same way,
 * and different pairs rank them differently, which spreads the load.
 */
function relaysFor({ self, relays }: DetoursState, peer: PeerId, { failures, broken }: Lost): PeerId[] {
  const pair = [self, peer].sort().join(' ');
  const rank = (relay: PeerId): string =>
    (relay === broken ? '~' : '') + createHash('sha256').update(`${pair} ${relay}`).digest('hex');
  const ranked = [...relays]
    .filter((relay) => relay !== peer)
    .map((relay) => ({ relay, rank: rank(relay) }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ relay }) => relay);
  const from = ranked.length === 0 ? 0 : (failures * RELAYS_PER_ROUND) % ranked.length;
  return [...ranked.slice(from), ...ranked.slice(0, from)].slice(0, RELAYS_PER_ROUND);
}
