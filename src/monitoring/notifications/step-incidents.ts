/*
 * The timeline is a channel that always exists. Every peer watches the alarms, and the sender of notifications records
 * when they begin and end. The next sender continues from the ledger.
 *
 * The ledger never shrinks, so the sender keeps the exact state in drafts, and readers ask it for them. An incident's
 * first three spells are written at once. From the fourth on, it stays open in the ledger. It is then written only when
 * its count has doubled, and when no repeat can join it any more.
 * If the sender dies meanwhile, the count can therefore be too low, and the end too late.
 */
import {
  INCIDENTS_PER_OP_MAX,
  type Account,
  type Incident,
  type Occurrence,
} from '../../ledger/events/event-types.ts';
import {
  incidentKey,
  type IncidentsBySubject,
  isOvertaken,
  withDrafts,
} from '../../ledger/events/incidents-in.ts';
import { withAccount, withRepeat } from '../../ledger/events/occurrences.ts';
import { unclear } from './alarm.ts';
import { nextWatch, type Watch } from './watch.ts';
import { isUnexamined, type Diagnosis } from '../problems/alarms.ts';
import type { IncidentAlarm } from '../problems/incident-alarms.ts';
import { HOUR_MS } from '../../durations.ts';

const BURST_RECORDS = 6;
/** Trouble that returns within this time is a repeat. */
const REPEAT_MS = HOUR_MS;
/** The same for a subject's third incident within a day. */
const CHRONIC_REPEAT_MS = 8 * HOUR_MS;
/** A greater difference between the two clocks means that someone has set the wall clock. */
const JUMP_MS = 60_000;
/** Bounds the memory while no disk takes a record. */
const DRAFTS_MAX = 1_000;
/** Fits into an op, even if each character takes three bytes. */
const OP_CHARS_MAX = 64_000;
/** Another fault that lasts this long begins another occurrence. A missed probe is shorter. */
const FAULT_MS = 30_000;

type Draft = {
  /** Has the serial of `written`, or 0. */
  readonly incident: Incident;
  readonly written: Incident | null;
  /** All its times come from this agent's clock. */
  readonly isOwn: boolean;
  /** It has ended, and no repeat can join it. */
  readonly isFinal: boolean;
};

export type IncidentsState = {
  readonly watch: Watch;
  /** By `incidentKey`. */
  readonly drafts: ReadonlyMap<string, Draft>;
  /** By subject, the fault of its alarm. `since` is in monotonic ms. */
  readonly faults: ReadonlyMap<string, { readonly fault: string; readonly since: number }>;
  /** The wall time at which the host booted. It moves only if the clock is set. */
  readonly bootedAt: number;
};

export const NO_INCIDENTS: IncidentsState = {
  watch: new Map(),
  drafts: new Map(),
  faults: new Map(),
  bootedAt: 0,
};

export type IncidentSight = {
  readonly isRecorder: boolean;
  readonly recorded: IncidentsBySubject;
  readonly alarms: readonly IncidentAlarm[];
  readonly diagnosis: Diagnosis | null;
};

/** In ms. Unlike `mono`, `uptime` includes the time that a laptop sleeps. */
type Clocks = { readonly mono: number; readonly wall: number; readonly uptime: number };

export function stepIncidents(state: IncidentsState, sight: IncidentSight, now: Clocks): IncidentsState {
  const bootedAt = now.wall - now.uptime;
  const drafts = keptDrafts(state, sight, Math.round(bootedAt - state.bootedAt));
  const known = withDrafts(
    sight.recorded,
    [...drafts.values()].map(({ incident }) => incident),
  );
  const alarms = relevantAlarms(sight, known);
  const watch = nextWatch(state.watch, alarms, [], now.mono, false);
  const faults = nextFaults(state.faults, alarms, now.mono);
  for (const alarm of sight.isRecorder ? alarms : []) {
    const [watched, earlier = []] = [watch.get(alarm.subject), known.get(alarm.subject)];
    if (watched?.isSteady !== true) continue;
    const seenAt = Math.round(now.wall - (now.mono - (alarm.since ?? watched.since)));
    const at = Math.min(seenAt, alarm.trouble?.record?.from ?? Infinity);
    const faultMs = now.mono - (faults.get(alarm.subject)?.since ?? now.mono);
    const faultAt = faultMs < FAULT_MS ? null : Math.round(now.wall - faultMs);
    const incident = nextIncident(alarm, earlier, at, faultAt);
    if (incident === null) continue;
    const written = earlier.find(({ number }) => number === incident.number) ?? null;
    const before = drafts.get(incidentKey(incident)) ?? { written, isOwn: written === null };
    drafts.set(incidentKey(incident), { ...before, incident, isFinal: false });
  }
  for (const [key, draft] of drafts) {
    const { incident } = draft;
    if (!draft.isFinal && isPast(incident, known.get(incident.subject) ?? [], now.wall))
      drafts.set(key, { ...draft, isFinal: true });
  }
  return { watch, drafts, faults, bootedAt };
}

/** @param isLast the agent is stopping, so its drafts would be lost */
export function dueIncidents({ drafts }: IncidentsState, isLast: boolean = false): readonly Incident[] {
  let room = OP_CHARS_MAX;
  return [...drafts.values()]
    .flatMap((draft) => dueRecord(draft, isLast) ?? [])
    .slice(0, INCIDENTS_PER_OP_MAX)
    .filter((record) => (room -= JSON.stringify(record).length) >= 0);
}

export function afterRecords(state: IncidentsState, records: readonly Incident[]): IncidentsState {
  const drafts = new Map(state.drafts);
  for (const written of records) {
    const draft = drafts.get(incidentKey(written));
    if (draft === undefined) continue;
    const incident = { ...draft.incident, serial: written.serial };
    drafts.set(incidentKey(written), { ...draft, written, incident });
  }
  return { ...state, drafts };
}

export function draftsOf({ drafts }: IncidentsState): readonly Incident[] {
  return [...drafts.values()].map(({ incident }) => incident);
}

/** A former recorder still writes what is due, such as the incidents from while its disk was full. */
function keptDrafts(state: IncidentsState, sight: IncidentSight, jumpMs: number): Map<string, Draft> {
  const kept = [...state.drafts]
    .filter(([, { incident }]) => !isOvertaken(incident, sight.recorded))
    .filter(([, draft]) => (sight.isRecorder && !draft.isFinal) || dueRecord(draft, false) !== null)
    .slice(-DRAFTS_MAX);
  return new Map(
    kept.map(([key, draft]) => [
      key,
      draft.isOwn && Math.abs(jumpMs) > JUMP_MS
        ? { ...draft, incident: moved(draft.incident, jumpMs) }
        : draft,
    ]),
  );
}

function moved(incident: Incident, ms: number): Incident {
  const shifted = <Span extends Occurrence>(span: Span): Span => {
    const { from, latestFrom, to } = span;
    return { ...span, from: from + ms, latestFrom: latestFrom + ms, to: to === null ? null : to + ms };
  };
  return { ...shifted(incident), ...(incident.earlier && { earlier: incident.earlier.map(shifted) }) };
}

function nextFaults(
  before: IncidentsState['faults'],
  alarms: readonly IncidentAlarm[],
  now: number,
): IncidentsState['faults'] {
  return new Map(
    alarms.flatMap(({ subject, account }) => {
      const [fault, known] = [account?.fault, before.get(subject)];
      return fault === undefined ? [] : [[subject, known?.fault === fault ? known : { fault, since: now }]];
    }),
  );
}

/** The bad alarms, and one for each open incident. */
function relevantAlarms(
  { alarms, diagnosis }: IncidentSight,
  known: IncidentsBySubject,
): readonly IncidentAlarm[] {
  const relevant = new Map<string, IncidentAlarm>();
  for (const [subject, all] of known) {
    if (all.at(-1)?.to !== null) continue;
    relevant.set(subject, isUnexamined(subject, diagnosis) ? unclear(subject) : { subject, state: 'gone' });
  }
  for (const alarm of alarms)
    if (alarm.state === 'bad' || relevant.has(alarm.subject)) relevant.set(alarm.subject, alarm);
  return [...relevant.values()];
}

/**
 * @param at when the alarm took its state
 * @param faultAt when its fault began, if that has lasted
 */
function nextIncident(
  alarm: IncidentAlarm,
  earlier: readonly Incident[],
  at: number,
  faultAt: number | null,
): Incident | null {
  const { subject, state, account } = alarm;
  const last = earlier.at(-1);
  if (state === 'gone' && last !== undefined) return { ...last, to: Math.max(at, last.latestFrom) };
  if (account === undefined) return null;
  if (last?.to === null) return continued(last, account, faultAt);
  // Another recorder may have ended it while this peer saw it go on.
  if (last !== undefined && last.from - JUMP_MS <= at && at < last.to) return { ...last, to: null };
  if (last !== undefined && !isPast(last, earlier, at)) return withRepeat(last, account, at);
  const number = (last?.number ?? 0) + 1;
  return { ...account, subject, number, serial: 0, from: at, latestFrom: at, to: null, times: 1 };
}

function continued(open: Incident, account: Account, faultAt: number | null): Incident {
  // A server that starts again has no fault any more, but the occurrence keeps its reason.
  if (open.fault !== undefined && open.fault !== account.fault)
    return faultAt === null ? open : withRepeat(open, account, Math.max(faultAt, open.latestFrom));
  // A disk that was full must not end up as one that was nearly full.
  return open.isError && !account.isError ? open : withAccount(open, { ...account, away: open.away });
}

function isPast({ number, from, to }: Incident, ofSubject: readonly Incident[], at: number): boolean {
  const recent = ofSubject.filter((each) => each.number < number && from - (each.to ?? from) < 24 * HOUR_MS);
  return to !== null && Math.abs(at - to) >= (recent.length >= 2 ? CHRONIC_REPEAT_MS : REPEAT_MS);
}

function dueRecord({ incident, written, isFinal }: Draft, isLast: boolean): Incident | null {
  const record = { ...incident, serial: incident.serial + 1 };
  if (written === null) return record;
  if ((['from', 'to', 'times', 'isError', 'fault'] as const).every((key) => incident[key] === written[key]))
    return null;
  if (written.serial < BURST_RECORDS || isFinal || isLast) return record;
  return written.to !== null || incident.times >= 2 * written.times ? { ...record, to: null } : null;
}
