/*
 * LevelDB writes a checksum for every block, but classic-level has no option to verify those of tables. A damaged block
 * then hides entries, brings back older values, or aborts the process. So Kith verifies the files before LevelDB reads them.
 */
import { existsSync } from 'node:fs';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isUnreadable } from '../../../lib/files/unreadable.ts';
import { mendLog, readManifest, type LiveFiles } from './log-file.ts';
import { mendTable } from './table-file.ts';

/** A long history must not slow every start. Older tables beyond this are read only after a crash. */
const QUICK_BYTES = 32 * 1024 ** 2;
/** Exists while a database with unchecked tables is open. */
const UNCHECKED = 'UNCHECKED';

export type DamagedFile = {
  readonly name: string;
  /** Content that is safe for LevelDB to read. Null if nothing is left. */
  readonly mended: Buffer | null;
  readonly hasLoss: boolean;
};

/** Lists the damaged files of a closed database, and changes none of them. */
export async function checkLevel(dir: string, isDoubted: boolean = false): Promise<readonly DamagedFile[]> {
  if (!existsSync(dir)) return [];
  const names = await readdir(dir);
  const damaged: DamagedFile[] = [];
  const live = await checkManifest(dir, names, damaged);
  const numbers = (ending: string): number[] =>
    names.filter((name) => name.endsWith(ending)).map((name) => Number.parseInt(name, 10));
  for (const number of numbers('.log').filter((each) => each >= (live?.firstLog ?? 0))) {
    const name = fileName(number, '.log');
    const found = await read(join(dir, name));
    const mended = Buffer.from(found ?? []);
    const hasLoss = found === null || mendLog(mended).hasHole;
    if (hasLoss || !mended.equals(found)) damaged.push({ name, mended, hasLoss });
  }
  let leftBytes = isDoubted || live === null || names.includes(UNCHECKED) ? Infinity : QUICK_BYTES;
  for (const number of [...(live?.tables ?? numbers('.ldb'))].sort((a, b) => b - a)) {
    const name = fileName(number, '.ldb');
    if (leftBytes <= 0 && damaged.length === 0 && names.includes(name)) continue;
    const found = (await read(join(dir, name))) ?? Buffer.alloc(0);
    const mended = Buffer.from(found);
    const state = mendTable(mended);
    if (state !== 'whole' || !mended.equals(found))
      damaged.push({ name, mended: state === 'unreadable' ? null : mended, hasLoss: state !== 'whole' });
    leftBytes -= found.length;
  }
  if (leftBytes <= 0) await writeFile(join(dir, UNCHECKED), '');
  return damaged;
}

/** Call after closing a database that showed no damage. */
export async function noteClosed(dir: string): Promise<void> {
  // A failure costs only a longer check.
  await rm(join(dir, UNCHECKED)).catch(() => undefined);
}

/** Null if the manifest is unusable. LevelDB's repair makes a new one from the other files. */
async function checkManifest(
  dir: string,
  names: readonly string[],
  damaged: DamagedFile[],
): Promise<LiveFiles | null> {
  const current = String(await read(join(dir, 'CURRENT')));
  const name = names.find((each) => current === `${each}\n`);
  const found = name === undefined ? null : await read(join(dir, name));
  if (name !== undefined && found !== null) {
    const mended = Buffer.from(found);
    const { records, hasHole } = mendLog(mended);
    const live = hasHole || records.length === 0 ? null : readManifest(records);
    // A manifest without its end names a log that is gone. LevelDB would then delete the newer tables.
    const isNew = live?.firstLog === 0 && !names.some((each) => each.endsWith('.ldb'));
    if (live !== null && (isNew || names.includes(fileName(live.firstLog, '.log')))) {
      if (!mended.equals(found)) damaged.push({ name, mended, hasLoss: false });
      return live;
    }
  }
  // Without CURRENT, it would start afresh and delete all tables.
  if (names.some((each) => /^CURRENT$|\.(?:ldb|log)$/.test(each)))
    damaged.push({ name: 'CURRENT', mended: null, hasLoss: false });
  return null;
}

function fileName(number: number, ending: string): string {
  return String(number).padStart(6, '0') + ending;
}

async function read(path: string): Promise<Buffer | null> {
  try {
    return await readFile(path);
  } catch (error) {
    if (isUnreadable(error)) return null;
    throw error;
  }
}
