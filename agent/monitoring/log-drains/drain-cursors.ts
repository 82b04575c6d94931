import { readFileSync } from 'node:fs';
import { encode } from '@ipld/dag-cbor';
import type { Logger } from 'pino';
import type { LogDrainId, PeerId } from '../../../src/ids.ts';
import { LogDrainCursor, parseRows, toRows } from '../../../src/monitoring/logs/drain-cursor.ts';
import { isRecord, gossipFields } from '../../../src/monitoring/logs/wire.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { StateFile } from '../../lib/files/state-file.ts';

const TOPIC = 'kith/drain-cursors';
const SAVE_AFTER_MS = 5_000;

export type LogDrainCursorsParts = {
  /** `drain-cursors.json` in the data directory. */
  readonly path: string;
  readonly mesh: Mesh;
  /** Whether the log drain exists. Cursors of unknown log drains are dropped. */
  readonly exists: (drain: LogDrainId) => boolean;
  readonly log: Logger;
};

/**
 * The delivery progress of every log drain in the cluster. Carriers gossip it to all peers, so that the next carrier
 * can resume from there. Losing a cursor causes duplicate lines, never missing ones.
 */
export class LogDrainCursors implements Disposable {
  readonly #parts: LogDrainCursorsParts;
  readonly #cursors: Map<LogDrainId, LogDrainCursor>;
  /** The last published cursor of each log drain that this peer carries. */
  readonly #told = new Map<LogDrainId, string>();
  readonly #unsubscribe: () => void;
  readonly #file: StateFile;
  #timer: NodeJS.Timeout | null = null;

  constructor(parts: LogDrainCursorsParts) {
    this.#parts = parts;
    this.#file = new StateFile(
      parts.path,
      (err) => parts.log.warn({ err }, 'failed to save log drain cursors'),
      { isExpendable: true },
    );
    this.#cursors = load(parts.path);
    this.#unsubscribe = parts.mesh.subscribe(TOPIC, (from, data) => this.#hear(from, data));
  }

  /** Returns the shared, mutable cursor. Call `tell` after advancing it. */
  of(drain: LogDrainId): LogDrainCursor {
    const known = this.#cursors.get(drain);
    if (known !== undefined) return known;
    const cursor = new LogDrainCursor();
    this.#cursors.set(drain, cursor);
    return cursor;
  }

  /** Validates and merges a cursor from another peer. */
  merge(drain: LogDrainId, rows: unknown): void {
    const positions = parseRows(rows);
    if (positions !== null && this.of(drain).merge(positions)) this.#saveLater();
  }

  /** Publishes the cursor if it has changed. It holds the positions of at most 128 peers (9 KB). */
  tell(drain: LogDrainId): void {
    const rows = toRows(this.of(drain).positions);
    const text = JSON.stringify(rows);
    if (this.#told.get(drain) === text) return;
    this.#told.set(drain, text);
    const { mesh } = this.#parts;
    if (mesh.hasSubscribers(TOPIC)) mesh.publish(TOPIC, encode({ v: 1, drain, rows }));
    this.#saveLater();
  }

  #hear(from: PeerId, data: Uint8Array): void {
    const message = gossipFields(data);
    const drain = message['drain'] as LogDrainId | undefined;
    if (message['v'] !== 1 || typeof drain !== 'string') {
      this.#parts.log.debug({ peer: from }, 'received an invalid log drain cursor');
      return;
    }
    // The op that adds the log drain may not have arrived yet. Skipping is safe: later cursors supersede this one.
    if (this.#parts.exists(drain)) this.merge(drain, message['rows']);
  }

  #saveLater(): void {
    this.#timer ??= setTimeout(() => this.#file.save(this.#takeText()), SAVE_AFTER_MS).unref();
  }

  #takeText(): string {
    this.#timer = null;
    const { exists } = this.#parts;
    for (const drain of this.#cursors.keys()) if (!exists(drain)) this.#forget(drain);
    const rows = [...this.#cursors].map(([drain, { positions }]) => [drain, toRows(positions)]);
    return JSON.stringify(Object.fromEntries(rows));
  }

  #forget(drain: LogDrainId): void {
    this.#cursors.delete(drain);
    this.#told.delete(drain);
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
    if (this.#timer === null) return;
    clearTimeout(this.#timer);
    this.#file.saveLast(this.#takeText());
  }
}

function load(path: string): Map<LogDrainId, LogDrainCursor> {
  const cursors = new Map<LogDrainId, LogDrainCursor>();
  try {
    const saved: unknown = JSON.parse(readFileSync(path, 'utf8'));
    for (const [drain, rows] of Object.entries(isRecord(saved) ? saved : {})) {
      const positions = parseRows(rows);
      if (positions !== null) cursors.set(drain as LogDrainId, new LogDrainCursor(positions));
    }
  } catch {
    // The file is missing or corrupt. Other peers have the cursors; at worst, lines are sent twice.
  }
  return cursors;
}
