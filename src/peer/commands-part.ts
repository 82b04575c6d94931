/*
 * A write becomes ops on the peer that received it, and nowhere else. One request is therefore one write, however late
 * any message or peer is.
 *
 * 1. A write that could conflict has a key, usually its app's id, and the key has a home peer (`src/ledger/home.ts`).
 * 2. This peer asks the home for the turn (`turns-part.ts`), applies the home's ops, writes, and ends the turn.
 * 3. The home is not an authority. If it becomes unreachable or grants no turn in time, this peer works out the home
 *    again and retries. After two attempts, it writes without a turn.
 */

import { messageOf, PlatformError, type ErrorRecord } from '../errors.ts';
import type { PeerId } from '../ids.ts';
import { vectorOf } from '../ledger/author-logs.ts';
import { digest } from '../ledger/codec.ts';
import type { Command, CommandContext, CommandResult } from '../ledger/command.ts';
import { decide } from '../ledger/decide.ts';
import { homeKey } from '../ledger/home.ts';
import { copyText, REMOVED } from '../lib/reports/removed.ts';
import { mayBelong, STANDING_WAIT_MS } from './boot-part.ts';
import { homeOf, isReachable } from './homes.ts';
import { appendOwn, askForMissing, lacks } from './ledger-part.ts';
import { isRemoved } from './membership-part.ts';
import type { PeerMessage } from './messages.ts';
import { isOutdatedError, whyOutdated } from './dynos/outdated-part.ts';
import type { PendingCommand, Write } from './state.ts';
import { EXTRA_MS_MAX, TURN_MS } from './turns-part.ts';
import { withEntry, withoutEntry, type Work } from './work.ts';
import { distanceMs } from '../hosts/membership/round-trips.ts';
import { travelMs } from '../hosts/membership/timing.ts';
import { takeoverRefusal } from './leases/pledges-part.ts';
import { freesRoom } from '../ledger/frees-room.ts';
import { TURN_REQUEST_FIELDS } from '../previous-release.ts';

const ATTEMPTS_MAX = 2;

type Pending<Tag> = Extract<PendingCommand, { tag: Tag }>;

/** Handles a write request from this peer's API or workers. */
export function onCommand(work: Work, id: string, command: Command, context: CommandContext): void {
  const { state } = work;
  const error = refusal(work, command);
  if (error !== null) return answer(work, id, { ok: false, error });
  if (!mayBelong(work)) {
    const deadline = state.bootedAt + STANDING_WAIT_MS;
    return setPending(work, { tag: 'early', id, command, context, deadline });
  }
  const key = homeKey(state.fold.view, command);
  // On a full disk, the request for a turn would wait behind the store.
  if (key === null || state.storage !== null) return commit(work, { id, command, context });
  const request = context.request ?? digest(`${state.self}/${state.identity.incarnation}/${id}`);
  route(work, { id, command, context: { ...context, request }, key, attempt: 0 });
}

/** Why this peer currently rejects writes; null if it accepts them. */
function refusal({ state }: Work, command: Command): ErrorRecord | null {
  if (state.storage !== null && !freesRoom(command)) return state.storage;
  const out = isRemoved(state) ? REMOVED : state.copyOf === null ? null : copyText(state.copyOf);
  return out === null ? whyOutdated(state) : { code: 'forbidden', ...out };
}

function route(work: Work, asked: Write): void {
  const { state, now } = work;
  const { id, command, key, attempt } = asked;
  if (mustWait(work, key)) return setPending(work, { ...asked, tag: 'waiting', deadline: Infinity });
  const home = attempt >= ATTEMPTS_MAX ? state.self : homeOf(work, command);
  if (home === state.self) return commit(work, asked);
  const vector = vectorOf(state.logs);
  const extraMs = Math.min(EXTRA_MS_MAX, travelMs(distanceMs(state.membership, home), 2));
  work.effects.push({
    tag: 'send',
    to: home,
    message: { t: 'command', id, vector, key, ...(extraMs > 0 && { extraMs }), ...TURN_REQUEST_FIELDS },
  });
  setPending(work, { ...asked, tag: 'sent', home, deadline: now.mono + TURN_MS + extraMs });
}

/** Whether ops for the key may be on their way here: after a stall, or while we have given another peer the turn. */
export function mustWait({ state }: Work, key: string): boolean {
  return state.resuming !== null || state.turns.has(key);
}

/** Writes and answers. A command that throws must fail alone, because it may run at the end of any event. */
function commit(work: Work, { id, command, context }: Pick<Write, 'id' | 'command' | 'context'>): void {
  const { effects } = work;
  const [state, count] = [{ ...work.state }, effects.length];
  const error = refusal(work, command) ?? takeoverRefusal(work.state, command);
  try {
    answer(work, id, error === null ? write(work, command, context) : { ok: false, error });
  } catch (cause) {
    Object.assign(work.state, state);
    effects.length = count;
    const reason = messageOf(cause);
    effects.push({ tag: 'alarm', text: 'command failed', fields: { command: command.type, reason } });
    const message = `The write "${command.type}" failed. See the agent's log for the cause`;
    answer(work, id, { ok: false, error: { code: 'internal', message } });
  }
}

/** Validates a command and appends its ops, if any. The result lists the ops that record the write. */
export function write(work: Work, command: Command, context: CommandContext): CommandResult {
  const outdated = whyOutdated(work.state);
  if (outdated !== null) return { ok: false, error: outdated };
  const decision = decide(work.state.fold, work.state.logs, command, context);
  if (!decision.ok) return decision;
  if (decision.repeats !== null) return { ok: true, ops: [decision.repeats] };
  if (decision.drafts.length === 0) return { ok: true, ops: [] };
  try {
    return { ok: true, ops: appendOwn(work, decision.drafts).map((op) => op.id) };
  } catch (error) {
    // The write is too large for an op. Nothing was appended.
    if (error instanceof PlatformError) return { ok: false, error: error.toRecord() };
    throw error;
  }
}

export function onTurn(work: Work, home: PeerId, { key, ids, vector }: PeerMessage & { t: 'turn' }): void {
  for (const id of ids) {
    const pending = work.state.pending.get(id);
    if (pending?.tag === 'sent' && pending.home === home)
      setPending(work, { ...pending, tag: 'granted', until: vector });
  }
  endTurnIfUnused(work, home, key);
}

function endTurnIfUnused(work: Work, home: PeerId, key: string): void {
  const { pending, logs } = work.state;
  if (pending.values().some((each) => each.tag === 'granted' && each.home === home && each.key === key))
    return;
  work.effects.push({ tag: 'send', to: home, message: { t: 'turn-end', key, vector: vectorOf(logs) } });
}

/** Handles a home peer's refusal. If its disk is full or its view is outdated, this peer writes without a turn. */
export function onResult(work: Work, from: PeerId, id: string, error: ErrorRecord): void {
  const pending = work.state.pending.get(id);
  if (pending?.tag !== 'sent' || pending.home !== from) return;
  forget(work, pending);
  if (error.code === 'disk_full' || isOutdatedError(error))
    route(work, { ...pending, attempt: ATTEMPTS_MAX });
  else answer(work, id, { ok: false, error });
}

/** Advances pending writes whose ops have arrived, whose home peer is unreachable, or whose deadline has passed. */
export function settlePending(work: Work): void {
  for (const pending of work.state.pending.values()) {
    if (pending.tag === 'early') {
      if (!mayBelong(work) && refusal(work, pending.command) === null) continue;
      forget(work, pending);
      onCommand(work, pending.id, pending.command, pending.context);
    } else if (pending.tag === 'waiting') {
      if (mustWait(work, pending.key)) continue;
      forget(work, pending);
      route(work, pending);
    } else if (pending.tag === 'sent') {
      if (isInVain(work, pending)) retry(work, pending);
    } else useTurn(work, pending);
  }
}

function isInVain(work: Work, { deadline, home }: Pending<'sent' | 'granted'>): boolean {
  return work.now.mono >= deadline || !isReachable(work, home);
}

function useTurn(work: Work, pending: Pending<'granted'>): void {
  if (isInVain(work, pending)) retry(work, pending);
  else if (lacks(work, pending.until)) return askForMissing(work, pending.home);
  else {
    forget(work, pending);
    commit(work, pending);
  }
  endTurnIfUnused(work, pending.home, pending.key);
}

function retry(work: Work, pending: Pending<'sent' | 'granted'>): void {
  forget(work, pending);
  route(work, { ...pending, attempt: pending.attempt + 1 });
}

function answer(work: Work, id: string, result: CommandResult): void {
  work.effects.push({ tag: 'answer', id, result });
}

function setPending(work: Work, pending: PendingCommand): void {
  work.state.pending = withEntry(work.state.pending, pending.id, pending);
}

function forget(work: Work, { id }: PendingCommand): void {
  work.state.pending = withoutEntry(work.state.pending, id);
}
