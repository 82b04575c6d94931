import { useState } from 'preact/hooks';
import type { Query } from '../../src/api/client.ts';
import {
  logPages,
  paramsAfter,
  type LogLineResource,
  type LogSearchParams,
  type LogSearchResource,
} from '../../src/api/monitoring/log-search.ts';
import { localZone } from '../../src/dynos/schedule/local-zone.ts';
import { api, type ApiError } from '../lib/api.ts';
import { useRepeat } from '../lib/repeat.ts';

type State = Pick<LogSearchResource, 'lines' | 'notes' | 'warnings'> & {
  /** How to go on. Null at the end. */
  readonly next: LogSearchParams | null;
  readonly isBusy: boolean;
  readonly error: ApiError | null;
};
export type FoundLines = State & { readonly more: () => void };

const STEP_HITS = 200;
/** The agent waits for slow hosts. */
const PAGE_MS_MAX = 60_000;

/** Searches in one direction, a step at a time. */
export function useFoundLines(app: string, first: LogSearchParams | null): FoundLines {
  const [state, setState] = useState<State>({
    lines: [],
    notes: [],
    warnings: [],
    next: first,
    isBusy: first !== null,
    error: null,
  });
  useRepeat(state.isBusy ? app : null, {
    async run(signal) {
      const { next } = state;
      if (next === null) return null;
      for await (const page of pagesOf(app, next, signal)) setState((last) => withPage(last, next, page));
      setState((last) => ({ ...last, isBusy: false }));
      return null;
    },
    onError: (error) => setState((last) => ({ ...last, isBusy: false, error })),
  });
  return { ...state, more: () => setState({ ...state, isBusy: true, error: null }) };
}

/** The first hits of several searches, one search after the other. */
export function useFirstHits(app: string, searches: readonly LogSearchParams[]): readonly LogLineResource[] {
  const [found, setFound] = useState<readonly (readonly LogLineResource[])[]>([]);
  const search = searches[found.length];
  useRepeat(search === undefined ? null : String(found.length), {
    async run(signal) {
      const lines: LogLineResource[] = [];
      if (search !== undefined)
        for await (const page of pagesOf(app, search, signal)) lines.push(...page.lines);
      setFound([...found, lines]);
      return null;
    },
    // The main search reports errors.
    onError: () => setFound([...found, []]),
  });
  return found.flat();
}

function pagesOf(
  app: string,
  params: LogSearchParams,
  signal: AbortSignal,
): AsyncIterable<LogSearchResource> {
  const get = (query: Query): Promise<LogSearchResource> =>
    api.get(`/kith/apps/${app}/logs${query}`, { signal, timeoutMs: PAGE_MS_MAX });
  return logPages(get, { ...params, time_zone: localZone() }, STEP_HITS);
}

function withPage(state: State, params: LogSearchParams, page: LogSearchResource): State {
  return {
    ...state,
    lines: params.from === 'oldest' ? [...state.lines, ...page.lines] : [...page.lines, ...state.lines],
    notes: state.notes.length > 0 ? state.notes : page.notes,
    warnings: [...new Set([...state.warnings, ...page.warnings])],
    next: paramsAfter(params, page),
  };
}
