import type { DynoEvent, DynoLife } from '../../dynos/life/types.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import type { AppId, DynoId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Footing, FootingCommand } from '../../ledger/apps/footing.ts';
import type { StackChoice } from '../../ledger/cluster/stack-image.ts';
import type { Now } from '../../step.ts';
import type { PeerState } from '../state.ts';

/** The shell must reply to each question, also if it fails. */
export type PatchQuestion = { readonly id: string } & (
  | { readonly type: 'ask'; readonly dyno: DynoId }
  | { readonly type: 'prepare'; readonly slots: readonly WantedSlot[] }
  | { readonly type: 'jobs' }
);

/** A question that has failed gets only its id. */
export type PatchReply = {
  readonly id: string;
  readonly status?: number | null;
  readonly isPrepared?: true;
  /** The ids of the backup schedules and the add-ons that any host is working on. */
  readonly jobs?: readonly string[];
};

export type PatchEffect =
  | PatchQuestion
  | FootingCommand
  | { readonly type: 'dyno'; readonly dyno: DynoId; readonly event: DynoEvent };

/** Times are mono ms. Losing all of it costs only time. */
export type PatchMemory = {
  /** Since when each condition has held. A step forgets those that it does not ask about. */
  readonly spans: ReadonlyMap<string, number>;
  /** The same for questions. */
  readonly asked: ReadonlyMap<
    string,
    { readonly at: number; readonly isOut: boolean; readonly reply?: PatchReply }
  >;
  /** The latest replacement in each slot, and how the old dyno started and answered. */
  readonly attempts: ReadonlyMap<
    string,
    {
      readonly image: string;
      readonly at: number;
      readonly count: number;
      readonly bootMs: number;
      /** Of `/`. Null if its host could not ask, or it is not a web dyno. */
      readonly status: number | null;
    }
  >;
  /** The next step should come within a second. */
  readonly isBusy: boolean;
};

export const NO_PATCHES: PatchMemory = {
  spans: new Map(),
  asked: new Map(),
  attempts: new Map(),
  isBusy: false,
};

type Writable<Of> = Of extends ReadonlyMap<infer Key, infer Value> ? Map<Key, Value> : Of;

/** One step in progress. */
export type PatchWork = {
  readonly state: PeerState;
  readonly peers: readonly PeerStatus[];
  readonly now: Now;
  readonly steadyMs: number;
  readonly replies: readonly PatchReply[];
  readonly before: PatchMemory;
  readonly next: { -readonly [Key in keyof PatchMemory]: Writable<PatchMemory[Key]> };
  readonly effects: PatchEffect[];
};

/** For how long each step has called this with the name. */
export function lastedMs({ before, next, now }: PatchWork, name: string): number {
  const since = before.spans.get(name) ?? now.mono;
  next.spans.set(name, since);
  return now.mono - since;
}

/** The latest reply, if any. Asks again once that is `againMs` old. */
export function replyTo(work: PatchWork, question: PatchQuestion, againMs: number): PatchReply | undefined {
  const { before, next, now } = work;
  const reply = work.replies.find(({ id }) => id === question.id);
  const known =
    next.asked.get(question.id) ??
    (reply ? { at: now.mono, isOut: false, reply } : before.asked.get(question.id));
  const isDue = known === undefined || (!known.isOut && now.mono - known.at >= againMs);
  if (isDue) work.effects.push(question);
  next.asked.set(question.id, isDue ? { ...known, at: now.mono, isOut: true } : known);
  return known?.reply;
}

export function tell({ effects }: PatchWork, { dyno }: DynoLife, event: DynoEvent): void {
  effects.push({ type: 'dyno', dyno, event });
}

export function record(
  work: PatchWork,
  app: AppId,
  { key, footing: from }: StackChoice,
  footing: Footing,
): void {
  work.effects.push({ type: 'stack.footing', app, key, from, footing });
}
