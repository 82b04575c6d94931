import { appendFile, mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { LogLine } from '../../../src/monitoring/logs/line.ts';
import { parseNumberedLine, toNumberedLine } from '../../../src/monitoring/logs/wire.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { readOrEmpty } from '../../lib/files/disk.ts';
import { removeTree } from '../../lib/files/remove-tree.ts';
import { RING_BYTES_MAX, RING_LINES, type LogRing } from './ring.ts';
import { jsonOrNull } from '../../../src/lib/text/json-or-null.ts';

/**
 * The disk copy of one app's ring, with one JSON array per line. Batches are appended to `current.jsonl` until it is as
 * large as a ring. It then becomes `previous.jsonl`, so the two files together always cover the ring. There is no
 * fsync: logs are best effort, and a crash may lose the latest lines.
 */
export class RingFile {
  readonly #dir: string;
  #pendingLines = 0;
  #hasUrgentLine = false;
  #writtenSeq = 0;
  #currentLines = 0;
  #currentBytes = 0;
  /** The file ends in a partial line after a crash. The next write must start with a newline to stay readable. */
  #isTorn = false;

  constructor(dir: string) {
    this.#dir = dir;
  }

  /** Reads the stored lines in order. Corrupt lines are skipped and counted. */
  async load(app: AppId, peer: PeerId): Promise<{ lines: readonly LogLine[]; corrupt: number }> {
    const previous = await readOrEmpty(join(this.#dir, 'previous.jsonl'));
    const current = await readOrEmpty(join(this.#dir, 'current.jsonl'));
    this.#isTorn = current !== '' && !current.endsWith('\n');
    this.#currentBytes = Buffer.byteLength(current);
    this.#currentLines = current.split('\n').length - 1;
    const rows = `${previous}\n${current}`.split('\n').filter((row) => row !== '');
    const lines = rows.flatMap((row) => parseNumberedLine(jsonOrNull(row), app, peer) ?? []);
    return { lines: inOrder(lines), corrupt: rows.length - lines.length };
  }

  get isDirty(): boolean {
    return this.#pendingLines > 0;
  }

  /** Many router lines wait, and no others. A dyno's line cannot wait: see `agent/peer/output-positions.ts`. */
  get hasRouterFlood(): boolean {
    return this.#pendingLines > RING_LINES / 2 && !this.#hasUrgentLine;
  }

  /** Notes that the ring has a new line for the next `flush`. */
  add({ source, process }: Pick<LogLine, 'source' | 'process'>): void {
    this.#pendingLines += 1;
    this.#hasUrgentLine ||= source !== 'heroku' || process !== 'router';
  }

  /** Writes the ring's new lines. Calls must not overlap. */
  async flush(ring: LogRing): Promise<void> {
    const lines = ring.after(Math.max(this.#writtenSeq, ring.loadedSeq));
    this.#writtenSeq = ring.position.seq;
    this.#pendingLines = 0;
    this.#hasUrgentLine = false;
    const rows = lines.map((line) => `${JSON.stringify(toNumberedLine(line))}\n`).join('');
    await mkdir(this.#dir, { recursive: true, mode: 0o700 });
    if (this.#currentLines >= RING_LINES || this.#currentBytes >= RING_BYTES_MAX) await this.#rotate();
    const text = this.#isTorn ? `\n${rows}` : rows;
    // A full disk can end the write in the middle of a line.
    this.#isTorn = true;
    await appendFile(join(this.#dir, 'current.jsonl'), text, { mode: 0o600 });
    this.#isTorn = false;
    this.#currentLines += lines.length;
    this.#currentBytes += Buffer.byteLength(rows);
  }

  async remove(): Promise<void> {
    await removeTree(this.#dir);
  }

  async #rotate(): Promise<void> {
    await rename(join(this.#dir, 'current.jsonl'), join(this.#dir, 'previous.jsonl'));
    this.#currentLines = 0;
    this.#currentBytes = 0;
    this.#isTorn = false;
  }
}

/** Keeps sequence numbers increasing, even in an edited file, by dropping out-of-order lines. */
function inOrder(lines: readonly LogLine[]): readonly LogLine[] {
  let last = -1;
  return lines.filter((line) => {
    if (line.seq <= last) return false;
    last = line.seq;
    return true;
  });
}
