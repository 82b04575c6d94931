import { mayView, seesAllApps, type Caller } from '../access.ts';
import type { EventResource, EventRow } from '../monitoring/event.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { AppId } from '../../ids.ts';
import type { UnrecordedOutages } from '../../interfaces/outages.ts';
import type { Entry, EventType, Incident } from '../../ledger/events/event-types.ts';
import { compareStamps } from '../../ledger/hlc.ts';
import type { View } from '../../ledger/view.ts';
import { preciseDuration } from '../../lib/text/duration.ts';
import { describeAct, withSteps } from './describe-act.ts';
import { groupEntries } from './group-entries.ts';
import { describeEntry, messageOfEntry } from './describe-entry.ts';
import { describeOutage, isPlanned, isSetup, mergeReports, SLACK_MS, type Outage } from './tell-outages.ts';
import { heirId } from '../../ledger/apps/trash/heirs.ts';
import type { Failure } from '../../interfaces/endings.ts';
import { incidentsIn, withDrafts } from '../../ledger/events/incidents-in.ts';
import type { Absence } from './can-explain.ts';
import { isOngoing, isWithin, overlaps } from './event-span.ts';
import { groupByCause, incidentRow } from './fold-incidents.ts';
import { forClient, tellFailure, tellIncident, type Databases, type ToldIncident } from './tell-incidents.ts';
import type { TimeRange } from '../../lib/text/time-range.ts';
import { isForAppViewers } from '../../monitoring/problems/app-state.ts';
import { isScratchApp } from '../../lib/names/scratch-app.ts';

/** Several peers may record one failover, and one command may write the same op for each of its steps. */
const REPEAT_MS = 10_000;
/** An event that is dated further ahead comes from a wrong clock. It goes last, or it would hide the news until that day. */
const AHEAD_MS_MAX = 24 * 3_600_000;

type Reader = Pick<Caller, 'user' | 'role'>;
/** What hosts know beyond the ledger. The failures have only the lines that the reader may see. */
type Unrecorded = UnrecordedOutages & {
  readonly drafts?: readonly Incident[];
  readonly failures?: readonly Failure[];
};
export type EventFilter = Partial<TimeRange> & {
  /** Unplanned outages are listed too, since they may explain what happened to the app. */
  readonly app?: AppId | undefined;
  readonly type?: EventType | undefined;
  readonly limit: number;
  /** Lists one row for each act or outage. `type` then selects the rows that have such a step. */
  readonly isFolded?: boolean;
};
/** An outage's event, and when it lasted in wall ms. */
type Absent = Absence & { readonly event: EventResource };

/** The events that the reader may see: ongoing outages, then the newest. Every user can list the hosts, and so sees their outages. */
export function listEvents(
  view: View,
  unrecorded: Unrecorded,
  reader: Reader,
  filter: EventFilter,
  now: number,
  databases: Databases = new Map(),
): readonly EventRow[] {
  const { limit, isFolded = false } = filter;
  const isWanted = ({ type }: { readonly type: EventType }): boolean => (filter.type ?? type) === type;
  const misdated = (at: number): number => Number(at - now > AHEAD_MS_MAX);
  const entries = readableEntries(view, reader, filter.app, databases).sort(compareStamps);
  const outages = outagesOf(view, unrecorded, filter.app, now);
  const incidents = needsIncidents(filter)
    ? readableIncidents(view, unrecorded, reader, filter.app, databases, now)
    : [];
  const groups = groupByCause(incidents, outages);
  const effects = isFolded ? groups : null;
  const isInRange = ({ hlc }: Entry): boolean => overlaps(hlc.ms, hlc.ms, filter);
  const byOutage = Map.groupBy(entries, (entry) => (isFolded ? causeOf(entry, outages) : undefined));
  const others = byOutage.get(undefined) ?? [];
  const lines = isFolded
    ? groupEntries(view, others)
        .filter((act) => act.entries.some(isWanted) && act.entries.some(isInRange))
        .map((act) => ({ at: act.entries[0].hlc.ms, describe: () => describeAct(view, act) }))
    : others
        .filter((entry) => isWanted(entry) && isInRange(entry))
        .map((entry) => ({ at: entry.hlc.ms, describe: () => describeEntry(view, entry) }));
  const rows: EventRow[] = [];
  // Describing a release may read the disk, so stop at the limit.
  for (const { describe } of lines.reverse().sort((a, b) => misdated(a.at) - misdated(b.at))) {
    if (rows.length === limit) break;
    const row: EventRow = describe();
    if (row.steps !== undefined || !repeats(row, rows.at(-1))) rows.push(row);
  }
  for (const outage of outages) {
    const steps = (byOutage.get(outage) ?? [])
      .map((entry) => describeEntry(view, entry))
      .filter((step, at, all) => !repeats(step, all[at + 1]))
      .concat(effects?.get(outage)?.map(({ event }) => event) ?? [])
      .sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
    const row = withSteps(outage.event, steps);
    if ([row, ...steps].some(isWanted) && isWithin(row, filter)) rows.push(row);
  }
  for (const each of [...groups.values()].flat()) {
    const group = effects === null ? [] : effects.get(each);
    const row = group && incidentRow(each, group);
    if (row !== undefined && isWanted(row) && isWithin(row, filter)) rows.push(row);
  }
  // Scripts expect the newest event right after the ongoing outages.
  const isOnTop = (row: EventRow): boolean => isOngoing(row) && (isFolded || row.type === 'outage');
  const ended = rows
    .filter((row) => !isOnTop(row))
    .sort(
      (a, b) =>
        misdated(Date.parse(a.at)) - misdated(Date.parse(b.at)) || Date.parse(b.at) - Date.parse(a.at),
    );
  return [...rows.filter(isOnTop), ...ended].slice(0, limit);
}

/** The row of an outage has incidents among its steps. */
export function needsIncidents({ type = 'incident', isFolded = false }: EventFilter): boolean {
  return type === 'incident' || (isFolded && type === 'outage');
}

/** Incidents without an app are for those who may run the doctor. An app's timeline has the hosts' errors among them. */
function readableIncidents(
  view: View,
  { drafts = [], failures = [] }: Unrecorded,
  reader: Reader,
  wanted: AppId | undefined,
  databases: Databases,
  now: number,
): readonly ToldIncident[] {
  const isShown = (id: AppId): boolean => {
    const app = view.apps.get(id);
    return (wanted ?? id) === id && app !== undefined && !isScratchApp(id) && mayView(reader, app);
  };
  const createdAt = wanted === undefined ? undefined : view.apps.get(wanted)?.createdAt;
  const lasting = [...withDrafts(incidentsIn(view.timeline), drafts).values()].flat();
  const occurrences = lasting.flatMap((each) => tellIncident(view, each, databases, now));
  const readable = occurrences.flatMap((told) => {
    if (told.app === null) {
      const mayMatter =
        createdAt === undefined ||
        (told.host !== null && told.event.level === 'error' && told.to >= createdAt);
      return mayMatter && seesAllApps(reader) ? told : [];
    }
    if (isShown(told.app) && (seesAllApps(reader) || isForAppViewers(told.problem))) return told;
    const client = told.clients.find(isShown);
    return client === undefined ? [] : forClient(view, told, client);
  });
  const [only, other] = view.members.keys();
  return [
    // Errors and outages of an app name no host.
    ...readable.map((each) => (other === undefined ? { ...each, host: each.host ?? only ?? null } : each)),
    ...failures.filter(({ app }) => isShown(app)).map((each) => tellFailure(view, each)),
  ];
}

/** An entry of a project keeps only the apps that the reader has asked for and may see. */
function readableEntries(view: View, reader: Reader, app: AppId | undefined, databases: Databases): Entry[] {
  return Object.values(view.timeline)
    .flat()
    .filter((entry) => entry.type !== 'outage' && entry.type !== 'incident' && !makesWayForHeir(view, entry))
    .flatMap((entry) => {
      const seen = [...withOwners(view, entry), ...forClients(view, entry, databases)].filter(
        (each) => (app === undefined || each.app === app) && mayRead(view, reader, each),
      );
      if (seen[0]?.apps === undefined) return seen[0] ?? [];
      return { ...seen[0], apps: seen.flatMap((each) => each.app ?? []) };
    });
}

/** The restore of an app ends its former database on paper. Nobody has destroyed anything at that time. */
function makesWayForHeir({ apps }: View, { app, destroyedAddon: addon }: Entry): boolean {
  return app !== undefined && addon !== undefined && apps.get(app)?.addons.has(heirId(addon)) === true;
}

function outagesOf(
  view: View,
  unrecorded: UnrecordedOutages,
  app: AppId | undefined,
  now: number,
): readonly Absent[] {
  const createdAt = app === undefined ? undefined : view.apps.get(app)?.createdAt;
  const past = mergeReports([
    ...unrecorded.reports,
    ...view.timeline.outage.flatMap(({ report }) => report ?? []),
  ])
    .filter((each, _, all) => !isSetup(view, each, all))
    .filter((each) => createdAt === undefined || (!isPlanned(each) && each.to >= createdAt))
    .map((each) => ({ ...each, event: outageEvent(view, each) }));
  const ongoing = unrecorded.away.map((each) => ({
    hosts: [each.host],
    from: each.since,
    to: Infinity,
    times: 1,
    event: ongoingEvent(view, each, now),
  }));
  return [...past, ...ongoing];
}

/** The outage during which Kith moved data away from a host. Clocks differ, so the nearest one counts. */
function causeOf({ away, hlc, user }: Entry, outages: readonly Absent[]): Absent | undefined {
  if (away === undefined || user !== null) return undefined;
  const gapMs = ({ from, to }: Absent): number => Math.max(0, from - hlc.ms, hlc.ms - to);
  return outages
    .filter((each) => each.hosts.includes(away) && gapMs(each) <= SLACK_MS)
    .sort((a, b) => gapMs(a) - gapMs(b))[0];
}

/** The entry for each app that it belongs to. For a backup, the schedule names the app. */
function withOwners({ backups }: View, entry: Entry): readonly Entry[] {
  if (entry.apps?.length) return entry.apps.map((app) => ({ ...entry, app }));
  const word = entry.words.find((each) => typeof each === 'object' && 'schedule' in each);
  const subject = word === undefined ? undefined : backups.schedules.get(word.schedule)?.subject;
  if (subject === undefined) return [entry];
  return [subject.type === 'cluster' ? { ...entry, isForViewers: true } : { ...entry, app: subject.app }];
}

/** A server's failover also belongs to the apps that had a database on it. */
function forClients(view: View, entry: Entry, databases: Databases): readonly Entry[] {
  if (entry.type !== 'failover' || entry.app === undefined) return [];
  return (databases.get(entry.app) ?? [])
    .filter(({ createdAt }) => createdAt <= entry.hlc.ms)
    .map(({ app }) => ({ ...entry, app, words: [messageOfEntry(view, entry)] }));
}

function mayRead(view: View, reader: Reader, entry: Entry): boolean {
  const app = entry.app === undefined ? undefined : view.apps.get(entry.app);
  if (app !== undefined) return mayView(reader, app);
  return reader.role === 'admin' || (entry.isForViewers === true && seesAllApps(reader));
}

function repeats(event: EventResource, later: EventResource | undefined): boolean {
  if (later?.message !== event.message || later.app?.id !== event.app?.id || later.user !== event.user)
    return false;
  return Math.abs(Date.parse(later.at) - Date.parse(event.at)) < REPEAT_MS;
}

function outageEvent(view: View, outage: Outage): EventResource {
  const { hosts, cause, from, awayMs, times } = outage;
  return {
    ...aboutOutage(`${cause}-${hosts[0]}`, from),
    level: isPlanned(outage) ? 'info' : 'warning',
    message: describeOutage(view, outage),
    outage: { hosts: hosts.map((host) => peerRef(view, host)), cause, seconds: toSeconds(awayMs), times },
  };
}

function ongoingEvent(
  view: View,
  { host, since }: UnrecordedOutages['away'][number],
  now: number,
): EventResource {
  const [peer, awayMs] = [peerRef(view, host), now < since ? null : now - since];
  return {
    ...aboutOutage(`ongoing-${host}`, since),
    level: 'error',
    message: `${peer.name} has been down or unreachable for ${awayMs === null ? 'an unknown time' : preciseDuration(awayMs)}`,
    outage: { hosts: [peer], cause: 'ongoing', seconds: toSeconds(awayMs), times: 1 },
  };
}

function aboutOutage(name: string, from: number): Omit<EventResource, 'level' | 'message'> {
  return { id: `${name}-${from}`, at: isoTime(from), type: 'outage', app: null, user: null };
}

function toSeconds(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms / 1_000);
}
