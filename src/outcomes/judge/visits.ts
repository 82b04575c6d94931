/* Compares what visitors get from a release with what the same pages gave before it. */
import type { PeerId } from '../../ids.ts';
import type { LogLine } from '../../monitoring/logs/line.ts';
import { isBrokenResponse, parseRouterLogLine } from '../../lib/reports/router-log-line.ts';
import { ERRORS_MIN, PROOF_VISITS, ERROR_RATE, USUAL_VISITS_MIN } from '../limits.ts';

/** How many of the router's newest lines each reading takes. */
export const VISITS_PER_READ = 200;
const PAGES_MAX = 1_000;
const RECENT_MAX = 10;
/** Some servers answer a scanner's odd methods with this. */
const NOT_IMPLEMENTED = 501;

export type RouterLine = Pick<LogLine, 'peer' | 'timeUs' | 'text'>;
type Visit = { readonly page: string; readonly path: string; readonly status: number };

export type Visits = {
  /** The time of each host's last line that was read, by its own clock. */
  readonly marks: ReadonlyMap<PeerId, number>;
  /** Whether all later lines are about this release. */
  readonly hasSwitched: boolean;
  /** The pages that worked before, and have not worked in this release yet. */
  readonly owed: ReadonlySet<string>;
  /** The pages that failed before this release, and were not seen to work. */
  readonly hopeless: ReadonlySet<string>;
  readonly recent: readonly Visit[];
  readonly successes: number;
  /** The statuses of the latest visits, on either side of the switch. */
  readonly statuses: readonly number[];
  /** `unknown` if the old release had few visitors, or gave them errors too. */
  readonly rate: 'unknown' | 'good' | 'bad';
  /** How often each owed page has failed, and its latest visit. */
  readonly failures: ReadonlyMap<string, Visit & { readonly count: number }>;
};

export const NO_VISITS: Visits = {
  marks: new Map(),
  hasSwitched: false,
  owed: new Set(),
  hopeless: new Set(),
  recent: [],
  successes: 0,
  statuses: [],
  rate: 'unknown',
  failures: new Map(),
};

/** @param excused the statuses that cannot fail the release yet, and those that do not even cause a warning */
export function withVisits(
  before: Visits,
  lines: readonly RouterLine[],
  hasSwitched: boolean,
  excused: { readonly ofFailure: readonly number[]; readonly ofWarning: readonly number[] },
): Visits {
  const unread = lines.filter(({ peer, timeUs }) => timeUs > (before.marks.get(peer) ?? 0));
  const marks = new Map([...before.marks, ...unread.map(({ peer, timeUs }) => [peer, timeUs] as const)]);
  const visits = unread.flatMap(parseVisit);
  const worked = visits.filter(({ status }) => status < 400).map(({ page }) => page);
  const told = visits
    .filter(
      ({ page, status }) => status !== NOT_IMPLEMENTED && !(before.hasSwitched && before.hopeless.has(page)),
    )
    .map(({ status }) => status)
    .filter((status) => !before.hasSwitched || !excused.ofWarning.includes(status));
  const statuses = [...before.statuses, ...told].slice(-ERROR_RATE.visits);
  const errors = statuses.filter((status) => status >= 500).length;
  if (!before.hasSwitched) {
    // Later readings may hold the first answers of the new release.
    const isGood =
      before.statuses.length === 0 && statuses.length >= USUAL_VISITS_MIN && errors <= ERROR_RATE.ends;
    const rate = isGood ? 'good' : before.rate;
    const owed = new Set([...before.owed, ...worked].slice(-PAGES_MAX));
    // For the same reason, only the first reading can show that a page failed before.
    const failed = before.marks.size === 0 ? visits.filter(({ status }) => status >= 500) : [];
    const hopeless = new Set([...before.hopeless, ...failed.map(({ page }) => page)]).difference(owed);
    return { ...before, marks, hasSwitched, statuses, rate, owed, hopeless };
  }
  const isBad = errors >= ERROR_RATE.begins || (before.rate === 'bad' && errors > ERROR_RATE.ends);
  const owed = before.owed.difference(new Set(worked));
  const failures = new Map([...before.failures].filter(([page]) => owed.has(page)));
  for (const visit of visits)
    if (owed.has(visit.page) && isBroken(visit) && !excused.ofWarning.includes(visit.status))
      failures.set(visit.page, { ...visit, count: (failures.get(visit.page)?.count ?? 0) + 1 });
  // Scanners get 404 from any release.
  const telling = visits.filter(
    ({ status }) => (status < 400 || status >= 500) && !excused.ofFailure.includes(status),
  );
  return {
    ...before,
    marks,
    owed,
    failures,
    statuses,
    rate: before.rate === 'unknown' ? 'unknown' : isBad ? 'bad' : 'good',
    recent: [...before.recent, ...telling].slice(-RECENT_MAX),
    successes: before.successes + worked.length,
  };
}

/** Each build renames its assets, so a missing file says nothing. */
function isBroken({ status, path }: Visit): boolean {
  return status >= 500 || ([403, 404].includes(status) && !/\.(?!html?$|php$)\w+$/.test(path));
}

/** The commonest failure among the pages that have not worked in this release, once there are enough to tell. */
export function brokenPages({ failures }: Visits): { readonly path: string; readonly status: number } | null {
  const all = [...failures.values()].sort((a, b) => b.count - a.count);
  // A client may keep asking for one record that was deleted.
  const countOf = ({ status, path, count }: (typeof all)[number]): number =>
    status < 500 && /\d/.test(path) ? 1 : count;
  return all.reduce((sum, each) => sum + countOf(each), 0) >= ERRORS_MIN ? (all[0] ?? null) : null;
}

/** What the last visitor of `/` got between these wall times. */
export function lastFrontStatus(
  lines: readonly RouterLine[],
  fromMs: number,
  untilMs: number,
): number | null {
  const visits = lines
    .filter(({ timeUs }) => timeUs >= fromMs * 1_000 && timeUs < untilMs * 1_000)
    .flatMap(parseVisit);
  return visits.findLast((visit) => isFront(visit) && visit.page.startsWith('GET '))?.status ?? null;
}

function isFront({ page }: Visit): boolean {
  return page.endsWith(' /');
}

/** The error that half of the recent visits got, on the front page or on several pages that worked before. */
export function brokenStatus({ owed, recent }: Visits): number | null {
  const broken = recent.filter(({ page, status }) => status >= 500 && owed.has(page));
  const paths = new Set(broken.map(({ path }) => path));
  const isWide = paths.size > 1 || broken.some(isFront);
  return isWide && broken.length >= ERRORS_MIN ? (broken.at(-1)?.status ?? null) : null;
}

export function haveRecovered({ recent }: Visits): boolean {
  const errors = recent.filter(({ status }) => status >= 500);
  return recent.length >= ERRORS_MIN && errors.length <= recent.length / RECENT_MAX;
}

/** @param isEarly a release may break after its first good answers, or on a page that is seldom visited */
export function canBreak(
  { hasSwitched, owed, successes, failures, rate }: Visits,
  isEarly: boolean,
): boolean {
  if (!hasSwitched || rate === 'bad' || failures.size > 0) return true;
  return isEarly ? rate === 'good' || owed.size > 0 : owed.size > 0 && successes < PROOF_VISITS;
}

/**
 * The requests that a web dyno has answered, left hanging (H12) or broken off. Unlike in the metrics, a page keeps its
 * ids and its query: that /orders/7 worked does not promise that /orders/8 exists.
 */
function parseVisit({ text }: RouterLine): Visit | [] {
  const request = parseRouterLogLine(text);
  if (request?.dyno?.startsWith('web.') !== true) return [];
  const { code, method, host, path, status } = request;
  if (code !== null && code !== 'H12' && !isBrokenResponse(request)) return [];
  return { page: `${method} ${host} ${path}`, path: path.replace(/\?.*/, ''), status };
}
