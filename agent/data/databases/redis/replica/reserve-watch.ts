import { reserveOf } from '../../../../lib/files/keep-room.ts';

const LOOK_MS = 2_000;
/** A follower that resumed at the first free byte would stop again at once, and each stop delays the primary's writes. */
const RESUME_MIB = 64;

/** Tells a follower when its disk has only the reserve left. */
export class ReserveWatch {
  problem: string | null = null;
  readonly #folder: string;
  #looksAt = 0;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Does not wait, because the disk may hang. */
  step(): void {
    if (performance.now() < this.#looksAt) return;
    this.#looksAt = Infinity;
    void this.#look()
      // `FileWatch` deals with a folder that is gone.
      .catch(() => (this.problem = null))
      .finally(() => (this.#looksAt = performance.now() + LOOK_MS));
  }

  async #look(): Promise<void> {
    const { mib, roomBytes } = await reserveOf(this.#folder);
    if (roomBytes >= RESUME_MIB * 1024 ** 2) this.problem = null;
    else if (roomBytes < 0)
      this.problem = `The follower has stopped receiving: its disk has less than ${mib + RESUME_MIB} MiB free`;
  }
}
