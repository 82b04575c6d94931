/*
 * TLS and HTTP/2 deliver a body in pieces of at most 16 KiB. Passing each on alone costs a system call, and keeping it
 * costs an allocation. So the pieces that arrive in one turn of the event loop are joined in shared memory, and passed on
 * when the turn ends. Nothing waits for more input.
 */
import { JOINED } from './read-buffer.ts';

/** Holds the latest TLS record or part of a frame. Another can arrive during any call, so copy it first. */
export const PIECE = Buffer.allocUnsafeSlow(16 * 1024);

/** Consecutive bytes of one input. `memory` is `JOINED`, unless that was full while it was being delivered. */
type Run = { input: TurnInput | null; readonly memory: Buffer; readonly start: number; end: number };

const runs: Run[] = [];
const turn = { isScheduled: false, isDelivering: false, usedBytes: 0 };

/** One connection's or stream's share of the joined input. */
export class TurnInput {
  /** Bytes that wait for the end of the turn. */
  length = 0;
  readonly deliver: (data: Buffer) => void;

  /** @param deliver gets borrowed bytes */
  constructor(deliver: (data: Buffer) => void) {
    this.deliver = deliver;
  }

  /** Appends the start of `PIECE`. */
  add(bytes: number): void {
    const start = turn.usedBytes;
    const last = runs.at(-1);
    this.length += bytes;
    if (start + bytes > JOINED.length) {
      runs.push({ input: this, memory: Buffer.from(PIECE.subarray(0, bytes)), start: 0, end: bytes });
    } else {
      turn.usedBytes += PIECE.copy(JOINED, start, 0, bytes);
      if (last?.input === this && last.memory === JOINED) last.end = turn.usedBytes;
      else runs.push({ input: this, memory: JOINED, start, end: turn.usedBytes });
    }
    if (turn.usedBytes + PIECE.length > JOINED.length) deliverAll();
    else if (!turn.isScheduled) {
      turn.isScheduled = true;
      setImmediate(endTurn);
    }
  }

  /** Delivers the waiting bytes now, for example before the end of input. */
  flush(): void {
    if (this.length > 0) deliverAll();
  }

  /** Returns copies of the waiting bytes, which are then not delivered. */
  take(): readonly Buffer[] {
    if (this.length === 0) return [];
    return runs.filter(({ input }) => input === this).map((run) => Buffer.from(takeRun(run, this)));
  }
}

function takeRun(run: Run, input: TurnInput): Buffer {
  run.input = null;
  input.length -= run.end - run.start;
  return run.memory.subarray(run.start, run.end);
}

function endTurn(): void {
  turn.isScheduled = false;
  deliverAll();
}

/** Input that arrives meanwhile goes behind the bytes in use, and the loop includes it. */
function deliverAll(): void {
  if (turn.isDelivering) return;
  turn.isDelivering = true;
  try {
    for (const run of runs) {
      const { input } = run;
      input?.deliver(takeRun(run, input));
    }
    runs.length = 0;
    turn.usedBytes = 0;
  } finally {
    turn.isDelivering = false;
  }
}
