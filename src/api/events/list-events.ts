import { mayView, seesAllApps, type Caller } from '../access.ts';
import type { EventResource } from '../monitoring/event.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../time.ts';
import type { AppId } from '../../ids.ts';
import type { UnrecordedOutages } from '../../interfaces/outages.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { EVENT_TYPES, type Entry, type EventType } from '../../ledger/events/event-types.ts';
import { compareStamps } from '../../ledger/hlc.ts';
import type { View } from '../../ledger/view.ts';
import { preciseDuration } from '../../text/duration.ts';
import { describeEntry, messageOfEntry } from './describe-entry.ts';
import { describeOutage, isPlanned, mergeReports, type Outage } from './tell-outages.ts';

/** Several peers may record one failover, and one command may write the same op for each of its steps. */
const REPEAT_MS = 10_000;
/** An event that is dated further ahead comes from a wrong clock. It goes last, or it would hide the news until that day. */
const AHEAD_MS_MAX = 24 * 3_600_000;

type Reader = Pick<Caller, 'user' | 'role'>;
/** The add-ons on each database server. */
type Databases = ReadonlyMap<AppId, readonly Pick<Addon, 'app' | 'createdAt'>[]>;
export type EventFilter = {
  /** Unplanned outages are listed too, since they may explain what happened to the app. */
  readonly app?: AppId | undefined;
  readonly type?: EventType | undefined;
  readonly limit: number;
};

/** The events that the reader may see: ongoing outages, then the newest. Every user can list the hosts, and so sees their outages. */
export function listEvents(
  view: View,
  unrecorded: UnrecordedOutages,
  reader: Reader,
  filter: EventFilter,
  now: number,
  databases: Databases = new Map(),
): readonly EventResource[] {
  const outages = mergeReports([
    ...unrecorded.reports,
    ...view.timeline.outage.flatMap(({ report }) => report ?? []),
  ]);
  const misdated = (at: number): number => Number(at - now > AHEAD_MS_MAX);
  const types = filter.type === undefined ? EVENT_TYPES : [filter.type];
  const entries = Object.values(view.timeline)
    .flat()
    .filter(({ type }) => type !== 'outage' && types.includes(type))
    .flatMap(
      (entry) =>
        [...withOwners(view, entry), ...forClients(view, entry, databases)].find(
          (each) => (filter.app === undefined || each.app === filter.app) && mayRead(view, reader, each),
        ) ?? [],
    )
    .sort((a, b) => misdated(a.hlc.ms) - misdated(b.hlc.ms) || compareStamps(b, a));
  const events: EventResource[] = [];
  // Describing a release may read the disk, so stop at the limit.
  for (const entry of entries) {
    if (events.length === filter.limit) break;
    const event = describeEntry(view, entry);
    if (!repeats(event, events.at(-1))) events.push(event);
  }
  if (!types.includes('outage')) return events;
  const createdAt = filter.app === undefined ? undefined : view.apps.get(filter.app)?.createdAt;
  const past = outages.filter(
    (each) => createdAt === undefined || (!isPlanned(each) && each.to >= createdAt),
  );
  const ended = [...events, ...past.map((each) => outageEvent(view, each))].sort(
    (a, b) => misdated(Date.parse(a.at)) - misdated(Date.parse(b.at)) || Date.parse(b.at) - Date.parse(a.at),
  );
  return [...unrecorded.away.map((each) => ongoingEvent(view, each, now)), ...ended].slice(0, filter.limit);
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
