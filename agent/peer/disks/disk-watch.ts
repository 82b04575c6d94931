import { stat } from 'node:fs/promises';
import { freemem, totalmem } from 'node:os';
import { join } from 'node:path';
import type { ErrorRecord } from '../../../src/errors.ts';
import type { DiskFact, DiskUse } from '../../../src/facts.ts';
import { DISK_LOOK_MS, troubleOf, type DiskTrouble } from '../../../src/lib/limits/disk-health.ts';
import { every } from '../../lib/waiting/timers.ts';
import type { PeerLoop } from '../peer-loop.ts';
import type { DeviceCounters } from './device-counters.ts';
import { DiskProbe } from './disk-probe.ts';

const MIB = 1024 ** 2;

type Loop = Pick<PeerLoop, 'dispatch' | 'storeError'>;

/**
 * Checks whether the disks of the data directory and its volumes accept writes. Reports changes to the state machine,
 * along with the host's disk and memory usage.
 */
export class DiskWatch {
  /** Goes out with the next report. */
  uses: readonly DiskUse[] = [];
  onLook: () => void = () => {};
  readonly #dir: string;
  readonly #host: string;
  readonly #data: DiskProbe;
  /** Null unless the volumes are on a separate disk. */
  #volumes: DiskProbe | null = null;
  #loop: Loop | null = null;
  #told: DiskTrouble | null = null;

  /** @param host the host's name, for error messages */
  constructor(dir: string, host: string) {
    this.#dir = dir;
    this.#host = host;
    // The store holds its lock open, so no new file can get that inode.
    this.#data = new DiskProbe(dir, join(dir, 'store', 'LOCK'));
  }

  watch(
    loop: Loop,
    signal: AbortSignal,
    onError: (err: unknown) => void,
    everyMs: number = DISK_LOOK_MS,
  ): void {
    this.#loop = loop;
    const look = (): void => {
      for (const looking of [this.#data.look(loop.storeError !== null), this.#volumes?.look(false)])
        void looking?.catch(onError).then(() => this.#report());
      this.onLook();
    };
    this.#findVolumes().catch(onError);
    look();
    every(everyMs, signal, look);
  }

  get counters(): readonly (DeviceCounters | null)[] {
    return [this.#data.counters, ...(this.#volumes === null ? [] : [this.#volumes.counters])];
  }

  get isFull(): boolean {
    return troubleOf(this.#data.health) === 'full';
  }

  /** @returns the error that currently prevents writes to the ledger, or null */
  async look(): Promise<ErrorRecord | null> {
    if (this.#data.health.fault === null && (await this.#data.isInPlace())) await this.#data.measure();
    return this.#tell();
  }

  async #findVolumes(): Promise<void> {
    const path = join(this.#dir, 'volumes');
    const [data, volumes] = await Promise.all([stat(this.#dir), stat(path)]);
    if (data.dev !== volumes.dev) this.#volumes = new DiskProbe(path);
  }

  #report(): void {
    const [data, volumes] = [this.#data, this.#volumes];
    const isDataSound = this.#tell() === null;
    if (data.room === null) return;
    const trouble = troubleOf(data.health) ?? (volumes && troubleOf(volumes.health));
    const disk: DiskFact = {
      freeMiB: Math.floor(data.room.freeBytes / MIB),
      totalMiB: Math.floor(data.room.totalBytes / MIB),
      ...(volumes?.room && {
        volumesFreeMiB: Math.floor(volumes.room.freeBytes / MIB),
        volumesTotalMiB: Math.floor(volumes.room.totalBytes / MIB),
      }),
      ...(trouble !== null && { trouble, ...(isDataSound && { isVolumesOnly: true }) }),
      ...([data, volumes].some((each) => each?.health.last === 'stuck') && { isStalled: true }),
      ...(this.uses.length > 0 && { uses: this.uses }),
    };
    const memoryUsedMiB = Math.floor((totalmem() - freemem()) / MIB);
    this.#loop?.dispatch({ tag: 'resources', disk, memoryUsedMiB });
  }

  #tell(): ErrorRecord | null {
    const trouble = troubleOf(this.#data.health);
    const error = trouble && this.#errorOf(trouble);
    if (this.#loop !== null && trouble !== this.#told) {
      this.#told = trouble;
      this.#loop.dispatch({ tag: 'storage', error });
    }
    return error;
  }

  /** `disk_full` makes a peer that asks for a turn write without one. */
  #errorOf(trouble: DiskTrouble): ErrorRecord {
    const found = `Cannot write: the disk of "${this.#host}" is ${trouble}`;
    if (trouble === 'full')
      return {
        code: 'disk_full',
        message: `${found} (data directory "${this.#dir}")`,
        hint: `Free some space on "${this.#host}", or use another host`,
      };
    if (trouble === 'missing')
      return {
        code: 'disk_full',
        message: `Cannot write: the data directory of "${this.#host}" ("${this.#dir}"), or its folder store/, was deleted, replaced or unmounted`,
        hint: 'See `kith doctor`. Use another host in the meantime',
      };
    return {
      code: 'disk_full',
      message: trouble === 'read-only' ? `${found}, possibly because of a disk fault` : found,
      hint: `Check \`dmesg\` on "${this.#host}" and back up its data. Use another host in the meantime`,
    };
  }
}
