import type { BigIntStats } from 'node:fs';
import { type Lessons, planStaging } from '../../../src/data/backups/staging.ts';
import { idOf } from './inodes.ts';

const PRECAUTIONS_MAX = 1_000;

type Parts = { readonly lessons: Lessons; readonly isDatabase: boolean; readonly roomBytes: number };

/** Remembers which files one attempt stages, and what room that leaves. */
export class StagedFiles {
  readonly mapped = new Set<bigint>();
  readonly #lessons: Lessons;
  readonly #chosen: Set<string>;
  /** What copies that are not certainly needed may still take. */
  #spareBytes: number;
  #precautions: number;

  constructor({ lessons, isDatabase, roomBytes }: Parts) {
    this.#lessons = lessons;
    this.#chosen = new Set(lessons.restless);
    this.#spareBytes = roomBytes / 4;
    this.#precautions = isDatabase ? Infinity : PRECAUTIONS_MAX;
  }

  add(id: string): void {
    this.#chosen.add(id);
  }

  /** Chooses the file now if it may change. */
  includes(stats: BigIntStats): boolean {
    if (this.mapped.has(stats.ino) || (this.#chosen.size > 0 && this.#chosen.has(idOf(stats)))) return true;
    const { size, mtimeMs, birthtimeMs, blocks } = stats;
    const lifeMs = birthtimeMs === 0n ? 0 : Number(mtimeMs - birthtimeMs);
    const history = { bytes: Number(size), restMs: Date.now() - Number(mtimeMs), lifeMs };
    const plan = planStaging(history, this.#lessons);
    if (plan === 'no' || (plan === 'if-few' && this.#precautions === 0)) return false;
    if (plan !== 'always' && !this.takeSpare(Number(blocks) * 512)) return false;
    if (plan === 'if-few') this.#precautions -= 1;
    this.add(idOf(stats));
    return true;
  }

  takeSpare(bytes: number): boolean {
    if (bytes > this.#spareBytes) return false;
    this.#spareBytes -= bytes;
    return true;
  }
}
