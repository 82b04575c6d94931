import { DOWN_MS, type Notice } from '../problems/alarm-rules.ts';
import type { Problem } from '../problems/problem-types.ts';

/** Leaves room for the title within Discord's limit. */
export const TEXT_CHARS_MAX = 1_700;

/** `id` is the same on every peer and in every attempt, so that a receiver can drop a repeat. */
export type Message = Notice & { readonly id: string; readonly isProblem: boolean };

/** The problem behind an alarm, for the timeline. */
export type Trouble = Pick<Problem, 'id' | 'severity' | 'detail' | 'record'> & {
  readonly what: string;
  readonly about?: string | undefined;
  readonly involves?: Problem['involves'] | undefined;
  /** The subject of the silent host that explains it. */
  readonly cause?: string;
};

/**
 * The state of one subject, such as a host, as this peer sees it now. A subject without an alarm is `gone`.
 * - `bad`, `good`: a lasting state, reported when it changes
 * - `once`: an event that has no recovery
 * - `gone`: the subject no longer exists, which ends its trouble. Without a notice, the message quotes the last one
 * - `unclear`: the last message stands
 */
export type Alarm = {
  readonly subject: string;
  /** Recorded with the message. See `Told`. */
  readonly occasion?: string;
  /** The subject whose message tells of this alarm, such as a silent host. */
  readonly coveredBy?: string;
  /** The hold once that subject no longer covers it. */
  readonly lingersMs?: number;
  /** Alarms of one group and event share a message if they are due together. */
  readonly group?: string;
  /** The hold for the timeline, which gets each event separately, if that differs. */
  readonly separateHoldMs?: number;
  /** A single event whose subject ends with `/DATE`. A channel gets no two within a month. */
  readonly isMonthly?: true;
  readonly trouble?: Trouble;
} & (
  | { readonly state: 'bad'; readonly notice: Notice; readonly holdMs: number }
  | { readonly state: 'good' | 'once'; readonly notice: Notice }
  | { readonly state: 'gone'; readonly notice?: Notice }
  | { readonly state: 'unclear' }
);

/** @param holdMs how long the trouble must last before it is reported */
export function bad(subject: string, holdMs: number, notice: Notice): Alarm {
  return { subject, state: 'bad', holdMs, notice };
}

export function good(subject: string, event: string, title: string): Alarm {
  return { subject, state: 'good', notice: { event, title, text: '' } };
}

export function unclear(subject: string): Alarm {
  return { subject, state: 'unclear' };
}

export function isAboutHost({ subject }: Pick<Alarm, 'subject'>): boolean {
  return subject.startsWith('host/');
}

/** The alarm for the timeline, which gets each event separately. */
export function separately({
  coveredBy: _cause,
  lingersMs: _lingers,
  group: _group,
  ...alarm
}: Alarm): Alarm {
  if (alarm.state !== 'bad') return alarm;
  const { covers: _covers, ...notice } = alarm.notice;
  return { ...alarm, notice, holdMs: isAboutHost(alarm) ? DOWN_MS : (alarm.separateHoldMs ?? alarm.holdMs) };
}
