/*
 * A deleted file waits in `.deleted/HOUR/` under its former path. HOUR counts the full hours for which the agent has run,
 * and no date enters it. So a wrong clock, a restart or a lost counter can only lengthen the wait.
 */
import { join } from 'node:path';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { filesBelow, moveFile, namesIn, replaceInSteps, sizeOf } from '../folder-helper/folder-tree.ts';
import type { FileCalls } from '../folder-helper/file-calls.ts';

export const DELETED = '.deleted';
export const DELAY_HOURS = 7 * 24;
const HOUR = /^\d{1,9}$/;
/** Each kind refers only to those before it, so an interrupted return leaves no backup that lacks its data. */
const RETURN_ORDER = [/\/(keys\/|data\/|config$)/, /\/index\//, /\/snapshots\//, /^[^/]+$/];

/** Paths are relative to the office's folder. Call one method at a time. */
export class DelayedDeletions {
  readonly #root: string;
  readonly #folder: string;
  readonly #calls: FileCalls;

  constructor(calls: FileCalls, root: string) {
    this.#calls = calls;
    this.#root = root;
    this.#folder = join(root, DELETED);
  }

  async add(path: string): Promise<void> {
    await moveFile(this.#calls, join(this.#root, path), join(this.#folder, String(await this.#now()), path));
  }

  /** Where a deleted file waits, or null. */
  async find(path: string): Promise<string | null> {
    for (const hour of await this.#hours()) {
      const kept = join(this.#folder, String(hour), path);
      if ((await sizeOf(this.#calls, kept)) !== null) return kept;
    }
    return null;
  }

  /** Resolves with the number of files that are back in place. */
  async undo(): Promise<number> {
    const files: { readonly path: string; readonly kept: string }[] = [];
    for (const hour of await this.#hours()) {
      const folder = join(this.#folder, String(hour));
      for (const path of await filesBelow(this.#calls, folder))
        files.push({ path, kept: join(folder, path) });
    }
    const ordered = RETURN_ORDER.flatMap((kind) => files.filter(({ path }) => kind.test(path)));
    for (const { path, kept } of ordered) await moveFile(this.#calls, kept, join(this.#root, path));
    return ordered.length;
  }

  /** Resolves with whether any files have expired. Writes nothing while none wait, so that the disk can sleep. */
  async passHour(): Promise<boolean> {
    const doomed = join(this.#folder, 'expired');
    await this.#calls.rm(doomed, { recursive: true, force: true });
    const hours = await this.#hours();
    if (hours.length === 0) return false;
    const now = (await this.#now()) + 1;
    await replaceInSteps(this.#calls, join(this.#folder, 'hour'), [Buffer.from(String(now))]);
    const expired = hours.filter((hour) => now - hour > DELAY_HOURS);
    for (const hour of expired) {
      // An hour's files go together, or `undo` could bring back an index without its data.
      await this.#calls.moveDurably(join(this.#folder, String(hour)), doomed);
      await this.#calls.rm(doomed, { recursive: true });
    }
    return expired.length > 0;
  }

  async #hours(): Promise<readonly number[]> {
    const names = await namesIn(this.#calls, this.#folder);
    return names
      .filter((name) => HOUR.test(name))
      .map(Number)
      .sort((a, b) => a - b);
  }

  async #now(): Promise<number> {
    const text = await unlessMissing(this.#calls.readText(join(this.#folder, 'hour')));
    return Math.max(HOUR.test(text ?? '') ? Number(text) : 0, ...(await this.#hours()));
  }
}
