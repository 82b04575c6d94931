/*
 * A writer that was restored from a disk image must not overwrite its mirror, which has the only newer files.
 *
 * The writer keeps a count on the volumes' disk, and raises it after each round with changes. The holder stores it once
 * it is durable there. The writer also shows it before each round, so a lower count than the holder's proves a rollback.
 * A heartbeat needs no count: it changes no file, and uses a connection on which the holder has accepted the last one.
 * A writer that has lost its folder shows 0. The count is the position that voters confirm (src/data/roles/confirmed.ts).
 * Once the files have moved, their lineage carries the counts (src/data/live-copies/lineage.ts).
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dequal } from 'dequal';
import { overwriteDurably } from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { MirrorEngine, MirrorFeed, MirrorPart } from '../../../src/interfaces/mirrors.ts';
import type { Lineage } from '../../../src/data/live-copies/lineage.ts';
import { namesOf, unlessMissing } from '../../lib/files/disk.ts';
import { hasCode } from '../../lib/files/system-calls.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { Lineages, type LineagesParts } from './lineages.ts';
import type { FedFolder } from './lost-folders.ts';
import type { FeedCount } from './mirror-service.ts';
import { NEWER_COPY } from './feed-counts.ts';
import { writeSmall } from './small-files.ts';

type Shown = FedFolder & { readonly lineage: Lineage };

type Parts = LineagesParts & {
  readonly engine: Pick<MirrorEngine, 'feed' | 'held'>;
  /** See `areCountsFrozen`. */
  readonly isFrozen: (folder: FedFolder) => boolean;
  /** Rejects unless the holder's `findRollback` finds none. */
  readonly tell: (to: PeerId, counts: readonly FeedCount[], signal: AbortSignal) => Promise<void>;
  /** Moves a mirror to the kept folders. */
  readonly setAside: (volume: VolumeId) => Promise<void>;
};

export class RollbackGuard implements Pick<MirrorEngine, 'feed'> {
  readonly lineages: Lineages;
  readonly #parts: Parts;
  readonly #counts = new Map<string, number>();
  /** By the mirror's name. */
  readonly #confirmed = new Map<string, number>();
  /** Sources that are older than their mirror here, with the count that each has shown. */
  readonly #behind = new Map<string, number>();
  /** How often a count of each volume has risen, towards any holder. That changes its lineage. */
  readonly #raises = new Map<VolumeId, number>();
  /** The holder's counts that could not be read. Null until they are needed. */
  #damaged: Set<string> | null = null;
  readonly #turn = new Semaphore(1);

  constructor(parts: Parts) {
    this.#parts = parts;
    this.lineages = new Lineages(parts, (name) => this.#update(name, (known) => known));
  }

  feed(to: PeerId, parts: readonly (MirrorPart & { readonly folder: string })[]): MirrorFeed {
    const feed = this.#parts.engine.feed(to, parts);
    const folders = parts.map(({ volume, source }) => ({ volume, source, to }));
    let [hasChanged, isConfirmed, hasAsked] = [false, false, false];
    let told: readonly Lineage[] = [];
    /** The value of `#raisesOf` at which the holder knew everything. */
    let settledAt: number | null = null;
    const show = async (signal: AbortSignal): Promise<readonly Shown[]> => {
      if (!hasAsked) await this.#askEarlierHolders(folders, signal);
      hasAsked = true;
      const shown = await Array.fromAsync(folders, async (folder) => ({
        ...folder,
        lineage: await this.lineages.show(folder),
      }));
      // Only an accepted count may rise. Otherwise a restored writer could catch up.
      if ((await this.#tell(to, shown, 0, signal)).includes(0)) await this.#tell(to, shown, 1, signal);
      return shown;
    };
    return {
      round: async ({ unlessIdle, ...options }) => {
        const [raises, wasConfirmed] = [this.#raisesOf(folders), isConfirmed];
        const mayBeat = unlessIdle !== undefined && settledAt === raises;
        [isConfirmed, settledAt] = [false, null];
        let shown: readonly Shown[] = [];
        const prepare = async (): Promise<void> => {
          await unlessIdle?.();
          shown = await show(options.signal);
        };
        if (!mayBeat) await prepare();
        const result = await feed.round({
          ...options,
          ...(mayBeat && { unlessIdle: prepare }),
          onProgress(...bytes) {
            hasChanged = true;
            options.onProgress?.(...bytes);
          },
        });
        if (shown.length === 0) {
          [isConfirmed, settledAt] = [wasConfirmed, raises];
          return result;
        }
        const others = shown.map(({ lineage }) => lineage.filter((each) => each.to !== to));
        const hasNews = hasChanged || !wasConfirmed || !dequal(others, told);
        const isDue = hasNews && !folders.some(this.#parts.isFrozen);
        // The holder learns of these right here, so they need no further round.
        const ownRaises = isDue && hasChanged ? folders.length : 0;
        if (isDue || options.isStopped === true) {
          const counts = await this.#tell(to, shown, Number(hasChanged), options.signal, false);
          for (const [at, { copy }] of parts.entries()) this.#confirmed.set(copy, counts[at] ?? 0);
          [hasChanged, told] = [false, others];
        }
        isConfirmed = wasConfirmed || isDue;
        // The round may have sent a folder's first files.
        await Promise.allSettled(folders.map((folder) => this.#parts.lostFolders.isLost(folder)));
        if (isDue || !hasNews) settledAt = raises + ownRaises;
        return result;
      },
      [Symbol.asyncDispose]: () => feed[Symbol.asyncDispose](),
    };
  }

  /** On the holder: notes the counts, and returns a volume whose mirror is newer than the writer's files. */
  async findRollback(from: PeerId, counts: readonly FeedCount[]): Promise<VolumeId | null> {
    for (const { volume, source, count, lineage, isBeforeRound = false } of counts) {
      const held = this.#parts.engine.held().find((each) => each.volume === volume)?.instant?.source;
      const isUncounted = await this.isUncounted(volume);
      if (isUncounted && held === source && count === 0) return volume;
      if (isUncounted) await this.#keepUncounted(volume);
      const isAtRisk = held === source && !isUncounted;
      if (!isAtRisk) await this.#keepIfAhead(volume, lineage);
      const seen = await this.#update(`${volume}.from.${from}`, (known) =>
        isAtRisk ? Math.max(known, isBeforeRound ? 0 : count) : count,
      );
      if (isAtRisk && seen > count) {
        this.#behind.set(source, count);
        return volume;
      }
      this.#behind.delete(source);
      if (isBeforeRound) continue;
      await (lineage ? this.lineages.receive(volume, source, from, lineage) : this.lineages.forget(volume));
    }
    return null;
  }

  /** On the holder: a count is damaged, so the mirror may be newer than any writer's files. */
  async isUncounted(volume: VolumeId): Promise<boolean> {
    return (await this.#damagedCounts(volume)).length > 0;
  }

  isBehind(source: string): boolean {
    return this.#behind.has(source);
  }

  /** Lets a writer with older files copy again. One that has lost all its files waits for a user. */
  async keepNewer(volume: VolumeId, source: string): Promise<void> {
    if ((this.#behind.get(source) ?? 0) === 0) return;
    this.#behind.delete(source);
    await this.#parts.setAside(volume);
  }

  fedPosition(copy: string): number | null {
    return this.#confirmed.get(copy) ?? null;
  }

  /** 0 until the count has been read. */
  heldPosition(volume: VolumeId, from: PeerId): number {
    return this.#counts.get(`${volume}.from.${from}`) ?? 0;
  }

  readHeld(volume: VolumeId, from: PeerId): Promise<number> {
    return this.#update(`${volume}.from.${from}`, (known) => known);
  }

  /** On the writer: whether its folder has all that a former holder has counted. */
  async hasReached(folder: FedFolder, count: number): Promise<boolean> {
    if (await this.#parts.lostFolders.isLost(folder)) return false;
    return (await this.#update(`${folder.volume}.to.${folder.to}`, (known) => known)) >= count;
  }

  #raisesOf(folders: readonly FedFolder[]): number {
    return folders.reduce((sum, { volume }) => sum + (this.#raises.get(volume) ?? 0), 0);
  }

  async #damagedCounts(volume: VolumeId): Promise<readonly string[]> {
    this.#damaged ??= await findDamagedCounts(this.#parts.dir);
    return [...this.#damaged].filter((name) => name.startsWith(`${volume}.`));
  }

  async #keepUncounted(volume: VolumeId): Promise<void> {
    const { dir, log, setAside } = this.#parts;
    log.warn({ volume }, 'the count of a live copy is damaged, so its files become kept data');
    await setAside(volume);
    for (const name of await this.#damagedCounts(volume)) {
      await writeSmall(join(dir, name), '0');
      this.#damaged?.delete(name);
    }
  }

  /** Before a round from other files than those of the mirror's instant. */
  async #keepIfAhead(volume: VolumeId, lineage: Lineage | undefined): Promise<void> {
    const held = this.#parts.engine.held().find((each) => each.volume === volume);
    if (held !== undefined) {
      const isAhead = lineage !== undefined && (await this.lineages.isAhead(volume, lineage));
      if (!isAhead && !this.isBehind(held.instant?.source ?? '')) return;
      await this.#parts.setAside(volume);
    }
    await this.lineages.forget(volume);
  }

  /** A lost folder could otherwise replace its mirror by way of a third host. A dead holder must not block a new one. */
  async #askEarlierHolders(folders: readonly FedFolder[], signal: AbortSignal): Promise<void> {
    for (const earlier of folders.flatMap((folder) => this.#parts.lostFolders.lostTowardsOthers(folder))) {
      await this.#tell(earlier.to, [{ ...earlier, lineage: [] }], 0, signal).catch((error: unknown) => {
        if (hasCode(error, ['conflict'])) throw error;
      });
    }
  }

  /** Raises the counts by `step`, and returns them once the holder has accepted them. */
  async #tell(
    to: PeerId,
    folders: readonly Shown[],
    step: number,
    signal: AbortSignal,
    isBeforeRound: boolean = true,
  ): Promise<readonly number[]> {
    const { lostFolders, tell } = this.#parts;
    const lost: FedFolder[] = [];
    const counts: FeedCount[] = [];
    for (const folder of folders) {
      const { volume, source, lineage } = folder;
      const isLost = await lostFolders.isLost(folder);
      if (isLost) lost.push(folder);
      const count = isLost ? 0 : await this.#update(`${volume}.to.${to}`, (known) => known + step);
      this.#raises.set(volume, (this.#raises.get(volume) ?? 0) + step);
      counts.push({ volume, source, count, isBeforeRound, lineage });
    }
    await tell(to, counts, signal).catch((error: unknown) => this.#explain(error, to, folders));
    for (const folder of lost) {
      await this.lineages.forgetPast(folder.volume);
      await lostFolders.accept(folder);
    }
    return counts.map(({ count }) => count);
  }

  /** The usual advice assumes that the copy is newer. */
  async #explain(error: unknown, to: PeerId, folders: readonly FedFolder[]): Promise<never> {
    if (!(error instanceof PlatformError) || error.resource !== NEWER_COPY) throw error;
    for (const { volume } of folders) {
      if ((await readCount(this.#parts.dir, `${volume}.to.${to}`)) !== null) continue;
      throw new PlatformError(
        'conflict',
        'The record of what was copied is damaged, so Kith cannot tell which side is newer. If the app has its latest data, turn the copy off with `kith volumes:replicate NAME --off -a APP`, and then on again',
        { resource: NEWER_COPY, cause: error },
      );
    }
    throw error;
  }

  /**
   * Returns the durable count. A full disk leaves it unchanged, because a move away from there must still work.
   * A writer with a damaged count looks restored rather than empty, so that automatic failover gets a new mirror unattended.
   */
  #update(name: string, change: (count: number) => number): Promise<number> {
    const { dir, closing, log } = this.#parts;
    return this.#turn.run(closing, async () => {
      const known = this.#counts.get(name) ?? (await readCount(dir, name)) ?? (isOfHolder(name) ? 0 : 1);
      let count = change(known);
      try {
        const [path, text] = [join(dir, name), String(count)];
        // Overwriting one sector is atomic, and wears an SD card less than a new file.
        const fits = known > 0 && text.length === String(known).length;
        const replace = (): Promise<void> => writeSmall(path, text);
        if (count !== known) await (fits ? overwriteDurably(path, text).catch(replace) : replace());
      } catch (err) {
        log.debug({ name, err }, 'failed to store the count of a feed');
        count = known;
      }
      this.#counts.set(name, count);
      return count;
    });
  }
}

function isOfHolder(name: string): boolean {
  return /^[^.]+\.from\.[^.]+$/.test(name);
}

/** 0 if the file is missing, and null if it is damaged. */
async function readCount(dir: string, name: string): Promise<number | null> {
  const text = (await unlessMissing(readFile(join(dir, name), 'utf8'))) ?? '0';
  return /^\d{1,15}$/.test(text) ? Number(text) : null;
}

async function findDamagedCounts(dir: string): Promise<Set<string>> {
  const damaged = new Set<string>();
  for (const name of (await namesOf(dir)).filter(isOfHolder))
    if ((await readCount(dir, name).catch(() => null)) === null) damaged.add(name);
  return damaged;
}
