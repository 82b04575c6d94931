import type { Random } from './random.ts';

/** Changes all files from one write to a later one. */
type Batch = {
  readonly from: number;
  readonly to: number;
  isSynced: boolean;
  readonly hasMark: boolean;
  damage: 'head' | 'data' | null;
};

/** Stands in for `journal.ts`, `held-records.ts` and `mirror.ts` in `agent/data/live-copy-engine/`, for one mirror. */
export class SimJournal {
  /** The write that each file shows. NaN after a batch that was made for other contents. */
  readonly files: [number, number];
  hasInstant = true;
  /** Not yet applied, oldest first. */
  #batches: Batch[] = [];
  #applied: number;
  /** How many batches belong to the instant: by the agent's memory, and by the record on the disk. */
  #through = 0;
  #recorded = 0;

  /** A first copy bypasses the journal. */
  constructor(content: number) {
    this.files = [content, content];
    this.#applied = content;
  }

  /** The last write of the instant. */
  get content(): number {
    return this.#batches[this.#through - 1]?.to ?? this.#applied;
  }

  get dueCount(): number {
    return this.#through;
  }

  /** Replaces an unfinished round. With a mark, the round counts without a change of the record. */
  append(to: number, hasMark: boolean): void {
    const batch = { from: this.content, to, isSynced: false, hasMark, damage: null };
    this.#batches.splice(this.#through, Infinity, batch);
  }

  sync(): void {
    for (const batch of this.#batches) batch.isSynced = true;
  }

  confirm(): void {
    this.#through = this.#batches.length;
    if (this.#batches.at(-1)?.hasMark === false) this.#recorded = this.#through;
  }

  /** @param at negative numbers count from the end */
  damage(at: number, part: 'head' | 'data'): void {
    const batch = this.#batches.at(at);
    if (batch !== undefined) batch.damage = part;
  }

  /**
   * After a crash, a batch that was not synced is whole, torn or missing.
   * @returns whether damage has undone a round, which the agent cannot tell from a torn write
   */
  load(random: Random): boolean {
    const wasRotten = this.#batches[this.#through - 1]?.damage != null;
    const before = this.#through;
    for (const batch of this.#batches)
      if (!batch.isSynced) batch.damage = random.pick([null, 'head', 'data'] as const) ?? null;
    // A later entry proves that a batch was durable. Its data is then checked only when it is applied.
    while (this.#batches.at(-1)?.damage === 'head') this.#batches.pop();
    if (this.#batches.at(-1)?.damage === 'data') this.#batches.pop();
    this.sync();
    this.#through = Math.max(this.#recorded, this.#batches.findLastIndex(({ hasMark }) => hasMark) + 1);
    if (this.#batches.length < this.#recorded || this.#batches.some(({ damage }) => damage === 'head'))
      this.#giveUp();
    return wasRotten && this.hasInstant && this.#through < before;
  }

  /** @param isInterrupted stops between the two files of the last batch, which then stays in the journal */
  apply(isInterrupted = false): void {
    this.#recorded = this.#through;
    while (this.#through > 0) {
      const { from, to, damage } = this.#batches[0]!;
      if (damage === 'data') return this.#giveUp();
      for (const [at, file] of this.files.entries()) {
        this.files[at] = file === from || file === to ? to : Number.NaN;
        if (isInterrupted && this.#through === 1) return;
      }
      this.#batches.shift();
      this.#applied = to;
      this.#through -= 1;
      this.#recorded = this.#through;
    }
  }

  #giveUp(): void {
    [this.hasInstant, this.#batches, this.#through, this.#recorded] = [false, [], 0, 0];
  }
}
