import type { Channel } from '../ledger/notifications/notify-types.ts';
import type { Alarm } from './alarm.ts';

/** How long a recovery must last. Each further outage quadruples it, so a flapping subject stays reported as down. */
const BACK_MS = 30_000;
const BACK_MS_MAX = 30 * 60_000;
/** After this long without trouble, a subject no longer counts as flapping. */
const FORGIVEN_MS = 60 * 60_000;

export type Watched = {
  readonly alarm: Alarm;
  /** When the alarm took its state, in monotonic ms. */
  readonly since: number;
  /** Whether the state has lasted long enough to be reported. */
  readonly isSteady: boolean;
  /** Recent spells of steady trouble. Each makes the recovery wait four times as long. */
  readonly outages: number;
  /** An outage has been counted, and the subject has not been good since. */
  readonly isOut: boolean;
};

export type Watch = ReadonlyMap<string, Watched>;

/** Tracks how long each subject has been in its state. */
export function nextWatch(
  watch: Watch,
  alarms: readonly Alarm[],
  channels: readonly Channel[],
  now: number,
): Watch {
  const recorded = ({ subject }: Alarm): number =>
    Math.max(
      0,
      ...channels
        .map(({ told }) => told.get(subject))
        .map((told) => (told?.isOpen === true ? told.outages : 0)),
    );
  return new Map(
    [...alarms, ...goneAlarms(alarms, channels)].map((alarm) => [
      alarm.subject,
      follow(watch.get(alarm.subject), alarm, recorded(alarm), now),
    ]),
  );
}

function goneAlarms(alarms: readonly Alarm[], channels: readonly Channel[]): readonly Alarm[] {
  const open = new Set<string>();
  for (const { told } of channels) for (const [subject, { isOpen }] of told) if (isOpen) open.add(subject);
  for (const { subject } of alarms) open.delete(subject);
  return [...open].map((subject) => ({ subject, state: 'gone' }));
}

function follow(before: Watched | undefined, alarm: Alarm, recorded: number, now: number): Watched {
  const same = before?.alarm.state === alarm.state ? before : undefined;
  const since = same?.since ?? now;
  const outages = alarm.state === 'good' && now - since >= FORGIVEN_MS ? 0 : (before?.outages ?? 0);
  const wasSteady = same?.isSteady === true;
  // A shorter hold applies one look later. That covers the moment between a volume's release and its dyno's start.
  const waitMs = Math.max(holdMs(alarm, outages), holdMs(same?.alarm ?? alarm, outages));
  const isSteady = wasSteady || now - since >= waitMs;
  const isStillOut = before?.isOut === true && alarm.state !== 'good';
  const isNewOutage = alarm.state === 'bad' && isSteady && !isStillOut;
  return {
    alarm,
    since,
    isSteady,
    isOut: isStillOut || isNewOutage,
    outages: Math.max(recorded, outages + Number(isNewOutage)),
  };
}

function holdMs(alarm: Alarm, outages: number): number {
  if (alarm.state === 'bad') return alarm.holdMs;
  if (alarm.state === 'gone') return BACK_MS;
  return alarm.state === 'good' ? Math.min(BACK_MS_MAX, BACK_MS * 4 ** Math.max(0, outages - 1)) : 0;
}
