/*
 * Keeps a mirror out of its disk's reserve. Whether a round grows the mirror shows only at its end, because deletions
 * come last. So a short round may wait in the reserve, and is judged before it counts.
 */
import { PlatformError } from '../../../src/errors.ts';
import { reserveOf } from '../../lib/files/keep-room.ts';
import { JOURNAL_BYTES } from './journal.ts';

const MIB = 1024 ** 2;
/** The longest journal that may wait in the reserve. */
const LOAN_BYTES = 64 * MIB;
/** For all rounds together, so that a lock file or SQLite's journal does not make a mirror stale. */
const SLACK_BYTES = MIB;
/** Sending a refused round again and again would wear out an SD card. The wait ends once this much is freed. */
const RETRY = { msPerMiB: 5_000, msMax: 3_600_000, freedBytes: 16 * MIB } as const;

export class ReserveGuard {
  /** The writer decides. */
  isOn = false;
  readonly #dir: string;
  #grownBytes = 0;
  #wait: { readonly until: number; readonly roomBytes: number } | null = null;

  constructor(dir: string) {
    this.#dir = dir;
  }

  async fits(bytes: number): Promise<boolean> {
    return !this.isOn || (await reserveOf(this.#dir)).roomBytes >= bytes;
  }

  /** Throws unless the journal may be this long. */
  async mustStage(journalBytes: number): Promise<void> {
    if (!this.isOn || journalBytes <= JOURNAL_BYTES) return;
    const { mib, roomBytes } = await reserveOf(this.#dir);
    const wait = this.#wait;
    if (wait !== null && performance.now() < wait.until && roomBytes < wait.roomBytes) throw refusal(mib);
    this.#wait = null;
    if (roomBytes < 0 && journalBytes > LOAN_BYTES) throw refusal(mib);
  }

  /**
   * Throws unless the round in the journal may count.
   * @param nodeBytes what its new files need beyond their room in the journal
   */
  async mustAccept(journalBytes: number, nodeBytes: number, growth: () => Promise<number>): Promise<void> {
    if (!this.isOn) return;
    const { mib, roomBytes } = await reserveOf(this.#dir);
    if (roomBytes >= nodeBytes) {
      this.#grownBytes = 0;
      return;
    }
    const grownBytes = journalBytes > LOAN_BYTES ? Infinity : this.#grownBytes + (await growth());
    if (grownBytes > SLACK_BYTES) throw refusal(mib);
    this.#grownBytes = Math.max(0, grownBytes);
  }

  /** Call this before a refused round of this length leaves the journal. */
  async delayRetry(stagedBytes: number): Promise<void> {
    const { roomBytes } = await reserveOf(this.#dir);
    this.#wait ??= {
      until: performance.now() + Math.min(RETRY.msMax, (stagedBytes / MIB) * RETRY.msPerMiB),
      roomBytes: roomBytes + stagedBytes + RETRY.freedBytes,
    };
  }
}

function refusal(mib: number): PlatformError {
  return new PlatformError(
    'disk_full',
    `The receiving host has no space left for the copy, because its disk keeps a reserve of ${mib} MiB`,
  );
}
