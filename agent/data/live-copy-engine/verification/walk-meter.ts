import type { JobProgress } from '../../../../src/lib/reports/mirror.ts';
import { secondsLeft } from '../../../../src/lib/text/time-left.ts';
import type { Pair, SideName } from './pair.ts';
import { type Spot, WALK_START } from './spots.ts';

type Places = Readonly<Record<SideName, Spot | null>>;

/** Each new figure is news for all peers. A shorter walk shows none. */
const SHOW_EVERY_MS = 5_000;

/** How far the slower side of a walk has come. Both indexes are equal, so the writer's measures for both. */
export class WalkMeter {
  readonly walk: Places;
  shown: JobProgress | null = null;
  readonly #places: Record<SideName, Spot | null>;
  readonly #startedAt = performance.now();
  #shownAt = this.#startedAt;
  #sizes: { totalBytes: number; skippedBytes: number; readonly left: Record<SideName, number> } | null = null;

  constructor(walk: Places) {
    this.walk = walk;
    this.#places = { writer: walk.writer, holder: walk.holder };
  }

  async advance(pair: Pair, side: SideName, next: Spot | null): Promise<void> {
    const measure = async (from: Spot | null, to: Spot | null): Promise<number> =>
      from === null ? 0 : pair.writer({ do: 'measure', from, to });
    if (this.#sizes === null) {
      const totalBytes = await measure(WALK_START, null);
      const left = {
        writer: await measure(this.#places.writer, null),
        holder: await measure(this.#places.holder, null),
      };
      this.#sizes = { totalBytes, skippedBytes: totalBytes - Math.max(left.writer, left.holder), left };
    }
    const { totalBytes, skippedBytes, left } = this.#sizes;
    left[side] -= await measure(this.#places[side], next);
    this.#places[side] = next;
    const now = performance.now();
    if (now - this.#shownAt < SHOW_EVERY_MS) return;
    // Files grow and go meanwhile.
    const doneBytes = Math.max(0, totalBytes - Math.max(0, left.writer, left.holder));
    const elapsedMs = now - this.#startedAt;
    this.#shownAt = now;
    this.shown = {
      doneBytes,
      totalBytes,
      secondsLeft: secondsLeft({ doneBytes, totalBytes, elapsedMs, skippedBytes }),
    };
  }
}
