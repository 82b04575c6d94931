import { mkdir, readdir, readFile, rm, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../../outside/replace.ts';
import { overflowNotice, type LogDrainMessage } from '../../../src/monitoring/logs/drain-frame.ts';
import type { LogPosition } from '../../../src/monitoring/logs/position.ts';
import { BATCH_CHARS, BATCH_LINES } from '../../../src/sites/logs/log-service.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';
import { packBatch, unpackBatch } from './batch.ts';
import { isUnreadable } from '../../lib/files/unreadable.ts';

const BYTES_MAX = 64 * 1024 * 1024;
const NAME = /^\d+-\d+-\d+-\d+$/;

/** The position is that of the batch's last line. A batch without bytes has been sent. */
type Batch = LogPosition & { readonly number: number; readonly lines: number; bytes: number };

/**
 * One app's log lines that the office has not confirmed yet, with one file per batch. The newest file always stays,
 * because its name says where to go on in the log.
 */
export class KeptLines {
  readonly #dir: string;
  readonly #batches: Batch[];
  readonly #bytesMax: number;
  readonly #inTurn = oneAtATime();
  /** The lines of the newest batch, until its sending begins. */
  #open: readonly LogDrainMessage[] = [];

  private constructor(dir: string, batches: Batch[], bytesMax: number) {
    this.#dir = dir;
    this.#batches = batches;
    this.#bytesMax = bytesMax;
  }

  static async open(dir: string, bytesMax: number = BYTES_MAX): Promise<KeptLines> {
    await mkdir(dir, { recursive: true, mode: 0o700 });
    const batches: Batch[] = [];
    for (const name of (await readdir(dir)).filter((each) => NAME.test(each))) {
      const [number = 0, boot = 0, seq = 0, lines = 0] = name.split('-').map(Number);
      batches.push({ number, boot, seq, lines, bytes: (await stat(join(dir, name))).size });
    }
    return new KeptLines(
      dir,
      batches.toSorted((a, b) => a.number - b.number),
      bytesMax,
    );
  }

  get position(): LogPosition | null {
    const last = this.#batches.at(-1);
    return last === undefined ? null : { boot: last.boot, seq: last.seq };
  }

  get isEmpty(): boolean {
    return this.#batches.every(({ bytes }) => bytes === 0);
  }

  /**
   * Lines join the newest batch while it has room, so that a quiet app makes few files. At the limit, the oldest batches
   * are dropped with a notice.
   */
  add(added: readonly LogDrainMessage[], position: LogPosition): Promise<void> {
    return this.#inTurn(async () => {
      const joined = [...this.#open, ...added];
      const chars = joined.reduce((sum, { text }) => sum + text.length, 0);
      const joins = this.#open.length > 0 && joined.length <= BATCH_LINES && chars <= BATCH_CHARS;
      const lines = joins ? joined : added;
      let excess = this.#batches.reduce((sum, { bytes }) => sum + bytes, -this.#bytesMax);
      let [outdated, dropped] = [0, 0];
      for (const old of this.#batches) {
        if (old.bytes > 0 && excess <= 0) break;
        if (old.bytes > 0) dropped += old.lines;
        excess -= old.bytes;
        outdated += 1;
      }
      const content = dropped === 0 ? lines : [lossNotice(dropped), ...lines];
      const packed = packBatch(content);
      const number = (this.#batches.at(-1)?.number ?? 0) + 1;
      const batch = { ...position, number, lines: lines.length, bytes: packed.length };
      await replaceFile(this.#pathOf(batch), packed, { draft: join(this.#dir, 'draft') });
      const replaced = [...this.#batches.splice(0, outdated), ...(joins ? this.#batches.splice(-1) : [])];
      this.#batches.push(batch);
      this.#open = content;
      for (const old of replaced) await rm(this.#pathOf(old), { force: true });
    });
  }

  /** Gives up the oldest batch only if `send` succeeds. In place of an unreadable one, it sends a notice. */
  async sendOldest(send: (packed: Buffer) => Promise<void>): Promise<void> {
    const batch = await this.#inTurn(async () => {
      const oldest = this.#batches.find(({ bytes }) => bytes > 0);
      if (oldest === this.#batches.at(-1)) this.#open = [];
      return oldest;
    });
    if (batch === undefined) return;
    const packed = await readFile(this.#pathOf(batch)).catch((error: unknown) => {
      // After other errors, such as too many open files, a later try can succeed.
      if (isUnreadable(error)) return null;
      throw error;
    });
    const isWhole = packed !== null && unpackBatch(packed) !== null;
    await send(isWhole ? packed : packBatch([lossNotice(batch.lines)]));
    await this.#inTurn(async () => {
      batch.bytes = 0;
      if (this.#batches.includes(batch)) await truncate(this.#pathOf(batch));
    });
  }

  #pathOf({ number, boot, seq, lines }: Batch): string {
    return join(this.#dir, [number, boot, seq, lines].join('-'));
  }
}

export function lossNotice(lines: number): LogDrainMessage {
  const nowUs = Date.now() * 1_000;
  return overflowNotice(lines, nowUs, nowUs);
}
