import { open, stat } from 'node:fs/promises';
import {
  BULK_BYTES,
  type DiskPace,
  FIRST_DISK_PACE,
  nextStepBytes,
  stepDiskPace,
} from '../../../src/lib/limits/pace.ts';
import { oneAtATime } from '../waiting/one-at-a-time.ts';

type Disk = { pace: DiskPace; readonly inTurn: ReturnType<typeof oneAtATime> };

/** By device number. Files on one disk take turns, so that five of them delay an app no more than one. */
const disks = new Map<number, Disk>();

/**
 * Brings bulk data to the disk in the steps of `src/lib/limits/pace.ts`. The file's writer must still sync it. The steps
 * use another descriptor, because Linux reports a failed write only once to each.
 */
export class PacedFile {
  readonly #path: string;
  /** Null until the data has turned out to be bulk. */
  #disk: Disk | null = null;
  #dirtyBytes = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** Cuts the data where a step ends. The caller writes each slice before it asks for the next. */
  async *slices<Data extends Uint8Array>(data: Data): AsyncGenerator<Data> {
    for (let at = 0; at < data.length;) {
      const room = (this.#disk === null ? BULK_BYTES : nextStepBytes(this.#disk.pace)) - this.#dirtyBytes;
      if (room <= 0) {
        await this.#flush();
        continue;
      }
      const slice = data.subarray(at, at + room) as Data;
      this.#dirtyBytes += slice.length;
      at += slice.length;
      yield slice;
    }
  }

  /** The writer has synced the file. After a last sync, the next data counts as small again. */
  noteSync(isLast: boolean): void {
    this.#dirtyBytes = 0;
    if (isLast) this.#disk = null;
  }

  async #flush(): Promise<void> {
    const bytes = this.#dirtyBytes;
    this.#dirtyBytes = 0;
    const disk = (this.#disk ??= await diskOf(this.#path));
    await using file = await open(this.#path, 'r+');
    await disk.inTurn(async () => {
      const startedAt = performance.now();
      await file.datasync();
      disk.pace = stepDiskPace(disk.pace, bytes, performance.now() - startedAt);
    });
  }
}

async function diskOf(path: string): Promise<Disk> {
  const { dev } = await stat(path);
  const disk = disks.get(dev) ?? { pace: FIRST_DISK_PACE, inTurn: oneAtATime() };
  disks.set(dev, disk);
  return disk;
}
