/*
 * The loop folds a received op before it stores it. An op that crashes the process therefore never reaches the store,
 * where poison.ts would find it, and other peers resend it after every start.
 *
 * The first line of a file lists the checksums of the ops being folded. After a crash, those ops are folded one by one,
 * and the line also has the op's id. These writes need no fsync, because they only have to outlive the process.
 *
 * They do stall the agent while the disk's journal is busy, so they end soon after the first ops have arrived. An op that
 * crashes the agent later is among the first that the next agent receives.
 */
import { closeSync, constants, fsyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import type { OpId } from '../../src/ids.ts';
import { decodeOp } from '../../src/ledger/codec.ts';
import type { PeerEvent } from '../../src/peer/events.ts';

const WATCH_MS = 60_000;

export class ArrivalWatch implements Disposable {
  /** The op that the last agent was folding alone when it ended. */
  readonly culprit: OpId | null;
  readonly #suspects: ReadonlySet<string>;
  #file: number | null;
  #endsAt: number | undefined;

  constructor(path: string) {
    this.#file = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
    const [, checksums, id] = /^([\d,]+)(?: (\w+))?\n/.exec(readFileSync(this.#file, 'utf8')) ?? [];
    this.#suspects = new Set(checksums?.split(','));
    this.culprit = (id ?? null) as OpId | null;
    this.#note('');
    // One crash must not count again after a power cut.
    if (this.culprit !== null) fsyncSync(this.#file);
  }

  /**
   * Passes the event to `handle`, in parts if it has a suspect op.
   * @param isAwaited whether other ops wait for this one. They are folded with it, so a crash proves nothing about it.
   */
  guard(event: PeerEvent, handle: (event: PeerEvent) => void, isAwaited: (op: OpId) => boolean): void {
    if ((event.tag !== 'message' && event.tag !== 'gossip') || !hasOps(event.message)) return handle(event);
    this.#endsAt ??= performance.now() + WATCH_MS;
    if (this.#suspects.size === 0 && performance.now() > this.#endsAt) return handle(event);
    const { ops } = event.message;
    const checksums = ops.map((bytes) => String(crc32(bytes)));
    if (checksums.some((checksum) => this.#suspects.has(checksum))) {
      for (const bytes of ops) {
        const id = idOf(bytes);
        this.#note(id === null || isAwaited(id) ? '' : `${crc32(bytes)} ${id}`);
        handle({ ...event, message: { t: 'ops', ops: [bytes] } });
      }
    } else {
      this.#note(checksums.join());
      handle(event);
    }
    this.#note('');
  }

  [Symbol.dispose](): void {
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
  }

  #note(line: string): void {
    try {
      if (this.#file !== null) writeSync(this.#file, `${line}\n`, 0);
    } catch {
      // A full disk must not stop the loop. The store reports it.
    }
  }
}

/** The core has not validated the message yet. */
function hasOps(message: unknown): message is { readonly t: 'ops'; readonly ops: readonly Uint8Array[] } {
  const { t, ops } = (message ?? {}) as Record<string, unknown>;
  return t === 'ops' && Array.isArray(ops) && ops.every((op) => op instanceof Uint8Array);
}

function idOf(bytes: Uint8Array): OpId | null {
  try {
    return decodeOp(bytes).id;
  } catch {
    return null;
  }
}
