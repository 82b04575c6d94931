/*
 * A writer that was restored from a disk image must not overwrite its mirror, which has the only newer files.
 *
 * The writer keeps a count on the volumes' disk, and raises it after changes. It tells the holder the count before each
 * round, but only once the count is durable. A lower count than the holder has seen therefore proves a rollback.
 * A writer that has lost its folder tells 0.
 */
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { PeerId, VolumeId } from '../../src/ids.ts';
import type { MirrorEngine, MirrorFeed, MirrorPart } from '../../src/interfaces/mirrors.ts';
import { hasCode } from '../lib/volume-files/system-calls.ts';
import { Semaphore } from '../lib/waiting/semaphore.ts';
import type { FedFolder, LostFolders } from './lost-folders.ts';
import { readSmall, writeSmall } from './small-files.ts';

/** Spares SD cards. A rollback by less than this may go unnoticed. */
const RAISE_EVERY_MS = 60_000;

export type FeedCount = { readonly volume: VolumeId; readonly source: string; readonly count: number };

type Parts = {
  readonly dir: string;
  readonly engine: Pick<MirrorEngine, 'feed' | 'held'>;
  readonly lostFolders: LostFolders;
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
    const folders = parts.map(({ volume, source }) => ({ volume, source, to }));
    let [hasChanged, raisedAt, hasAsked] = [false, -Infinity, false];
    return {
      round: async (options) => {
        if (!hasAsked) await this.#askEarlierHolders(folders, options.signal);
        hasAsked = true;
        const isDue =
          hasChanged && options.isStopped !== true && performance.now() - raisedAt >= RAISE_EVERY_MS;
        if (isDue) [hasChanged, raisedAt] = [false, performance.now()];
        // Only an accepted count may rise. Otherwise a restored writer could catch up.
        const counts = await this.#tell(to, folders, 0, options.signal);
        if (isDue || counts.includes(0)) await this.#tell(to, folders, 1, options.signal);
        const result = await feed.round(options);
        hasChanged ||= result.sentBytes > 0;
        // The round may have sent a folder's first files.
        await Promise.allSettled(folders.map((folder) => this.#parts.lostFolders.isLost(folder)));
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

  /** A lost folder could otherwise replace its mirror by way of a third host. A dead holder must not block a new one. */
  async #askEarlierHolders(folders: readonly FedFolder[], signal: AbortSignal): Promise<void> {
    for (const earlier of folders.flatMap((folder) => this.#parts.lostFolders.lostTowardsOthers(folder))) {
      await this.#tell(earlier.to, [earlier], 0, signal).catch((error: unknown) => {
        if (hasCode(error, ['conflict'])) throw error;
      });
    }
  }

  /** Raises the counts by `step`, and returns them once the holder has accepted them. */
  async #tell(
    to: PeerId,
    folders: readonly FedFolder[],
    step: number,
    signal: AbortSignal,
  ): Promise<readonly number[]> {
    const { lostFolders, tell } = this.#parts;
    const lost: FedFolder[] = [];
    const counts: FeedCount[] = [];
    for (const folder of folders) {
      const { volume, source } = folder;
      const isLost = await lostFolders.isLost(folder);
      if (isLost) lost.push(folder);
      const count = isLost ? 0 : await this.#update(`${volume}.to.${to}`, (known) => known + step);
      counts.push({ volume, source, count });
    }
    await tell(to, counts, signal);
    for (const folder of lost) await lostFolders.accept(folder);
    return counts.map(({ count }) => count);
  }

  /** Returns the durable count. A full disk leaves it unchanged, because a move away from there must still work. */
  #update(name: string, change: (count: number) => number): Promise<number> {
    const { dir, closing, log } = this.#parts;
    return this.#turn.run(closing, async () => {
      const known = this.#counts.get(name) ?? (Number.parseInt(await readSmall(join(dir, name)), 10) || 0);
      let count = change(known);
      try {
        if (count !== known) await writeSmall(join(dir, name), String(count));
      } catch (err) {
        log.debug({ name, err }, 'failed to store the count of a feed');
        count = known;
      }
      this.#counts.set(name, count);
      return count;
    });
  }
}
