/*
 * Turns problems into alarms. A vital problem's subject is `TOPIC/ABOUT`, and ends as `watchedSubjects` says. Any other
 * ends when the diagnosis no longer lists it. Its subject is `alarm/EVENT/HOST/DIGEST`, so the channels' records hold
 * all that the next sender needs to end it.
 */
import { liveApps } from '../../api/app.ts';
import { digest } from '../../ledger/codec.ts';
import { TOLD_CHARS_MAX } from '../../ledger/notifications/notify-bodies.ts';
import type { View } from '../../ledger/view.ts';
import { hideUrlSecrets } from '../../lib/names/secret-url.ts';
import { bad, good, TEXT_CHARS_MAX, unclear, type Alarm } from '../notifications/alarm.ts';
import { EXPECTED_MS, RECOVERIES, type AlarmEvent, type AlarmRule, type Notice } from './alarm-rules.ts';
import { causesAmong } from './causes.ts';
import { releaseProblems } from './checks/work.ts';
import { recordedEvents, vitalProblems } from './diagnose.ts';
import type { Problem } from './problem-types.ts';
import { KINDS } from './problem.ts';
import type { OwnSight } from './sight.ts';
import { watchedSubjects, type WatchedSubject } from './watched-subjects.ts';

export type Diagnosis = {
  readonly problems: readonly Problem[];
  /** Hosts whose problems are unknown. */
  readonly silent: ReadonlySet<string>;
};

type Raised = { readonly subject: string; readonly rule: AlarmRule; readonly found: Problem };

/** Errors still count for about two minutes after the last one. */
const LINGER_MS = 4 * 60_000;
const PREFIX = 'alarm/';
const TOPIC_RECOVERIES = new Map(
  KINDS.values().map(({ alarm }) => [alarm?.topic, alarm && RECOVERIES[alarm.event]]),
);

/**
 * The state of everything that notifications watch.
 * @param diagnosis null unless this peer is the sender, and has one
 */
export function alarmsIn(sight: OwnSight, diagnosis: Diagnosis | null): readonly Alarm[] {
  const { view } = sight;
  return [
    ...alarmsOf(vitalProblems(sight), [...watchedSubjects(sight)], diagnosis, view.channels),
    ...removedHosts(view),
  ];
}

export function alarmsOf(
  vital: readonly Problem[],
  watched: readonly WatchedSubject[],
  diagnosis: Diagnosis | null,
  channels: View['channels'],
): readonly Alarm[] {
  const alarms = new Map(watched.map((each) => [each.subject, recoveryOf(each)]));
  const outages = raise(vital).filter(
    ({ subject, rule }) =>
      rule.topic !== undefined && (alarms.has(subject) || RECOVERIES[rule.event] === null),
  );
  const causesOf = causesAmong(diagnosis?.problems ?? []);
  const covered = coverBy(outages);
  const toldCauses = outages.filter(
    ({ subject, found }) =>
      found.tellsOf !== undefined &&
      channels.size > 0 &&
      channels
        .values()
        .every(({ told }) => told.get(subject)?.isOpen === true && told.get(subject)?.error === null),
  );
  // One message is enough for an app's outage and its failing dynos.
  const quoted = new Set<string | undefined>();
  for (const each of outages) {
    const [cause] = each.rule.event === 'app.down' ? causesOf(each.found) : [];
    if (cause !== undefined) quoted.add(cause.about);
    const own = coverByTold(each, covered(each, alarmOf(each, cause)), toldCauses);
    for (const alarm of [own, ...furtherOccasion(each, channels)]) alarms.set(alarm.subject, alarm);
  }
  const outagesBehind = causesAmong(
    outages
      .map(({ found }) => found)
      .filter(({ id, isMuted }) => KINDS.get(id)?.subject === 'app' && isMuted !== true),
  );
  for (const each of raise(diagnosis?.problems ?? [])) {
    const { subject, rule, found } = each;
    if (rule.topic !== undefined) continue;
    const isCovered =
      rule.event === 'app.degraded' && (quoted.has(found.about) || outagesBehind(found).length > 0);
    alarms.set(subject, isCovered ? unclear(subject) : covered(each, alarmOf(each)));
  }
  // Closed alarms keep a state, so that one which returns counts as flapping.
  const told = [...channels.values()]
    .flatMap((channel) => [...channel.told].filter(([subject]) => subject.startsWith(PREFIX)))
    .sort(([, a], [, b]) => Number(b.isOpen) - Number(a.isOpen));
  for (const [subject, { title }] of told)
    if (!alarms.has(subject)) alarms.set(subject, endOf(subject, title, diagnosis));
  return [...alarms.values()];
}

/** Whether the lack of an alarm says nothing, because the subject has not been examined. */
export function isUnexamined(subject: string, diagnosis: Diagnosis | null): boolean {
  return subject.startsWith(PREFIX) && endOf(subject, null, diagnosis).state === 'unclear';
}

/** Events that a channel added now must not be told about. */
export function pastSubjects(view: View): readonly string[] {
  const releases = raise(liveApps(view).flatMap(releaseProblems));
  return [
    ...raise(recordedEvents(view, [])),
    ...releases.flatMap((each) => furtherOccasion(each, view.channels)),
  ].map(({ subject }) => subject);
}

/** Shortens the cause, so that the hint always fits into a message. */
export function withHint(cause: string, hint: string, charsMax: number = TOLD_CHARS_MAX): string {
  const cut = cause.slice(0, Math.max(0, charsMax - hint.length - 2)).replace(/\.$/, '');
  return cut === '' ? hint : `${cut}. ${hint}`;
}

/** The first problem for each subject of an alarm. */
function raise(problems: readonly Problem[]): readonly Raised[] {
  const raised = new Map<string, Raised>();
  for (const found of problems) {
    const rule = KINDS.get(found.id)?.alarm;
    if (rule === undefined || (found.severity === 'info' && rule.topic === undefined)) continue;
    const { about = '', host = '' } = found;
    const subject =
      rule.topic === undefined
        ? `${PREFIX}${rule.event}/${rule.isShared ? '' : host}/${rule.isMonthly ? about : digest(about)}`
        : `${rule.topic}/${about}`;
    if (!raised.has(subject)) raised.set(subject, { subject, rule, found });
  }
  return [...raised.values()];
}

/** Returns a function that marks an alarm if one of `causes` explains it. */
function coverBy(causes: readonly Raised[]): (raised: Raised, alarm: Alarm) => Alarm {
  const effects = new Map(
    causes.flatMap(({ subject, found }) =>
      (found.effects ?? []).map((each) => [`${each.event} ${each.about}`, { ...each, subject }] as const),
    ),
  );
  return ({ rule, found }, own) => {
    const effect = effects.get(`${rule.event} ${found.about}`);
    if (effect === undefined) return own;
    const alarm: Alarm = {
      ...own,
      ...(own.trouble && { trouble: { ...own.trouble, cause: effect.subject } }),
    };
    if (effect.shouldEnd === true && alarm.state === 'bad')
      return { ...alarm, holdMs: EXPECTED_MS, separateHoldMs: alarm.holdMs };
    return { ...alarm, coveredBy: effect.subject };
  };
}

/** An app's errors need no message of their own once the channels have heard of its bad release or its database. */
function coverByTold({ rule, found }: Raised, alarm: Alarm, causes: readonly Raised[]): Alarm {
  if (rule.event !== 'app.errors' || alarm.state !== 'bad' || alarm.coveredBy !== undefined) return alarm;
  const cause = causes.find(
    ({ found: { tellsOf } }) =>
      tellsOf?.apps.includes(found.involves?.app ?? '') === true &&
      (tellsOf.isChange !== true || found.isAfterChange === true),
  );
  return cause === undefined ? alarm : { ...alarm, coveredBy: cause.subject, lingersMs: LINGER_MS };
}

function alarmOf({ subject, rule, found }: Raised, cause?: Problem): Alarm {
  if (found.isMuted === true) return unclear(subject);
  const notice = { ...noticeOf(rule, found), ...(cause && { text: `${cause.what}. ${textOf(cause)}` }) };
  const grouped = rule.isGrouped && { group: rule.topic ?? rule.event };
  if (RECOVERIES[rule.event] === null)
    return { subject, state: 'once', notice, ...grouped, ...(rule.isMonthly && { isMonthly: true }) };
  const { id, severity, what, about, involves, record } = found;
  return {
    ...grouped,
    trouble: {
      id,
      severity,
      what,
      about,
      // A host's self-check names the app separately.
      involves: involves && { ...involves, app: found.app ?? involves.app },
      ...(record && { record }),
      ...(rule.recordsDetail && { detail: found.detail ?? null }),
    },
    ...bad(subject, found.holdMs ?? rule.holdMs, notice),
    ...(found.occasion && { occasion: found.occasion.name }),
  };
}

/** One alarm lasts from a failed release to the next live one. Each release that fails in between is a single event. */
function furtherOccasion({ subject, rule, found }: Raised, channels: View['channels']): readonly Alarm[] {
  if (found.occasion === undefined || found.occasion.isMinor === true) return [];
  const { id, name } = found.occasion;
  const isFurther = channels
    .values()
    .map(({ told }) => told.get(subject))
    .some(
      (told) => told?.isOpen === true && (told.occasion ?? olderToldRelease(told.title) ?? name) !== name,
    );
  return isFurther ? [{ subject: `${rule.topic}/${id}`, state: 'once', notice: noticeOf(rule, found) }] : [];
}

/** A stored record of an alarm may name its release only in its title. */
function olderToldRelease(title: string | null): string | undefined {
  return /^Release (\S+) of /.exec(title ?? '')?.[1];
}

function noticeOf({ event }: AlarmRule, found: Problem): Notice {
  const app = found.app ?? found.involves?.app;
  return {
    event,
    ...(app !== undefined && { apps: [app] }),
    title: hideUrlSecrets(found.what),
    text: textOf(found),
    ...found.notice,
  };
}

function textOf({ id, why, detail, hint }: Problem): string {
  const shown = KINDS.get(id)?.alarm?.hidesOutput ? why?.split(': ')[0] : why;
  const cause = hideUrlSecrets([shown, detail].filter(Boolean).join('. '));
  // Any other first word may be a name.
  return withHint(
    cause.replace(/^(?:it|its|the)\b/, (word) => word.charAt(0).toUpperCase() + word.slice(1)),
    hint,
    KINDS.get(id)?.alarm?.isMonthly && TEXT_CHARS_MAX,
  );
}

function recoveryOf({ subject, recovery, host }: WatchedSubject): Alarm {
  const event = TOPIC_RECOVERIES.get(subject.split('/')[0]);
  if (recovery === null || event == null) return unclear(subject);
  if (host === undefined) return good(subject, event, recovery);
  return {
    subject,
    state: 'good',
    group: 'host',
    notice: { event, title: recovery, text: '', hosts: [host] },
  };
}

function endOf(subject: string, title: string | null, diagnosis: Diagnosis | null): Alarm {
  const [, event, host = ''] = subject.split('/');
  // A newer agent may have sent an event that this one does not know.
  const recovery = RECOVERIES[event as AlarmEvent] ?? null;
  if (recovery === null || diagnosis === null || diagnosis.silent.has(host)) return unclear(subject);
  return good(subject, recovery, `No longer applies: ${title}`);
}

function removedHosts({ members }: View): readonly Alarm[] {
  return [...members.values()]
    .filter(({ state }) => state === 'removed')
    .map(({ peer, name }) => ({
      subject: `host/${peer}`,
      state: 'gone',
      notice: {
        event: 'host.removed',
        title: `Host "${name}" was replaced or removed`,
        text: 'It no longer counts as down',
      },
    }));
}
