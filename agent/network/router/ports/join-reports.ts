/*
 * A PostgreSQL follower reports three times for each commit: when it has written, synced and replayed the WAL. A commit
 * waits only for the sync. So the other two reports travel with the next of those, and wake neither the far router nor
 * the primary. Bytes are only delayed, never changed, dropped or reordered, so a wrong guess costs `HOLD_MS` at most.
 * See "Standby status update" in PostgreSQL's streaming replication protocol.
 */
import type { Duplex } from 'node:stream';
import type { Rewrite } from '../../../lib/splice.ts';

/** "d", the length 38, and "r". */
const HEAD = 0x64_00000026_72;
const HEAD_BYTES = 6;
const REPORT_BYTES = 39;
/** Offsets. The positions have 8 bytes, of which the lower 4 suffice to see a change. */
const AT = { written: 10, synced: 18, replayed: 26, wantsAnswer: 38 };
const HELD_BYTES_MAX = 8 * REPORT_BYTES;
export const HOLD_MS = 5;
/** After a hold in vain, this many pass at once. Commits are rare then, or wait for the replay (`remote_apply`). */
export const PASSED_AFTER_MISS = 100;

/** Call before the splice begins, so that held bytes precede the client's end. */
export function joinReports(client: Duplex, server: Duplex): Rewrite {
  const last = { written: -1, synced: -1, replayed: -1 };
  let held: Buffer | null = null;
  let timer: NodeJS.Timeout | undefined;
  let toPass = 0;

  const release = (): void => {
    if (held === null) return;
    if (server.writable) server.write(held);
    held = null;
    toPass = PASSED_AFTER_MISS;
  };
  const canWait = (chunk: Buffer): boolean => {
    if (chunk.length % REPORT_BYTES !== 0) return false;
    const { written, synced, replayed } = last;
    for (let at = 0; at < chunk.length; at += REPORT_BYTES) {
      if (chunk.readUIntBE(at, HEAD_BYTES) !== HEAD || chunk[at + AT.wantsAnswer] !== 0) return false;
      last.written = chunk.readUInt32BE(at + AT.written);
      last.synced = chunk.readUInt32BE(at + AT.synced);
      last.replayed = chunk.readUInt32BE(at + AT.replayed);
    }
    // An idle follower repeats itself, which must start no timer.
    const isBusy = held !== null || last.written !== written || last.replayed !== replayed;
    return isBusy && last.synced === synced;
  };

  client.once('end', release);
  return (chunk, from) => {
    if (from !== client) return chunk;
    const all = held === null ? chunk : Buffer.concat([held, chunk]);
    if (!canWait(chunk) || all.length > HELD_BYTES_MAX || toPass-- > 0) {
      held = null;
      return all;
    }
    if (held === null) timer = timer?.refresh() ?? setTimeout(release, HOLD_MS);
    held = all;
    return null;
  };
}
