/*
 * The record of a swap lies next to its staged folder, where neither a dyno nor a backup chooses names.
 */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { z } from 'zod';
import { syncFolder } from '../../../outside/replace.ts';

const SUFFIX = '.swap';

export type Trees = { readonly staged: string; readonly live: string; readonly trash: string };

export type Swap = Trees & {
  readonly paths: readonly string[];
  /** Those of `paths` that `staged` had at first. The others are only removed. */
  readonly incoming: readonly string[];
};

const recordShape = z.object({
  live: z.string(),
  trash: z.string(),
  paths: z.array(z.string()),
  incoming: z.array(z.string()),
});

export async function recordSwap({ staged, live, trash, paths, incoming }: Swap): Promise<void> {
  const dir = dirname(staged);
  const record = { live: relative(dir, live), trash: relative(dir, trash), paths, incoming };
  await writeFile(staged + SUFFIX, JSON.stringify(record), { mode: 0o600, flush: true });
  await syncFolder(dir);
}

/** Rejects if the record is incomplete, in which case nothing has moved. */
export async function readSwap(staged: string): Promise<Swap> {
  const dir = dirname(staged);
  const record = recordShape.parse(JSON.parse(await readFile(staged + SUFFIX, 'utf8')));
  return { ...record, staged, live: join(dir, record.live), trash: join(dir, record.trash) };
}

/** Must end before dynos start: a repeat would take away the journal that a database has written since. */
export async function dropSwap(staged: string): Promise<void> {
  await rm(staged + SUFFIX, { force: true });
  await syncFolder(dirname(staged));
}

/** The staged folders in `dir` that have a record. */
export async function swapRecordsIn(dir: string): Promise<readonly string[]> {
  const names = (await readdir(dir)).filter((name) => name.endsWith(SUFFIX));
  return names.map((name) => join(dir, name.slice(0, -SUFFIX.length)));
}
