/*
 * Routes each write to its home peer: the first live peer in rendezvous order for the write's key
 * (`src/ledger/home.ts`). The key is usually the app's id, or the name or hostname being claimed. An admission uses its
 * invite, so that one invite admits one peer. Tokens and removals have no home.
 *
 * The home peer serialises concurrent writes, but is not an authority. If it becomes unreachable or does not respond
 * within 3 s, the requester works out the home again and retries. After two attempts, it makes the write itself.
 */

import { PlatformError, type ErrorRecord } from '../errors.ts';
import type { OpId, PeerId } from '../ids.ts';
import { rangesMissing, vectorOf, type Vector } from '../ledger/author-logs.ts';
import type { Command, CommandContext, CommandResult } from '../ledger/command.ts';
import { decide } from '../ledger/decide.ts';
import { FORMAT } from '../ledger/format.ts';
import { homeKey, rendezvousOrder } from '../ledger/home.ts';
import { verdictOf } from '../membership/membership.ts';
import { copyText, REMOVED } from '../reports/removed.ts';
import { mayBelong, STANDING_WAIT_MS } from './boot-part.ts';
import { appendOwn, askForMissing } from './ledger-part.ts';
import { isRemoved } from './membership-part.ts';
import { isOlderThan, singletonRefusal } from './older-agents.ts';
import type { PendingCommand } from './state.ts';
import { withEntry, withoutEntry, type Work } from './work.ts';
import { isOutdatedError, whyOutdated } from './outdated-part.ts';

/** How long to wait for the home peer's response before routing the write again. */
const HOME_ANSWER_MS = 3_000;
/** How long the home peer waits for ops that the requester has already seen. */
const HELD_MS = 2_000;
/** How long the requester waits for the ops of a write that the home peer has acknowledged. */
const CATCH_UP_MS = 5_000;
const ATTEMPTS_MAX = 2;
/** All versions must agree on the home of these commands, so that an invite or a name is taken once. */
const CLAIMS: ReadonlySet<Command['type']> = new Set([
  'member.admit',
  'app.create',
  'app.update',
  'domain.add',
]);
/** This peer rejects forwarded writes while this many writes are pending. */
const PENDING_MAX = 1_000;
const TOO_MANY: ErrorRecord = {
  code: 'unavailable',
  message: 'Cannot write: this peer has too many pending writes',
  hint: 'Try again in a moment',
};

/** Handles a local write request. Runs it here if this peer is its home or it has none; otherwise forwards it. */
export function onCommand(work: Work, id: string, command: Command, context: CommandContext): void {
  const error = refusal(work) ?? singletonRefusal(work.state, command, context);
  if (error !== null) answer(work, id, { ok: false, error });
  else if (mayBelong(work)) route(work, id, command, context, 0);
  else {
    const deadline = work.state.bootedAt + STANDING_WAIT_MS;
    setPending(work, { tag: 'early', id, command, context, deadline, attempt: 0 });
  }
}

/** Why this peer currently rejects writes; null if it accepts them. */
function refusal({ state }: Work): ErrorRecord | null {
  if (state.storage !== null) return state.storage;
  const out = isRemoved(state) ? REMOVED : state.copyOf === null ? null : copyText(state.copyOf);
  return out === null ? whyOutdated(state) : { code: 'forbidden', ...out };
}

function route(work: Work, id: string, command: Command, context: CommandContext, attempt: number): void {
  const home = attempt >= ATTEMPTS_MAX ? work.state.self : homeOf(work, command);
  if (home === work.state.self) {
    answer(work, id, write(work, command, context));
    return;
  }
  const vector = vectorOf(work.state.logs);
  work.effects.push({ tag: 'send', to: home, message: { t: 'command', id, command, context, vector } });
  const deadline = work.now.mono + HOME_ANSWER_MS;
  setPending(work, { tag: 'sent', id, command, context, home, deadline, attempt });
}

/** The command's home peer, which serialises concurrent writes: the first live peer in rendezvous order. */
export function homeOf(work: Work, command: Command): PeerId {
  const { state } = work;
  const key = homeKey(state.fold.view, command);
  if (key === null) return state.self;
  return homeOfKey(work, key, CLAIMS.has(command.type) ? new Set() : olderPeers(work));
}

/** An older agent rejects new commands, and drops new fields from what it copies, such as the slug of a rollback. */
function olderPeers({ state }: Work): ReadonlySet<PeerId> {
  return new Set(state.facts.keys().filter((peer) => isOlderThan(state, peer, FORMAT)));
}

/** @param without peers to skip, unless there are no others */
export function homeOfKey(work: Work, key: string, without: ReadonlySet<PeerId> = new Set()): PeerId {
  const { state } = work;
  const live = [...state.fold.view.members.values()]
    .filter((member) => member.state === 'member')
    .map((member) => member.peer)
    .filter((peer) => peer === state.self || isReachable(work, peer));
  const able = live.filter((peer) => !without.has(peer));
  return rendezvousOrder(key, able.length > 0 ? able : live)[0] ?? state.self;
}

function isReachable(work: Work, peer: PeerId): boolean {
  return work.state.connected.has(peer) && verdictOf(work.state.membership, peer) === 'alive';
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

/** Handles a forwarded write. Any peer can act as its home, but first catches up on the ops the requester has seen. */
export function onRemoteCommand(
  work: Work,
  from: PeerId,
  message: { id: string; command: Command; context: CommandContext; vector: Vector },
): void {
  const { id, command, context, vector } = message;
  const error = work.state.storage ?? (work.state.pending.size >= PENDING_MAX ? TOO_MANY : null);
  if (error !== null) {
    const result = { ok: false, error } as const;
    work.effects.push({
      tag: 'send',
      to: from,
      message: { t: 'result', id, result, vector: vectorOf(work.state.logs) },
    });
    return;
  }
  if (lacks(work, vector)) {
    const deadline = work.now.mono + HELD_MS;
    setPending(work, { tag: 'held', id, command, context, asker: from, vector, deadline, attempt: 0 });
    askForMissing(work, from);
    return;
  }
  serve(work, from, id, command, context, vector);
}

function serve(
  work: Work,
  asker: PeerId,
  id: string,
  command: Command,
  context: CommandContext,
  seen: Vector,
): void {
  const result = writeFor(work, asker, command, context);
  const vector = vectorOf(work.state.logs);
  const ranges = rangesMissing(vector, seen);
  if (ranges.length > 0) work.effects.push({ tag: 'sendOps', to: asker, ranges });
  work.effects.push({ tag: 'send', to: asker, message: { t: 'result', id, result, vector } });
}

/** Runs another peer's command. If it throws, rolls back the state and effects and returns an error. */
function writeFor(work: Work, asker: PeerId, command: Command, context: CommandContext): CommandResult {
  const { effects } = work;
  const [state, count] = [{ ...work.state }, effects.length];
  try {
    return write(work, command, context);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    Object.assign(work.state, state);
    effects.length = count;
    effects.push({ tag: 'alarm', text: 'command refused', fields: { from: asker, reason } });
    const message = `This peer does not understand the write "${command.type}"`;
    return { ok: false, error: { code: 'invalid_params', message } };
  }
}

export function onResult(work: Work, from: PeerId, id: string, result: CommandResult, vector: Vector): void {
  const pending = work.state.pending.get(id);
  if (pending === undefined || pending.tag !== 'sent' || pending.home !== from) return;
  const { command, context, home, attempt } = pending;
  if (!result.ok) {
    forget(work, pending);
    // Write locally if the home peer's disk is full, its view is outdated, or its agent may be too old to know the command.
    const { code } = result.error;
    const isUnable = code === 'disk_full' || isOutdatedError(result.error);
    if (isUnable || (code === 'invalid_params' && isOlderThan(work.state, home, FORMAT)))
      route(work, id, command, context, ATTEMPTS_MAX);
    else answer(work, id, result);
    return;
  }
  const deadline = work.now.mono + CATCH_UP_MS;
  setPending(work, {
    tag: 'catching-up',
    id,
    command,
    context,
    home,
    attempt,
    deadline,
    until: vector,
    ops: result.ops,
  });
}

/** Advances pending writes whose ops have arrived, whose home peer is unreachable, or whose deadline has passed. */
export function settlePending(work: Work): void {
  for (const pending of work.state.pending.values()) {
    const isLate = work.now.mono >= pending.deadline;
    if (pending.tag === 'sent') {
      if (isLate || !isReachable(work, pending.home)) retry(work, pending);
    } else if (pending.tag === 'early') {
      if (!mayBelong(work) && refusal(work) === null) continue;
      forget(work, pending);
      onCommand(work, pending.id, pending.command, pending.context);
    } else if (pending.tag === 'held') {
      if (isLate || !lacks(work, pending.vector)) {
        forget(work, pending);
        serve(work, pending.asker, pending.id, pending.command, pending.context, pending.vector);
      }
    } else if (holdsAll(work, pending)) {
      forget(work, pending);
      answer(work, pending.id, { ok: true, ops: pending.ops as readonly OpId[] });
    } else if (isLate) {
      forget(work, pending);
      answer(work, pending.id, lateResult(pending));
    } else {
      askForMissing(work, pending.home);
    }
  }
}

function retry(work: Work, pending: PendingCommand): void {
  forget(work, pending);
  route(work, pending.id, pending.command, pending.context, pending.attempt + 1);
}

function lateResult(pending: PendingCommand): CommandResult {
  const message = `The write "${pending.command.type}" succeeded, but has not reached this peer yet`;
  return {
    ok: false,
    error: { code: 'timeout', message, hint: 'Check again in a moment, or retry the command' },
  };
}

export function lacks(work: Work, vector: Vector): boolean {
  return rangesMissing(vector, vectorOf(work.state.logs)).length > 0;
}

type CatchingUp = Extract<PendingCommand, { tag: 'catching-up' }>;

/**
 * Whether we have all of the home peer's ops and the write itself. For a repeated request, the original op may follow a
 * gap in the home peer's store, in which case its vector does not cover that op.
 */
function holdsAll(work: Work, { until, ops }: CatchingUp): boolean {
  const { known } = work.state.fold.graph;
  return !lacks(work, until) && ops.every((op) => known.has(op as OpId));
}

function answer(work: Work, id: string, result: CommandResult): void {
  work.effects.push({ tag: 'answer', id, result });
}

function setPending(work: Work, pending: PendingCommand): void {
  work.state.pending = withEntry(work.state.pending, keyOf(pending), pending);
}

function forget(work: Work, pending: PendingCommand): void {
  work.state.pending = withoutEntry(work.state.pending, keyOf(pending));
}

/** Command ids are unique only per requester. */
function keyOf(pending: PendingCommand): string {
  return pending.tag === 'held' ? `${pending.asker} ${pending.id}` : pending.id;
}
