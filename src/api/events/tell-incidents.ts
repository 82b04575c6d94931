/* Lasting problems come from the ledger, and crashes from the hosts. This makes one kind of event of both. */
import type { AppId, PeerId } from '../../ids.ts';
import type { Failure, FailureKind } from '../../interfaces/endings.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { digest } from '../../ledger/codec.ts';
import type { Incident } from '../../ledger/events/event-types.ts';
import { incidentKey } from '../../ledger/events/incidents-in.ts';
import type { View } from '../../ledger/view.ts';
import { newStackNote } from '../../monitoring/problems/after-new-stack.ts';
import type { Clue } from '../../monitoring/problems/problem-types.ts';
import type { EventResource } from '../monitoring/event.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../time.ts';
import { findApp } from '../app.ts';

/** The add-ons on each database server. */
export type Databases = ReadonlyMap<AppId, readonly Pick<Addon, 'app' | 'createdAt'>[]>;

/** An incident's event, and what links it to its cause. `to` is `Infinity` while it lasts. */
export type ToldIncident = Pick<Incident, 'problem' | 'app' | 'process' | 'host' | 'away' | 'from'> & {
  readonly to: number;
  /** Its end, or now. */
  readonly seenUntil: number;
  /** From then on, it had no long pause. */
  readonly steadyFrom: number;
  /** The apps that depend on its database server. */
  readonly clients: readonly AppId[];
  readonly event: EventResource;
};

/** A problem is noticed some seconds late, and its cause comes before it. */
const LEAD_MS = 30_000;
const TRAIL_MS = 5_000;
/** Failures that are further apart on average do not explain what happens between them. */
const LOOP_GAP_MS_MAX = 10 * 60_000;

const FAILURES: Readonly<Record<FailureKind, { readonly problem: string; readonly isOfDatabase?: true }>> = {
  exit: { problem: 'dyno_crashed' },
  start: { problem: 'dyno_crashed' },
  health: { problem: 'dyno_crashed' },
  memory: { problem: 'out_of_memory' },
  job: { problem: 'job_failed' },
  'lock-wait': { problem: 'lock_wait', isOfDatabase: true },
  deadlock: { problem: 'deadlock', isOfDatabase: true },
  'slow-statement': { problem: 'slow_statement', isOfDatabase: true },
  'refused-connection': { problem: 'refused_connection', isOfDatabase: true },
};

export function tellIncident(
  view: View,
  incident: Incident,
  databases: Databases,
  now: number,
): ToldIncident {
  const { problem, title, isError, host, from, latestFrom, to, times } = incident;
  const app = appRef(view, incident.app);
  const note =
    incident.app === null || incident.away !== null
      ? ''
      : newStackNote(view, view.apps.get(incident.app), problem, from);
  const addons = problem === 'database_down' && incident.app !== null ? databases.get(incident.app) : [];
  return {
    ...incident,
    to: to ?? Infinity,
    seenUntil: to ?? now,
    steadyFrom: steadyFrom(from, latestFrom, times),
    clients: (addons ?? []).filter(({ createdAt }) => createdAt <= (to ?? Infinity)).map((each) => each.app),
    event: {
      id: `incident-${digest(incidentKey(incident)).slice(0, 16)}`,
      at: isoTime(from),
      type: 'incident',
      level: isError ? 'error' : 'warning',
      message: title + note,
      app,
      user: null,
      incident: { problem, ended_at: to === null ? null : isoTime(to), times },
      clue: clueOf(view, incident.app, host, latestFrom, to),
    },
  };
}

export function tellFailure(view: View, failure: Failure): ToldIncident {
  const { id, app, process, kind, text, lines, first, firstAt, lastAt, count, job } = failure;
  const { problem, isOfDatabase = false } = FAILURES[kind];
  const type = process.replace(/\.\d+$/, '');
  const name = job === undefined ? process : `Job ${job}`;
  // A run without a dyno took place on no host.
  const host = job !== undefined && process === type ? null : failure.host;
  const where = host === null ? '' : ` on ${peerRef(view, host).name}`;
  const atFirst = first === undefined || first.text === text ? '' : `. The first time, it ${first.text}`;
  const note = newStackNote(view, view.apps.get(app), problem, firstAt);
  const loopFrom = steadyFrom(firstAt, lastAt, count);
  return {
    problem,
    app,
    process: isOfDatabase ? null : type,
    host,
    away: null,
    from: firstAt,
    to: lastAt,
    seenUntil: lastAt,
    steadyFrom: loopFrom,
    clients: [],
    event: {
      id: `failure-${id}`,
      at: isoTime(firstAt),
      type: 'incident',
      level: isOfDatabase ? 'warning' : 'error',
      message: isOfDatabase ? `Its database ${text}` : `${name}${where} ${text}${atFirst}${note}`,
      app: appRef(view, app),
      user: null,
      incident: {
        problem,
        ended_at: isoTime(lastAt),
        times: count,
        ...(lines.length > 0 && { lines }),
        ...(first?.lines.some((line) => !lines.includes(line)) === true && { first_lines: first.lines }),
      },
      clue: { ...clueOf(view, app, host, loopFrom, lastAt), process: type },
    },
  };
}

/** A server's outage as one of its apps sees it. The server's own title names other apps. */
export function forClient(view: View, told: ToldIncident, app: AppId): ToldIncident {
  const ref = appRef(view, app);
  const clue = { ...told.event.clue, app: ref?.name };
  return { ...told, app, event: { ...told.event, app: ref, message: 'Its database server is down', clue } };
}

function steadyFrom(first: number, latest: number, times: number): number {
  return latest - first <= (times - 1) * LOOP_GAP_MS_MAX || times === 1 ? first : latest;
}

function appRef(view: View, id: AppId | null): EventResource['app'] {
  const app = id === null ? undefined : view.apps.get(id);
  return app === undefined ? null : { id: app.id, name: app.name };
}

function clueOf(view: View, id: AppId | null, host: PeerId | null, from: number, to: number | null): Clue {
  // The name of a destroyed app may belong to another by now.
  const app = id === null ? null : findApp(view, id);
  return {
    ...(app !== null && { app: app.name }),
    ...(host !== null && { host }),
    since: isoTime(from - LEAD_MS),
    ...(to !== null && { until: isoTime(to + TRAIL_MS) }),
  };
}
