/*
 * Every peer watches the cluster, and one of them sends. The sender compares what it sees with what the ledger says each
 * channel was told, sends the difference, and then records it. The next sender continues from that record.
 *
 * Messages are not queued, so trouble that has ended sends nothing. But a host that was cut off reaches the
 * receiver sooner than it finds the other hosts, and would report them as down. A sender in doubt therefore first probes
 * the receiver, and sends only what is still true `RECONNECT_MS` later.
 *
 * A sender that dies between sending and recording causes a repeat, which is better than a lost alarm.
 */
import { unitOf } from '../../prng.ts';
import { backOffMs, type BackOff } from '../../back-off.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { TOLD_CHARS_MAX } from '../../ledger/notifications/notify-bodies.ts';
import type { Channel, ToldRecord } from '../../ledger/notifications/notify-types.ts';
import { plainLine } from '../../lib/text/plain-text.ts';
import type { Step } from '../../step.ts';
import { changesFor } from './changes.ts';
import { mergeChanges } from './merge-changes.ts';
import { isAboutHost, type Alarm, type Message } from './alarm.ts';
import { seesMajority, sendersAmong } from './senders.ts';
import { nextWatch, RECONNECT_MS, type Watch } from './watch.ts';

export const LOOK_EVERY_MS = 2_000;
/** Well below `STALL_MS`. */
export const CALM_LOOK_MS = 10_000;
export const DELIVERY_MS_MAX = 15_000;
/** A new sender waits until the previous one has finished its delivery, and the record has arrived. */
const TAKEOVER_MS = DELIVERY_MS_MAX + 10_000;
/** After a longer gap between two looks, another peer may have taken over. */
const STALL_MS = 15_000;
const RETRY: BackOff = { firstMs: 5_000, maxMs: 15 * 60_000 };
/** About three hours. */
export const ATTEMPTS_MAX = 20;

export type Send = {
  readonly tag: 'send';
  readonly record: ToldRecord;
  readonly message: Message;
  readonly via: PeerId;
  /** The records of the further subjects that the message tells of. */
  readonly others: readonly ToldRecord[];
  /** Only connect to the receiver. */
  readonly isProbe: boolean;
};
export type NotifierEffect = Send | { readonly tag: 'record'; readonly record: ToldRecord };

/** Why nobody got a message, or which recipients of a mail did not. */
export type Failure = string | { readonly refused: string };

export function failureText(failure: Failure): string {
  return typeof failure === 'string' ? failure : failure.refused;
}

type Retry = { readonly attempts: number; readonly at: number; readonly isProbed?: true };

/** Times are in monotonic ms. */
export type NotifierState = {
  readonly watch: Watch;
  readonly lookedAt: number;
  /** Null while another peer is the sender. */
  readonly senderSince: number | null;
  /** Channels with a delivery under way. */
  readonly busy: readonly string[];
  /** By message id. */
  readonly retries: ReadonlyMap<string, Retry>;
  /** Records that the ledger lacks so far, one per channel and subject. */
  readonly unrecorded: readonly ToldRecord[];
};

export const NEW_NOTIFIER: NotifierState = {
  watch: new Map(),
  lookedAt: 0,
  senderSince: null,
  busy: [],
  retries: new Map(),
  unrecorded: [],
};

export type Sight = {
  readonly self: PeerId;
  readonly statuses: readonly PeerStatus[];
  readonly channels: ReadonlyMap<string, Channel>;
  readonly alarms: readonly Alarm[];
};

/** Whether nothing is under way, and nothing waits for time to pass. */
export function isCalm(state: NotifierState): boolean {
  const { watch, lookedAt, senderSince, busy, retries, unrecorded } = state;
  return (
    busy.length + unrecorded.length === 0 &&
    (senderSince === null || retries.size === 0) &&
    (senderSince === null || lookedAt - senderSince >= TAKEOVER_MS) &&
    watch.values().every(({ isSteady }) => isSteady)
  );
}

/**
 * Starts at most one delivery per channel. Call this every `LOOK_EVERY_MS`. While it is calm and the cluster does not
 * change, every `CALM_LOOK_MS` is enough.
 */
export function stepNotifier(
  before: NotifierState,
  sight: Sight,
  now: number,
): Step<NotifierState, NotifierEffect> {
  const senders = sendersAmong(sight.statuses);
  const state = observe(before, sight, senders[0] === sight.self, now);
  const effects = state.unrecorded.map((record): NotifierEffect => ({ tag: 'record', record }));
  if (state.senderSince === null || now - state.senderSince < TAKEOVER_MS) return { state, effects };
  const changes = [...sight.channels.values()].flatMap((channel) =>
    mergeChanges(changesFor(channel, state.watch, state.unrecorded)),
  );
  const busy = [...state.busy];
  for (const { record, message, others } of changes) {
    if (message === null) effects.push({ tag: 'record', record });
    if (message === null || busy.includes(record.channel)) continue;
    const { attempts, at, isProbed }: Retry = state.retries.get(message.id) ?? { attempts: 0, at: now };
    if (at > now) continue;
    busy.push(record.channel);
    // Each attempt goes through the next peer, because this host may have no way to the receiver.
    const via = senders[attempts % senders.length] ?? sight.self;
    const isInDoubt =
      record.told.isOpen && (!seesMajority(sight.statuses) || (attempts > 0 && isAboutHost(record)));
    const isProbe = isInDoubt && isProbed !== true;
    effects.push({ tag: 'send', record, message, others, via, isProbe });
  }
  const due = new Set(changes.map(({ message }) => message?.id));
  const retries = new Map([...state.retries].filter(([id]) => due.has(id)));
  return { state: { ...state, busy, retries }, effects };
}

/** Takes the result of a delivery. A message that some recipients received counts as told, and is not repeated. */
export function settleSend(
  before: NotifierState,
  send: Send,
  failure: Failure | null,
  now: number,
): Step<NotifierState, NotifierEffect> {
  const [error, refusal] = typeof failure === 'string' ? [failure, null] : [null, failure];
  const { channel } = send.record;
  const { id } = send.message;
  const state = { ...before, busy: before.busy.filter((each) => each !== channel) };
  const attempts = (state.retries.get(id)?.attempts ?? 0) + 1;
  if (error === null && send.isProbe) {
    const retry: Retry = { attempts: attempts - 1, at: now + RECONNECT_MS, isProbed: true };
    return { state: { ...state, retries: new Map(state.retries).set(id, retry) }, effects: [] };
  }
  if (error !== null && attempts < ATTEMPTS_MAX) {
    const at = now + backOffMs(RETRY, attempts, unitOf(`${id} ${attempts}`));
    return { state: { ...state, retries: new Map(state.retries).set(id, { attempts, at }) }, effects: [] };
  }
  const records = [send.record, ...send.others].map((each) => ({
    ...each,
    told: { ...each.told, ...refusal, error: error === null ? null : plainLine(error, TOLD_CHARS_MAX) },
  }));
  const rest = state.unrecorded.filter(
    (each) => each.channel !== channel || !records.some(({ subject }) => subject === each.subject),
  );
  return {
    state: { ...state, unrecorded: [...rest, ...records] },
    effects: records.map((record) => ({ tag: 'record', record })),
  };
}

function observe(
  state: NotifierState,
  { channels, alarms }: Sight,
  isSender: boolean,
  now: number,
): NotifierState {
  const { watch, senderSince } = now - state.lookedAt > STALL_MS ? NEW_NOTIFIER : state;
  return {
    ...state,
    lookedAt: now,
    watch: nextWatch(watch, alarms, [...channels.values()], now),
    senderSince: isSender ? (senderSince ?? now) : null,
    unrecorded: state.unrecorded.filter(
      ({ channel, subject, told }) =>
        channels.has(channel) && (channels.get(channel)?.told.get(subject)?.serial ?? 0) < told.serial,
    ),
  };
}
