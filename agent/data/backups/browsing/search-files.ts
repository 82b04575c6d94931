/* Searches many sources within one time limit. Each of them is either read to its end, or named in the result. */
import type {
  FileSearchResource,
  FileSourceResource,
  UnsearchedResource,
} from '../../../../src/api/files/file-types.ts';
import {
  fileVersions,
  type Findings,
  newestFirst,
  VERSIONS_MAX,
  volumeKey,
} from '../../../../src/api/files/file-versions.ts';
import type { RawEntry } from '../../../../src/api/files/folder-page.ts';
import { messageOf } from '../../../../src/errors.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { type FindReply, LOOK_UP_MS, LOOK_UP_PATHS_MAX } from './file-service.ts';

export type Searchable = {
  readonly source: FileSourceResource;
  readonly find: (withinMs: number) => Promise<FindReply>;
  readonly lookUp: (paths: readonly string[]) => Promise<readonly RawEntry[]>;
};
type Searched = Searchable & FindReply;

/** As many as a host reads at a time. */
const LANE_WIDTH = 2;
const GAPS = { timeout: 'The time ran out', too_many: 'Too many names match. Use a longer name' } as const;

export async function searchFiles(
  sources: readonly Searchable[],
  withinMs: number,
  signal: AbortSignal,
): Promise<FileSearchResource> {
  const endsAt = performance.now() + withinMs;
  // A slow bucket or disk must not use up the time of the others.
  const lanes = Map.groupBy(
    sources.toSorted(newestFirst),
    ({ source }) => `${source.kind} ${source.location}`,
  );
  const searched = await Promise.all(
    [...lanes.values()].flatMap((lane) => {
      const turns = new Semaphore(LANE_WIDTH);
      return lane.map((each) =>
        turns.run(new AbortController().signal, () => searchOne(each, signal.aborted ? 0 : endsAt)),
      );
    }),
  );
  const files = fileVersions(await Promise.all(searched.map((each) => findingsOf(each, searched))));
  const unsearched = searched.flatMap(gapOf);
  return {
    files: files.slice(0, VERSIONS_MAX),
    total: files.length,
    searched: searched.length - unsearched.length,
    unsearched,
  };
}

async function searchOne(one: Searchable, endsAt: number): Promise<Searched> {
  const leftMs = Math.floor(endsAt - performance.now());
  if (leftMs <= 0) return { ...one, entries: [], gap: { cause: 'timeout' } };
  try {
    return { ...one, ...(await one.find(leftMs)) };
  } catch (error) {
    return { ...one, entries: [], gap: { cause: 'failed', message: messageOf(error) } };
  }
}

/** A volume that is too large to search can still say whether it has the files that its copies have. */
async function findingsOf(
  { source, entries, gap, lookUp }: Searched,
  all: readonly Searched[],
): Promise<Findings> {
  if (gap === null) return { source, entries, checked: 'all' };
  const findings = { source, entries: [...entries], checked: new Set<string>() };
  if (source.kind !== 'volume' || gap.cause === 'failed') return findings;
  const related = all.filter((each) => volumeKey(each.source) === volumeKey(source));
  const open = new Set(related.flatMap((each) => each.entries.map(({ name }) => name)));
  for (const { name } of entries) open.delete(name);
  const [paths, endsAt] = [[...open], performance.now() + LOOK_UP_MS];
  while (paths.length > 0 && performance.now() < endsAt) {
    const some = paths.splice(0, LOOK_UP_PATHS_MAX);
    // The result shows the state of the remaining paths as unknown.
    const found = await lookUp(some).catch(() => null);
    if (found === null) break;
    findings.entries.push(...found);
    for (const path of some) findings.checked.add(path);
  }
  return findings;
}

function gapOf({ source, gap }: Searched): readonly UnsearchedResource[] {
  if (gap === null) return [];
  return [{ source, cause: gap.cause, message: gap.cause === 'failed' ? gap.message : GAPS[gap.cause] }];
}
