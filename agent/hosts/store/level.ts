import { existsSync } from 'node:fs';
import { copyFile, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Level } from 'level';
import type { Logger } from 'pino';
import { moveDurably, replaceFile, syncTree } from '../../../outside/replace.ts';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import { checkLevel } from '../lib/level/check-level.ts';
import { recordKey } from './codec.ts';
import { inLost, noteLoss } from './damage-notes.ts';

export type Database = Level<string, Uint8Array>;

// On Node, `Level` is classic-level's class. The `level` types omit methods that browsers lack.
const NodeLevel = Level as unknown as { repair(dir: string): Promise<void> };
type Compacting = { compactRange(start: string, end: string): Promise<void> };

/** Small, because the fold holds the working set. The store is read only at startup and to sync peers. */
const CACHE_BYTES = 2 * 1024 * 1024;

/**
 * Opens or creates a LevelDB directory, and repairs it if damaged. A repair salvages every intact block, keeps the damaged
 * files in `lost/`, and notes whether anything is lost (damage-notes.ts).
 * @param corruption what LevelDB has reported, if it has
 * @throws PlatformError `conflict` if another process has it open, `disk_full`, or `internal` if the repair fails
 */
export async function openLevel(dir: string, log: Logger, corruption?: string): Promise<Database> {
  try {
    await mustBeClosed(dir);
    const reason = await mendFiles(dir, log, corruption);
    if (reason !== undefined) await repairLevel(dir, reason, log);
    return await open(dir);
  } catch (error) {
    if (!isCorruption(error) || corruption !== undefined) throw describe(error, dir);
    return openLevel(dir, log, messageOf(rootOf(error)));
  }
}

/** Skips the check of the files, which a full disk would repeat at every write. */
export function reopenLevel(dir: string, log: Logger): Promise<Database> {
  return open(dir, false).catch((error: unknown) => {
    if (codeOf(error) === 'LEVEL_IO_ERROR') throw describe(error, dir);
    return openLevel(dir, log);
  });
}

/** With these options, LevelDB takes its lock and then always gives up. */
async function mustBeClosed(dir: string): Promise<void> {
  if (!existsSync(dir)) return;
  await new Level(dir, { createIfMissing: false, errorIfExists: true }).open().catch((error: unknown) => {
    if (codeOf(error) === 'LEVEL_LOCKED') throw error;
  });
}

/** Returns why LevelDB's own repair must follow, if it must. */
async function mendFiles(dir: string, log: Logger, corruption?: string): Promise<string | undefined> {
  const damaged = await checkLevel(dir, corruption !== undefined);
  let reason = damaged.length === 0 ? corruption : undefined;
  if (reason !== undefined) await noteLoss(dir, reason);
  for (const { name, mended, hasLoss } of damaged) {
    log.error({ dir, file: name, hasLoss }, 'a file of the store is damaged');
    const [path, kept, why] = [
      join(dir, name),
      await inLost(dir, `${name}.found`),
      `"${name}" is damaged or missing`,
    ];
    if (hasLoss) await noteLoss(dir, why);
    if (hasLoss || mended === null) reason = why;
    if (mended !== null) {
      await copyFile(path, kept)
        .then(() => syncTree(dirname(kept)))
        .catch((err: unknown) => log.warn({ err }, 'failed to keep the damaged file'));
      await replaceFile(path, mended);
    } else if (existsSync(path)) await moveDurably(path, kept);
  }
  return reason;
}

async function repairLevel(dir: string, reason: string, log: Logger): Promise<void> {
  log.error({ dir, reason }, 'store is damaged, repairing it');
  try {
    await NodeLevel.repair(dir);
    await using database = await open(dir);
    // The snapshot would hide which ops are lost.
    await database.del(recordKey('snapshot'), { sync: true });
    // A repair orders the tables by number instead of age. Until they are merged, reads can return older values.
    await (database as unknown as Compacting).compactRange('', '~');
  } catch (cause) {
    if (codeOf(cause) === 'LEVEL_IO_ERROR') throw cause;
    throw new PlatformError('internal', `Cannot repair the store "${dir}": ${messageOf(rootOf(cause))}`, {
      hint: 'Move the directory aside. The agent will then restore the ledger from other hosts',
      cause,
    });
  }
  log.warn({ dir }, 'store repaired');
}

/** Converts a LevelDB error for operators. Keeps LevelDB's message, since only that identifies the exact cause. */
export function describe(error: unknown, dir: string): PlatformError {
  if (error instanceof PlatformError) return error;
  const code = codeOf(error);
  const message = messageOf(rootOf(error));
  if (code === 'LEVEL_LOCKED') {
    return new PlatformError('conflict', `Cannot open the store "${dir}": another agent is using it`, {
      hint: 'Stop that agent, or use a different data directory',
      cause: error,
    });
  }
  if (code === 'LEVEL_IO_ERROR') {
    return new PlatformError('disk_full', `Cannot write the store "${dir}": ${message}`, {
      hint: 'Free some space on that disk, or check its health. While the agent is stopped, you can delete "build-cache" and "slugs" in its data directory',
      cause: error,
    });
  }
  return new PlatformError('internal', `The store "${dir}" failed: ${message}`, { cause: error });
}

export function isCorruption(error: unknown): boolean {
  return codeOf(error) === 'LEVEL_CORRUPTION';
}

async function open(dir: string, createIfMissing: boolean = true): Promise<Database> {
  const database: Database = new Level(dir, {
    createIfMissing,
    keyEncoding: 'utf8',
    valueEncoding: 'view',
    cacheSize: CACHE_BYTES,
    // LevelDB's minimum. It maps open tables into memory, so reading all ops would make the whole store resident.
    maxOpenFiles: 74,
  });
  await database.open();
  if (await hasDroppedWrites(dir)) {
    await database.del(recordKey('snapshot'), { sync: true }).catch(async (error: unknown) => {
      await database.close();
      throw error;
    });
  }
  return database;
}

/** LevelDB skips damaged writes when it opens, keeps the later ones, and says so only in this file. */
async function hasDroppedWrites(dir: string): Promise<boolean> {
  return /dropping \d+ bytes/.test(await readFile(join(dir, 'LOG'), 'utf8').catch(() => ''));
}

/** abstract-level wraps the error of a failed open. */
function rootOf(error: unknown): unknown {
  return error instanceof Error && error.cause instanceof Error ? rootOf(error.cause) : error;
}

function codeOf(error: unknown): string | undefined {
  const root = rootOf(error);
  return root instanceof Error && 'code' in root && typeof root.code === 'string' ? root.code : undefined;
}
