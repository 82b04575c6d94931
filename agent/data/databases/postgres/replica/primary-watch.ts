import {
  confirmedBy,
  hasSettingsOf,
  noteSigns,
  silenceOf,
} from '../../../../../src/data/databases/postgres-replica.ts';
import type { LeadOrder, PrimaryRow, Signs } from '../../../../../src/data/databases/postgres-replica.ts';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import type { FollowerLink, Observation } from '../../../../../src/data/roles/replica-types.ts';
import { Checkpoints } from './checkpoints.ts';
import { segmentStart } from '../../../../../src/data/wal-history/wal.ts';

/** Turns a primary's answers into observations. */
export class PrimaryWatch {
  readonly #flush: Checkpoints;
  /**
   * Commits begin to wait only once the checkpointer has read the setting, which can be long after the follower shows as
   * `sync`. See SyncRepUpdateSyncStandbysDefined in PostgreSQL's syncrep.c.
   */
  readonly #barrier: Checkpoints;
  #signs: Signs | null = null;

  constructor(dyno: ReplicaDyno) {
    this.#flush = new Checkpoints(dyno);
    this.#barrier = new Checkpoints(dyno);
  }

  /** @param order null unless the script has carried it out */
  observe(order: LeadOrder | null, row: PrimaryRow, follower: string | null): Observation {
    const isWaiting = order !== null && order.waits && hasSettingsOf(order, row);
    if (!isWaiting) this.#barrier.reset();
    const flushes = order?.flushes === true;
    if (!flushes) this.#flush.reset();
    // A switch would leave a gap in the history while that needs WAL which a new follower lacks.
    const isCopied = (row.uncopiedFrom ?? Infinity) >= segmentStart((this.#signs?.joinedAt ?? 1) - 1);
    const isFlushed = flushes && isCopied && this.#flush.poll() !== null;
    return { tag: 'leading', link: this.#linkOf(follower, row, isWaiting), isFlushed };
  }

  /** Call when the order changes, since the server may stop waiting, and at the end. */
  reset(): void {
    this.#flush.reset();
    this.#barrier.reset();
  }

  #linkOf(follower: string | null, row: PrimaryRow, isWaiting: boolean): FollowerLink | null {
    const slot = row.slots.find((each) => each.follower === follower);
    if (slot === undefined || slot.flushed === null) return null;
    const now = performance.now();
    this.#signs = noteSigns(this.#signs, slot, row.position, now);
    const barrier = isWaiting && slot.isSync ? this.#barrier.poll() : null;
    return {
      lagBytes: Math.max(0, row.position - slot.flushed),
      backlogBytes: Math.max(0, slot.flushed - (slot.replayed ?? 0)),
      silentMs: silenceOf(this.#signs, now),
      isCaughtUp: barrier !== null && slot.flushed >= barrier,
      confirmed: confirmedBy(slot, row.position),
    };
  }
}
