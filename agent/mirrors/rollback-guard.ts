/*
 * A writer that was restored from a disk image must not overwrite its mirror, which has the only newer files.
 *
 * The writer keeps a count on the volumes' disk, and raises it after changes. It tells the holder the count before each
 * round, but only once the count is durable. A lower count than the holder has seen therefore proves a rollback.
 */
import { mkdir, open, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Logger } from 'pino';
import type { PeerId, VolumeId } from '../../src/ids.ts';
import type { MirrorEngine, MirrorFeed, MirrorPart } from '../../src/interfaces/mirrors.ts';
import { Semaphore } from '../lib/waiting/semaphore.ts';

/** Spares SD cards. A rollback by less than this may go unnoticed. */
const RAISE_EVERY_MS = 60_000;

export type FeedCount = { readonly volume: VolumeId; readonly source: string; readonly count: number };

type Parts = {
  readonly dir: string;
  readonly engine: Pick<MirrorEngine, 'feed' | 'held'>;
  /** Rejects unless the holder's `findRollback` finds none. */
  readonly tell: (to: PeerId, counts: readonly FeedCount[], signal: AbortSignal) => Promise<void>;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

export class RollbackGuard implements Pick<MirrorEngine, 'feed'> {
  readonly #parts: Parts;
  readonly #counts = new Map<string, number>();
  readonly #turn = new Semaphore(1);

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  feed(to: PeerId, parts: readonly (MirrorPart & { readonly folder: string })[]): MirrorFeed {
    const feed = this.#parts.engine.feed(to, parts);
    let [hasChanged, raisedAt] = [false, -Infinity];
    return {
      round: async (options) => {
        const isDue =
          hasChanged && options.isStopped !== true && performance.now() - raisedAt >= RAISE_EVERY_MS;
        if (isDue) [hasChanged, raisedAt] = [false, performance.now()];
        const tell = async (step: number): Promise<void> => {
          const counts = parts.map(async ({ volume, source }) => {
            const count = await this.#update(`${volume}.to.${to}`, (known) => known + step);
            return { volume, source, count };
          });
          await this.#parts.tell(to, await Promise.all(counts), options.signal);
        };
        // Only an accepted count may rise. Otherwise a restored writer could catch up.
        await tell(0);
        if (isDue) await tell(1);
        const result = await feed.round(options);
        hasChanged ||= result.sentBytes > 0;
        return result;
      },
      [Symbol.asyncDispose]: () => feed[Symbol.asyncDispose](),
    };
  }

  /** On the holder: notes the counts, and returns a volume whose mirror is newer than the writer's files. */
  async findRollback(from: PeerId, counts: readonly FeedCount[]): Promise<VolumeId | null> {
    for (const { volume, source, count } of counts) {
      const held = this.#parts.engine.held().find((each) => each.volume === volume);
      const isAtRisk = held?.instant?.source === source;
      const seen = await this.#update(`${volume}.from.${from}`, (known) =>
        isAtRisk ? Math.max(known, count) : count,
      );
      if (isAtRisk && seen > count) return volume;
    }
    return null;
  }

  /** Returns the durable count. A full disk leaves it unchanged, because a move away from there must still work. */
  #update(name: string, change: (count: number) => number): Promise<number> {
    const { dir, closing, log } = this.#parts;
    return this.#turn.run(closing, async () => {
      const known = this.#counts.get(name) ?? (await readCount(join(dir, name)));
      let count = change(known);
      try {
        if (count !== known) await writeCount(join(dir, name), count);
      } catch (err) {
        log.debug({ name, err }, 'failed to store the count of a feed');
        count = known;
      }
      this.#counts.set(name, count);
      return count;
    });
  }
}

async function readCount(path: string): Promise<number> {
  try {
    return Number.parseInt(await readFile(path, 'utf8'), 10) || 0;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}

async function writeCount(path: string, count: number): Promise<void> {
  const dir = dirname(path);
  await mkdir(dir, { recursive: true, mode: 0o700 });
  await writeFile(`${path}.new`, String(count), { flush: true });
  await rename(`${path}.new`, path);
  for (const each of [dir, dirname(dir)]) {
    await using handle = await open(each, 'r');
    await handle.sync();
  }
}
