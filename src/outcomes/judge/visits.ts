/* Compares what visitors get from a release with what the same pages gave before it. */
import type { PeerId } from '../../ids.ts';
import type { LogLine } from '../../monitoring/logs/line.ts';

/** How many of the router's newest lines each reading takes. */
export const VISITS_PER_READ = 200;
const PAGES_MAX = 1_000;
const RECENT_MAX = 10;
const ERRORS_MIN = 5;
/** After so many good answers, errors are a fault of the app and not of its release. */
const PROOF = 100;
/** A dyno has answered, hung (H12) or closed the connection (H13). A visitor cannot put a quote into a field. */
const ANSWERED =
  /^at=(?:info|error code=H1[23](?: \w+="[^"]*")+) method=(\S+) path="([^"]*)" host=(\S*) .*" dyno=web\.\S+ \S+ \S+ status=(\d+)/;

export type RouterLine = Pick<LogLine, 'peer' | 'timeUs' | 'text'>;
type Visit = { readonly page: string; readonly isFront: boolean; readonly status: number };

export type Visits = {
  /** The time of each host's last line that was read, by its own clock. */
  readonly marks: ReadonlyMap<PeerId, number>;
  /** Whether all later lines are about this release. */
  readonly hasSwitched: boolean;
  /** The pages that worked before, and have not worked in this release yet. */
  readonly owed: ReadonlySet<string>;
  readonly recent: readonly Visit[];
  readonly successes: number;
};

export const NO_VISITS: Visits = {
  marks: new Map(),
  hasSwitched: false,
  owed: new Set(),
  recent: [],
  successes: 0,
};

/** @param excused statuses that say nothing yet */
export function withVisits(
  before: Visits,
  lines: readonly RouterLine[],
  hasSwitched: boolean,
  excused: readonly number[],
): Visits {
  const unread = lines.filter(({ peer, timeUs }) => timeUs > (before.marks.get(peer) ?? 0));
  const marks = new Map([...before.marks, ...unread.map(({ peer, timeUs }) => [peer, timeUs] as const)]);
  const visits = unread.flatMap(parseVisit).filter(({ status }) => !excused.includes(status));
  const worked = visits.filter(({ status }) => status < 400).map(({ page }) => page);
  if (!before.hasSwitched)
    return { ...before, marks, hasSwitched, owed: new Set([...before.owed, ...worked].slice(-PAGES_MAX)) };
  return {
    ...before,
    marks,
    owed: before.owed.difference(new Set(worked)),
    // Scanners get 404 from any release.
    recent: [...before.recent, ...visits.filter(({ status }) => status < 400 || status >= 500)].slice(
      -RECENT_MAX,
    ),
    successes: before.successes + worked.length,
  };
}

/** The error that half of the recent visits got, on the front page or on several pages that worked before. */
export function brokenStatus({ owed, recent }: Visits): number | null {
  const broken = recent.filter(({ page, status }) => status >= 500 && owed.has(page));
  const paths = new Set(broken.map(({ page }) => page.replace(/^\S+ \S* |\?.*/g, '')));
  const isWide = paths.size > 1 || broken.some(({ isFront }) => isFront);
  return isWide && broken.length >= ERRORS_MIN ? (broken.at(-1)?.status ?? null) : null;
}

export function haveRecovered({ recent }: Visits): boolean {
  const errors = recent.filter(({ status }) => status >= 500);
  return recent.length >= ERRORS_MIN && errors.length <= recent.length / RECENT_MAX;
}

export function canBreak({ hasSwitched, owed, successes }: Visits): boolean {
  return !hasSwitched || (owed.size > 0 && successes < PROOF);
}

function parseVisit({ text }: RouterLine): Visit | [] {
  const [, method, path, host, status] = ANSWERED.exec(text) ?? [];
  return status === undefined
    ? []
    : { page: `${method} ${host} ${path}`, isFront: path === '/', status: Number(status) };
}
