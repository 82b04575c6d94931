import { Duplex } from 'node:stream';
import { asError, PlatformError } from '../../../src/errors.ts';
import {
  encodeFrame,
  FRAME,
  framesOf,
  FrameDecoder,
  parseResize,
  type Exit,
  type FrameType,
} from '../../../src/api/dynos/attach-frames.ts';
import { noteSpentBuffers } from '../../lib/processes/spent-buffers.ts';
import { whenDrained } from '../../lib/waiting/when-drained.ts';

/** Client events other than input. */
export type AttachControl = {
  resize(columns: number, rows: number): void;
  /** Called at most once, if the client disconnects, never attaches, or breaks the stream before the process exits. */
  hangUp(why: 'left' | 'absent'): void;
};

/**
 * `idleMs`: close the stream after this long without input or output.
 * `flushMs`: how long to wait for more output after the process exits.
 */
export type AttachLimits = { readonly idleMs: number; readonly flushMs: number };

// https://devcenter.heroku.com/articles/one-off-dynos#timeout
const LIMITS: AttachLimits = { idleMs: 3_600_000, flushMs: 5_000 };

/**
 * Wraps an attached process in the frame protocol. Sends its output as data frames, followed by an exit frame. Decodes
 * incoming frames into keystrokes, resizes and end of input. Back-pressure applies in both directions.
 */
export class AttachStream extends Duplex {
  readonly #stdio: Duplex;
  readonly #control: AttachControl;
  readonly #limits: AttachLimits;
  readonly #decoder = new FrameDecoder();
  /** Reassembles output that is already framed, so that the final frame never lands inside a partial one. */
  readonly #output: FrameDecoder | null;
  readonly #idle: NodeJS.Timeout;
  #flush: NodeJS.Timeout | null = null;
  /** The final exit or error frame, once known. */
  #last: Buffer | null = null;
  #isOver = false;
  #isHungUp = false;

  /** @param isSplit whether `stdio` already emits frames; see `SplitOutput` */
  constructor(stdio: Duplex, control: AttachControl, limits: AttachLimits = LIMITS, isSplit = false) {
    super();
    this.#output = isSplit ? new FrameDecoder() : null;
    this.#stdio = stdio;
    this.#control = control;
    this.#limits = limits;
    this.#idle = setTimeout(() => this.#closeIdle(), limits.idleMs).unref();
    stdio.on('data', (chunk: Buffer) => {
      this.#idle.refresh();
      this.#flush?.refresh();
      // The bytes are copied into a frame, and again to be encrypted.
      noteSpentBuffers(3 * chunk.length);
      this.#say(chunk);
    });
    stdio.on('error', () => stdio.destroy());
    // Invalid client input must not crash the agent if there is no error listener. The owner still gets `close`.
    this.on('error', () => undefined);
  }

  #say(chunk: Buffer): void {
    if (this.#isOver) return;
    const frames = this.#output?.push(chunk) ?? [{ type: FRAME.data, payload: chunk }];
    for (const { type, payload } of frames) {
      if (!this.push(framesOf(type, payload))) this.#stdio.pause();
    }
  }

  /** Sends the exit frame after all of the process's output. */
  exit(exit: Exit): void {
    this.#finish(FRAME.exit, exit);
  }

  /** Sends an error frame instead, when the exit status is unknown. */
  fail(error: PlatformError): void {
    this.#finish(FRAME.error, error.toRecord());
  }

  #finish(type: FrameType, payload: object): void {
    if (this.#last !== null || this.destroyed) return;
    this.#last = encodeFrame(type, payload);
    const stdio = this.#stdio;
    if (stdio.readableEnded || stdio.destroyed) {
      this.#conclude();
      return;
    }
    stdio.once('end', () => this.#conclude()).once('close', () => this.#conclude());
    // A child process may keep the output open.
    this.#flush = setTimeout(() => this.#onSilence(), this.#limits.flushMs).unref();
  }

  /** A stream paused by back-pressure may still have output, so keep waiting. */
  #onSilence(): void {
    if (this.#stdio.isPaused()) this.#flush?.refresh();
    else this.#conclude();
  }

  #conclude(): void {
    if (this.#isOver || this.destroyed) return;
    this.#isOver = true;
    this.#stopTimers();
    this.push(this.#last);
    this.push(null);
    this.#stdio.destroy();
  }

  #closeIdle(): void {
    this.#hangUp('left');
    this.#last ??= encodeFrame(FRAME.error, idleError(this.#limits.idleMs).toRecord());
    this.#conclude();
    // An idle client may never read the final frame.
    setTimeout(() => this.destroy(), this.#limits.flushMs).unref();
  }

  override _read(): void {
    this.#stdio.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#idle.refresh();
    try {
      for (const { type, payload } of this.#decoder.push(chunk)) this.#take(type, payload);
    } catch (error) {
      done(asError(error));
      return;
    }
    whenDrained(this.#stdio, done);
  }

  #take(type: FrameType, payload: Buffer): void {
    if (type === FRAME.absent) this.#hangUp('absent');
    if (this.#stdio.destroyed || this.#stdio.writableEnded) return;
    if (type === FRAME.data) this.#stdio.write(payload);
    else if (type === FRAME.eof) this.#stdio.end();
    else if (type === FRAME.resize) {
      const { columns, rows } = parseResize(payload);
      this.#control.resize(columns, rows);
    }
  }

  /** End of input has its own frame, so the end of the stream means that the client disconnected. */
  override _final(done: (error?: Error | null) => void): void {
    done();
    if (!this.#isOver) this.destroy();
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#stopTimers();
    this.#hangUp('left');
    this.#stdio.destroy();
    done(error);
  }

  #hangUp(why: 'left' | 'absent'): void {
    if (this.#isOver || this.#isHungUp) return;
    this.#isHungUp = true;
    this.#control.hangUp(why);
  }

  #stopTimers(): void {
    clearTimeout(this.#idle);
    if (this.#flush !== null) clearTimeout(this.#flush);
  }
}

function idleError(idleMs: number): PlatformError {
  const minutes = Math.round(idleMs / 60_000);
  return new PlatformError('timeout', `Closed after ${minutes} minutes without input or output`, {
    hint: 'Use `kith run:detached -a APP COMMAND` for commands that run unattended',
  });
}
