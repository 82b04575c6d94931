/* Lasting problems come from the ledger, and crashes from the hosts. This makes one kind of event of both. */
import type { AppId, PeerId } from '../../ids.ts';
import type { Failure, FailureKind } from '../../interfaces/endings.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { digest } from '../../ledger/codec.ts';
import type { Incident, Occurrence } from '../../ledger/events/event-types.ts';
import { incidentKey } from '../../ledger/events/incidents-in.ts';
import { occurrencesOf, reasonKey } from '../../ledger/events/occurrences.ts';
import type { View } from '../../ledger/view.ts';
import { logSearchOf } from '../../lib/text/log-search-of.ts';
import { newStackNote } from '../../monitoring/problems/after-new-stack.ts';
import type { Clue } from '../../monitoring/problems/problem-types.ts';
import type { EventResource } from '../monitoring/event.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { findApp } from '../app.ts';

/** The add-ons on each database server. */
export type Databases = ReadonlyMap<AppId, readonly Pick<Addon, 'app' | 'createdAt'>[]>;

/** In wall ms. */
export type Span = { readonly from: number; readonly to: number };

/** An occurrence's event, and what links it to its cause. `to` is `Infinity` while it lasts. */
export type ToldIncident = Pick<
  Occurrence,
  'problem' | 'fault' | 'client' | 'app' | 'process' | 'host' | 'away' | 'from'
> & {
  readonly to: number;
  /** Its end, or now. */
  readonly seenUntil: number;
  /** When it was really going on. Repeats may have long pauses between them. */
  readonly spans: readonly Span[];
  /** Occurrences with the same value are repeats with the same reason. */
  readonly series: string;
  /** The apps that depend on its database server. */
  readonly clients: readonly AppId[];
  readonly event: EventResource;
};

/** A problem is noticed some seconds late, and its cause comes before it. */
const LEAD_MS = 30_000;
const TRAIL_MS = 5_000;
/** If failures are further apart on average, the link to the log leads only to the latest. */
const LOG_GAP_MS_MAX = 10 * 60_000;
/** Failures that are further apart do not explain what happens between them. */
const LOOP_GAP_MS_MAX = 2 * 60_000;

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

/** One for each of its occurrences. */
export function tellIncident(
  view: View,
  incident: Incident,
  databases: Databases,
  now: number,
): readonly ToldIncident[] {
  const key = `incident-${digest(incidentKey(incident)).slice(0, 16)}`;
  let before = 0;
  return occurrencesOf(incident).map((each) => {
    const {
      problem,
      title,
      reason,
      hint,
      page,
      client,
      change,
      isError,
      host,
      away,
      from,
      latestFrom,
      to,
      times,
    } = each;
    const id = before === 0 ? key : `${key}-${before}`;
    before += times;
    const note =
      each.app === null || away !== null ? '' : newStackNote(view, view.apps.get(each.app), problem, from);
    const addons = problem === 'database_down' && each.app !== null ? databases.get(each.app) : [];
    return {
      ...each,
      to: to ?? Infinity,
      seenUntil: to ?? now,
      spans: [
        ...(times > 1 ? [spanBefore(from, latestFrom, times - 1)] : []),
        { from: times > 1 ? latestFrom : from, to: to ?? now },
      ],
      series: `${key} ${reasonKey(each)}`,
      clients: (addons ?? []).filter(({ createdAt }) => createdAt <= (to ?? Infinity)).map(({ app }) => app),
      event: {
        id,
        at: isoTime(from),
        type: 'incident',
        level: isError ? 'error' : 'warning',
        message: title + note,
        app: appRef(view, each.app),
        user: null,
        incident: {
          problem,
          ended_at: to === null ? null : isoTime(to),
          times,
          ...(reason !== undefined && { reason }),
          ...(hint !== undefined && to === null && { hint }),
          ...(page !== undefined && { page, log_search: logSearchOf(page) }),
          ...(client !== undefined && { client }),
          ...(change !== undefined && { change }),
        },
        clue: {
          ...clueOf(view, each.app, host, latestFrom, to),
          ...(problem === 'job_stuck' && each.process !== null && { process: each.process }),
        },
      },
    };
  });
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
  const spans = spansOf(failure);
  return {
    problem,
    app,
    process: isOfDatabase ? null : type,
    host,
    away: null,
    from: firstAt,
    to: lastAt,
    seenUntil: lastAt,
    spans,
    series: `failure-${id}`,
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
      clue: {
        ...clueOf(
          view,
          app,
          host,
          lastAt - firstAt <= (count - 1) * LOG_GAP_MS_MAX ? firstAt : lastAt,
          lastAt,
        ),
        process: type,
      },
    },
  };
}

/** A server's outage as one of its apps sees it. The server's own title names other apps. */
export function forClient(view: View, told: ToldIncident, app: AppId): ToldIncident {
  const ref = appRef(view, app);
  const clue = { ...told.event.clue, app: ref?.name };
  const message = `Its database server is ${told.fault === 'memory_full' ? 'full' : 'down'}`;
  return { ...told, event: { ...told.event, app: ref, message, clue } };
}

function spansOf({ firstAt, lastAt, count, recent = [lastAt] }: Failure): readonly Span[] {
  const spans = [spanBefore(firstAt, recent[0] ?? lastAt, count - recent.length)];
  for (const at of recent) {
    const last = spans.at(-1) as Span;
    if (at - last.to > LOOP_GAP_MS_MAX) spans.push({ from: at, to: at });
    else spans[spans.length - 1] = { from: last.from, to: Math.max(at, last.to) };
  }
  return spans;
}

/** For `count` repeats before `next`, of which only the first has a known time. */
function spanBefore(from: number, next: number, count: number): Span {
  return { from, to: next - from <= count * LOOP_GAP_MS_MAX ? next : from };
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
