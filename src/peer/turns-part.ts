/*
 * The home peer's side of a write (`commands-part.ts`). For each key, it gives one peer at a time the turn to write,
 * with the ops of all earlier turns. It never writes for another peer, so a request that it reads late causes no op.
 */

import type { ErrorRecord } from '../errors.ts';
import type { PeerId } from '../ids.ts';
import { rangesMissing, vectorOf, type Vector } from '../ledger/author-logs.ts';
import { askForMissing, lacks } from './ledger-part.ts';
import type { PeerMessage } from './messages.ts';
import { whyOutdated } from './dynos/outdated-part.ts';
import type { Turn, TurnAsk } from './state.ts';
import { withEntry, withoutEntry, type Work } from './work.ts';
import { TURN_REFUSAL_FIELDS } from '../previous-release.ts';

/** The requester counts this from its request and the home from its grant, so the requester's turn ends first. */
export const TURN_MS = 3_000;
/** Two attempts must end before the API gives up on the write. */
export const EXTRA_MS_MAX = 5_000;
/** This peer rejects requests while this many wait for a turn. */
const ASKS_MAX = 1_000;
const TOO_MANY: ErrorRecord = {
  code: 'unavailable',
  message: 'Cannot write: this host has too many pending writes',
  hint: 'Try again in a moment',
};
/** A peer makes the write without a turn when its home peer answers with this code. */
const WRITE_YOURSELF: ErrorRecord = { code: 'disk_full', message: 'The home host does not store this write' };

export function onTurnAsked(work: Work, peer: PeerId, message: PeerMessage & { t: 'command' }): void {
  const { state } = work;
  const { id, key, vector, extraMs = 0 } = message;
  const others = state.turnAsks.filter((ask) => ask.peer !== peer || ask.id !== id);
  const cannotPassOn = state.storage !== null || whyOutdated(state) !== null;
  if (cannotPassOn) refuse(work, peer, id, WRITE_YOURSELF);
  else if (others.length >= ASKS_MAX) refuse(work, peer, id, TOO_MANY);
  else state.turnAsks = [...others, { peer, id, key, vector, extraMs }];
}

export function onTurnEnded(work: Work, from: PeerId, key: string, vector: Vector): void {
  const turn = work.state.turns.get(key);
  if (turn?.peer === from) work.state.turns = withEntry(work.state.turns, key, { ...turn, wrote: vector });
}

/** Ends the turns whose ops have arrived, or whose holders are late or gone. */
export function endTurns(work: Work): void {
  const { state } = work;
  for (const [key, turn] of state.turns) {
    if (isOver(work, turn)) state.turns = withoutEntry(state.turns, key);
    else if (turn.wrote !== null) askForMissing(work, turn.peer);
  }
}

function isOver(work: Work, { peer, until, wrote }: Turn): boolean {
  const { state, now } = work;
  if (now.mono >= until || !state.connected.has(peer)) return true;
  return wrote !== null && !lacks(work, wrote);
}

/** Gives each free key to the peer that has waited longest. One turn covers all of that peer's requests for the key. */
export function grantTurns(work: Work): void {
  const { state } = work;
  if (state.resuming !== null) return;
  for (const { peer, key } of state.turnAsks) {
    if (state.turns.has(key)) continue;
    const asks = state.turnAsks.filter((ask) => ask.peer === peer && ask.key === key);
    state.turnAsks = state.turnAsks.filter((ask) => !asks.includes(ask));
    if (state.connected.has(peer)) grant(work, asks);
  }
}

function grant(work: Work, asks: readonly TurnAsk[]): void {
  const { state, now, effects } = work;
  const last = asks.at(-1);
  if (last === undefined) return;
  const { peer, key } = last;
  const vector = vectorOf(state.logs);
  const ranges = rangesMissing(vector, last.vector);
  if (ranges.length > 0) effects.push({ tag: 'sendOps', to: peer, ranges });
  const ids = asks.map(({ id }) => id);
  effects.push({ tag: 'send', to: peer, message: { t: 'turn', key, ids, vector } });
  const extraMs = Math.min(EXTRA_MS_MAX, Math.max(...asks.map((ask) => ask.extraMs)));
  state.turns = withEntry(state.turns, key, {
    peer,
    until: now.mono + TURN_MS + extraMs,
    wrote: null,
  });
}

function refuse(work: Work, to: PeerId, id: string, error: ErrorRecord): void {
  const message = { t: 'result', id, result: { ok: false, error }, ...TURN_REFUSAL_FIELDS } as const;
  work.effects.push({ tag: 'send', to, message });
}
