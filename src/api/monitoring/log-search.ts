import type { PeerRef } from '../peer-names.ts';

export type LogLineResource = {
  /** In UTC, with microseconds. Such times sort as text. */
  readonly time: string;
  readonly source: 'app' | 'heroku';
  readonly dyno: string;
  readonly text: string;
  /** The name of the host that logged it. */
  readonly host: string;
  /** Present if the line is only near a hit. */
  readonly is_context?: true;
};

export type LogSearchResource = {
  /** Oldest first. A page may be short or empty although more follow. */
  readonly lines: readonly LogLineResource[];
  /** The `cursor` of the next page. Null at the end. */
  readonly next: string | null;
  /** The range as the agent understood it. Send these times with the cursor. */
  readonly since: string | null;
  readonly until: string | null;
  readonly searched_at: string;
  /** The hosts that answered, how far back each has lines, and why it has no earlier ones. */
  readonly seen: readonly {
    readonly host: PeerRef;
    readonly since: string | null;
    readonly cut_by: 'age' | 'space' | null;
  }[];
  /** The hosts that may have lines of the range, and were not searched. */
  readonly missing: readonly { readonly host: PeerRef; readonly reason: 'silent' | 'away' | 'removed' }[];
  /** For people: what was searched, and how far back the log reaches. */
  readonly notes: readonly string[];
  /** For people: what this page may lack. */
  readonly warnings: readonly string[];
};

export type LogSearchParams = {
  readonly [Name in 'since' | 'until' | 'time_zone' | 'grep' | 'source' | 'dyno' | 'site' | 'cursor']?:
    | string
    | undefined;
} & { readonly context?: number; readonly from: 'oldest' | 'newest' };

const PAGE_HITS = 5_000;

/** Reads pages until they have held `hitsMax` hits, or the search ends. */
export async function* logPages(
  get: (query: `?${string}`) => Promise<LogSearchResource>,
  first: LogSearchParams,
  hitsMax: number,
): AsyncGenerator<LogSearchResource> {
  for (let params: LogSearchParams | null = first, left = hitsMax; params !== null && left > 0;) {
    const query = new URLSearchParams({ limit: String(Math.min(left, PAGE_HITS)) });
    for (const [name, value] of Object.entries(params)) if (value) query.set(name, String(value));
    const page = await get(`?${query.toString()}`);
    yield page;
    left -= page.lines.filter(({ is_context }) => is_context !== true).length;
    params = paramsAfter(params, page);
  }
}

/** Fixes the range, which a time such as `1h` would move. Null after the last page. */
export function paramsAfter(
  params: LogSearchParams,
  { next, since, until }: LogSearchResource,
): LogSearchParams | null {
  return next === null
    ? null
    : { ...params, cursor: next, since: since ?? undefined, until: until ?? undefined };
}
