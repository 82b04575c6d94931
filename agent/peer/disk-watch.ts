import { statfs } from 'node:fs/promises';
import { freemem, totalmem } from 'node:os';
import type { ErrorRecord } from '../../src/errors.ts';
import type { DiskFact } from '../../src/facts.ts';
import { isReadOnly } from '../lib/files/read-only.ts';
import { every } from '../lib/waiting/timers.ts';
import type { PeerLoop } from './peer-loop.ts';

/** Space reserved for other peers' ops, which are small, and for LevelDB compaction. */
const FREE_BYTES_MIN = 8 * 1024 * 1024;
/** A full disk accepts writes again above this. The gap to `FREE_BYTES_MIN` prevents flapping. */
const FREE_BYTES_AGAIN = 64 * 1024 * 1024;
const LOOK_EVERY_MS = 5_000;
const MIB = 1024 ** 2;

type Trouble = 'full' | 'read-only';
type Room = { readonly freeBytes: number; readonly totalBytes: number };

/**
 * Checks whether the data directory's disk can store more ops. Reports changes to the state machine, along with the
 * host's disk and memory usage.
 */
export class DiskWatch {
  readonly #dir: string;
  readonly #host: string;
  #loop: PeerLoop | null = null;
  #trouble: Trouble | null = null;

  /** @param host the host's name, for error messages */
  constructor(dir: string, host: string) {
    this.#dir = dir;
    this.#host = host;
  }

  watch(loop: PeerLoop, signal: AbortSignal, onError: (err: unknown) => void): void {
    this.#loop = loop;
    const look = (): void => void this.#measure().catch(onError);
    look();
    every(LOOK_EVERY_MS, signal, look);
  }

  /** @returns the error that currently prevents writes, or null */
  async look(): Promise<ErrorRecord | null> {
    // A read-only disk stays that way until it is repaired.
    if (this.#trouble === 'read-only') return this.#readOnlyError();
    return this.#tell(this.#isFull(await this.#room()) ? 'full' : null);
  }

  async #measure(): Promise<void> {
    const room = await this.#room();
    const full = this.#isFull(room) ? 'full' : null;
    const trouble = (await isReadOnly(this.#dir)) ? 'read-only' : full;
    this.#tell(trouble);
    const disk: DiskFact = {
      freeMiB: Math.floor(room.freeBytes / MIB),
      totalMiB: Math.floor(room.totalBytes / MIB),
      ...(trouble === null ? {} : { trouble }),
    };
    const memoryUsedMiB = Math.floor((totalmem() - freemem()) / MIB);
    this.#loop?.dispatch({ tag: 'resources', disk, memoryUsedMiB });
  }

  async #room(): Promise<Room> {
    const { bavail, blocks, bsize } = await statfs(this.#dir);
    return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
  }

  #tell(trouble: Trouble | null): ErrorRecord | null {
    const errors = { full: () => this.#fullError(), 'read-only': () => this.#readOnlyError() };
    const error = trouble === null ? null : errors[trouble]();
    if (trouble !== this.#trouble) this.#loop?.dispatch({ tag: 'storage', error });
    this.#trouble = trouble;
    return error;
  }

  #isFull({ freeBytes }: Room): boolean {
    return freeBytes < (this.#trouble === 'full' ? FREE_BYTES_AGAIN : FREE_BYTES_MIN);
  }

  // Both errors use `disk_full`, the only code that makes older agents skip this peer.
  #fullError(): ErrorRecord {
    return {
      code: 'disk_full',
      message: `Cannot write: the disk of "${this.#host}" is full (data directory "${this.#dir}")`,
      hint: `Free some space on "${this.#host}", or use another peer`,
    };
  }

  #readOnlyError(): ErrorRecord {
    return {
      code: 'disk_full',
      message: `Cannot write: the disk of "${this.#host}" is read-only, possibly because of a disk fault`,
      hint: `Check \`dmesg\` on "${this.#host}" and back up its data. Use another peer in the meantime`,
    };
  }
}
