import { readFile, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../../../outside/replace.ts';
import { isWalkDue, type Measurement, QUICK_WALK_MS } from '../../../src/data/volumes/size-rules.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { VolumeSize } from '../../../src/interfaces/volumes.ts';
import { folderBytes } from '../lib/folder-size.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';

/** The wait after a walk that failed late, because another would probably fail as well. */
const AFTER_FAILURE_MS = 3_600_000;
/** Bounds the file, which learns of no destroyed volume. */
const SAVED_MAX = 200;

const saved = z.array(
  z.tuple([
    z.string(),
    z.object({
      copy: z.string(),
      bytes: z.number(),
      at: z.number(),
      tookMs: z.number(),
      diskBytes: z.number(),
    }),
  ]),
);

/** Keeps the last size of each volume on this host. It measures only on request, and a walk outlasts its request. */
export class VolumeSizes {
  readonly #file: string;
  readonly #pathOf: (volume: VolumeId, copy: string) => string;
  readonly #walks = new Map<VolumeId, Promise<void>>();
  readonly #failedAt = new Map<VolumeId, number>();
  #known: Promise<Map<string, Measurement>> | undefined;

  constructor(dir: string, pathOf: (volume: VolumeId, copy: string) => string) {
    this.#file = join(dir, '.sizes.json');
    this.#pathOf = pathOf;
  }

  /** Answers within a few seconds, with the last known size if a walk takes longer. */
  async soon(volume: VolumeId, copy: string, closing: AbortSignal): Promise<VolumeSize> {
    const isSlow = this.#walks.has(volume) && ((await this.#all()).get(volume)?.tookMs ?? 0) >= QUICK_WALK_MS;
    if (!isSlow) await unlessLate(this.#refresh(volume, copy, closing), QUICK_WALK_MS);
    return { bytes: await this.last(volume), ...(this.#walks.has(volume) && { isMeasuring: true }) };
  }

  /** Waits for the walk, if one is due. Rejects if the size is unknown. */
  async measured(volume: VolumeId, copy: string, closing: AbortSignal): Promise<number> {
    await this.#refresh(volume, copy, closing);
    const bytes = await this.last(volume);
    if (bytes === null) throw new Error('The volume could not be measured');
    return bytes;
  }

  async last(volume: VolumeId): Promise<number | null> {
    return (await this.#all()).get(volume)?.bytes ?? null;
  }

  #refresh(volume: VolumeId, copy: string, closing: AbortSignal): Promise<void> {
    const walk =
      this.#walks.get(volume) ??
      this.#walkIfDue(volume, copy, closing).finally(() => this.#walks.delete(volume));
    this.#walks.set(volume, walk);
    return walk;
  }

  async #walkIfDue(volume: VolumeId, copy: string, closing: AbortSignal): Promise<void> {
    const [known, path, began] = [await this.#all(), this.#pathOf(volume, copy), performance.now()];
    if (began - (this.#failedAt.get(volume) ?? -Infinity) < AFTER_FAILURE_MS) return;
    const last = known.get(volume);
    try {
      const { blocks, bfree, bsize } = await statfs(path);
      const now = { copy, at: Date.now(), diskBytes: (blocks - bfree) * bsize };
      if (last !== undefined && !isWalkDue(last, now)) return;
      const bytes = await folderBytes(path, closing);
      const tookMs = Math.round(performance.now() - began);
      known.set(volume, { ...now, bytes, tookMs });
      if (Math.max(tookMs, last?.tookMs ?? 0) >= QUICK_WALK_MS) await this.#save(known);
    } catch {
      // The size is unknown now, because the earlier one may be far too small.
      known.delete(volume);
      if (performance.now() - began >= QUICK_WALK_MS) this.#failedAt.set(volume, performance.now());
    }
  }

  /** A lost file costs only a walk, so a full disk is not an error. */
  async #save(known: ReadonlyMap<string, Measurement>): Promise<void> {
    const slow = [...known].filter(([, { tookMs }]) => tookMs >= QUICK_WALK_MS);
    const newest = slow.sort(([, a], [, b]) => b.at - a.at).slice(0, SAVED_MAX);
    await replaceFile(this.#file, JSON.stringify(newest)).catch(() => undefined);
  }

  #all(): Promise<Map<string, Measurement>> {
    this.#known ??= readFile(this.#file, 'utf8')
      .then((text) => new Map(saved.parse(JSON.parse(text))))
      .catch(() => new Map<string, Measurement>());
    return this.#known;
  }
}
