import { useState } from 'preact/hooks';
import { PAGES_MAX, read, type ApiError, type Page } from './api.ts';
import { useRepeat } from './repeat.ts';
import { Store, useStore } from './store.ts';
import type { ItemAt, Known, ResultAt } from '../../src/api/client.ts';

export type Resource<T> = {
  /** The last response. It stays while the peer does not respond. */
  readonly data: T | null;
  readonly error: ApiError | null;
  readonly hasMore: boolean;
};
export type History<T> = Resource<readonly T[]> & { readonly showMore: () => void };

type Options = {
  /** Null for a resource that never changes. */
  readonly everyMs?: number | null;
  /** The pauses that come before `everyMs`, at the start and after each change. */
  readonly firstPausesMs?: readonly number[];
  readonly range?: string;
  readonly pages?: number;
  /** A change of this text triggers a read. */
  readonly version?: string;
};

const EMPTY: Resource<never> = { data: null, error: null, hasMore: false };
const HISTORY_PAGE = 20;
const refreshes = new Store(0);

/** Reads everything on the page again. */
export function refresh(): void {
  refreshes.set(refreshes.get() + 1);
}

/** Keeps an API resource up to date. Reads nothing while `path` is null. */
export function useResource<Path extends string>(
  path: Known<'GET', Path> | null,
  options: Options = {},
): Resource<ResultAt<'GET', Path>> {
  return usePolled(path, options);
}

/** Joins several lists, such as one for each service of a project. */
export function useLists<Path extends string>(
  paths: readonly Known<'GET', Path>[],
  options: Options = {},
): Resource<readonly ItemAt<Path>[]> {
  return usePolled(paths.join(), options, readAll<ItemAt<Path>>(paths));
}

/** Like `useLists`, for resources that are not lists. */
export function useResources<Path extends string>(
  paths: readonly Known<'GET', Path>[],
  options: Options = {},
): Resource<readonly ResultAt<'GET', Path>[]> {
  return usePolled(paths.join(), options, readAll<ResultAt<'GET', Path>>(paths));
}

function readAll<T>(
  paths: readonly string[],
): (...args: Parameters<typeof read>) => Promise<Page<readonly T[]>> {
  return async (_, ...rest) => {
    const pages = await Promise.all(paths.map((path) => read<T | T[]>(path, ...rest)));
    return { body: pages.flatMap(({ body }) => body), nextRange: null };
  };
}

function usePolled<T>(
  path: string | null,
  options: Options,
  load: (...args: Parameters<typeof read>) => Promise<Page<T>> = read,
): Resource<T> {
  const { everyMs = 5_000, range, pages = PAGES_MAX, version } = options;
  const [state, setState] = useState<Resource<T> & { readonly path: string | null }>({ ...EMPTY, path });
  const key = JSON.stringify([path, pages, version, useStore(refreshes)]);
  const pausesMs = [...(options.firstPausesMs ?? [])];
  useRepeat(path === null ? null : key, {
    async run(signal) {
      const { body, nextRange } = await load(path ?? '', { range, signal }, pages);
      setState({ path, data: body, error: null, hasMore: nextRange !== null });
      return pausesMs.shift() ?? everyMs;
    },
    onError: (error) =>
      setState((last) => ({ ...(last.path === path && error.status !== 403 ? last : EMPTY), path, error })),
  });
  return state.path === path ? state : EMPTY;
}

/** The newest items of a list that is sorted by `field`. */
export function useHistory<Path extends string>(
  path: Known<'GET', Path>,
  field: string,
): History<ItemAt<Path>> {
  const [pages, setPages] = useState(1);
  const range = `${field} ..; max=${HISTORY_PAGE}, order=desc`;
  const list = usePolled<readonly ItemAt<Path>[]>(path, { range, pages, everyMs: 2_000 * pages });
  return { ...list, showMore: () => setPages(pages + 1) };
}
