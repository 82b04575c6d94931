import { once, addAbortListener } from 'node:events';
import type { Readable, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { Child, NO_DEADLINE, type RunError } from '../../../outside/run.ts';
import { PlatformError } from '../../../src/errors.ts';
import { missingProgram } from '../../lib/processes/missing-program.ts';
import { asBulk } from '../../lib/processes/as-bulk.ts';

/** Concurrent programs per agent. */
const PROGRAMS_MAX = 8;
const SAID_LENGTH_MAX = 2_000;
/** Idle timeout. The total time depends on the size of the database, so it is not limited. */
const SILENCE_MS = 120_000;

/** A running program, on this host or inside a dyno. */
export type Running = {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Resolves to null on success, the program's error output on failure, or an Error if it could not run. */
  readonly ended: Promise<Error | string | null>;
  kill(): void;
};

/** Whether the server is working for a silent program, for example on a large index. Never rejects. */
export type IsBusy = () => Promise<boolean>;

/** Starts a program on this host. */
export function startHere(
  path: string,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
  isBulk: boolean = false,
): Running {
  const { PATH = '', HOME = '/' } = process.env;
  const child = new Child(path, args, {
    ...NO_DEADLINE,
    ...(isBulk && asBulk()),
    env: { PATH, HOME, LC_ALL: 'C.UTF-8', ...env },
  });
  const ended = child.ended.then(
    () => null,
    (error: RunError) =>
      error.tag === 'failed' ? error.stderr.slice(0, SAID_LENGTH_MAX) : (missingProgram(error) ?? error),
  );
  return { stdin: child.stdin, stdout: child.stdout, ended, kill: () => child.kill() };
}

let runningCount = 0;

function mustHaveRoom(name: string): void {
  if (runningCount < PROGRAMS_MAX) return;
  throw new PlatformError(
    'rate_limit',
    `Cannot run ${name}: this host has reached its limit of ${PROGRAMS_MAX} concurrent dumps and restores`,
    {
      hint: 'Try again later, or use another host',
    },
  );
}

/** Supervises a database's client program: concurrency limit, idle timeout, cancellation and errors. */
export class Program implements Disposable {
  readonly #running: Running;
  readonly #name: string;
  readonly #ended: Promise<PlatformError | null>;
  readonly #signal: AbortSignal;
  #silence: NodeJS.Timeout;
  #isSilent = false;
  /** Ends a wait for stdin. A race with `#ended` would keep memory for each wait. */
  readonly #over = new AbortController();
  #moves = 0;
  readonly #isBusy: IsBusy;

  /** @throws PlatformError `rate_limit` */
  static async start(
    name: string,
    start: () => Running | Promise<Running>,
    signal: AbortSignal,
    isBusy: IsBusy = () => Promise.resolve(false),
  ): Promise<Program> {
    signal.throwIfAborted();
    mustHaveRoom(name);
    runningCount += 1;
    try {
      return new Program(name, await start(), signal, isBusy);
    } catch (error) {
      runningCount -= 1;
      throw error;
    }
  }

  private constructor(name: string, running: Running, signal: AbortSignal, isBusy: IsBusy) {
    this.#isBusy = isBusy;
    this.#name = name;
    this.#signal = signal;
    this.#running = running;
    this.#silence = setTimeout(() => void this.#onSilence(), SILENCE_MS);
    // The program's error output explains a closed stdin better than EPIPE does.
    this.#running.stdin.on('error', () => {});
    this.#ended = this.#running.ended.then((end) => (end === null ? null : this.#failure(end)));
    const onAbort = addAbortListener(signal, () => this.#kill());
    void this.#ended.then(() => {
      runningCount -= 1;
      this.#over.abort();
      clearTimeout(this.#silence);
      onAbort[Symbol.dispose]();
    });
  }

  /** Streams stdout. Ending the iteration early kills the program. */
  async *output(): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      for await (const chunk of this.#running.stdout) {
        this.#moved();
        yield chunk as Uint8Array;
      }
      await this.#end();
    } finally {
      this.#kill();
    }
  }

  /** Runs the program on `input` until it exits. Only `onOutput` sees its output. */
  async consume(input: AsyncIterable<Uint8Array>, onOutput?: (chunk: Buffer) => void): Promise<void> {
    const { stdout } = this.#running;
    const read = onOutput && finished(stdout.on('data', onOutput)).catch(() => null);
    stdout.resume();
    await this.take(input);
    await this.#end();
    await read;
  }

  #moved(): void {
    this.#moves += 1;
    this.#silence.refresh();
  }

  /** Writes all of `source` to stdin, unless the program exits first. */
  async take(source: AsyncIterable<Uint8Array>): Promise<void> {
    const { stdin } = this.#running;
    const over = this.#over.signal;
    for await (const chunk of source) {
      this.#moved();
      if (over.aborted || stdin.destroyed) break;
      if (!stdin.write(chunk)) await once(stdin, 'drain', { signal: over }).catch(() => null);
      if (over.aborted) break;
    }
    stdin.end();
  }

  /**
   * Closes stdin and waits for the exit.
   * @throws PlatformError with the program's error output if it failed
   */
  async #end(): Promise<void> {
    this.#running.stdin.end();
    // Building indexes can take an hour without output, so only the caller's signal limits this wait.
    this.#moves += 1;
    clearTimeout(this.#silence);
    const failure = await this.#ended;
    this.#signal.throwIfAborted();
    if (failure !== null) throw failure;
  }

  [Symbol.dispose](): void {
    this.#kill();
  }

  #kill(): void {
    if (!this.#over.signal.aborted) this.#running.kill();
  }

  async #onSilence(): Promise<void> {
    const before = this.#moves;
    const isBusy = await this.#isBusy();
    if (this.#over.signal.aborted || this.#moves !== before) return;
    if (isBusy) return this.#moved();
    this.#isSilent = true;
    this.#kill();
  }

  #failure(end: Error | string): PlatformError {
    const options = typeof end === 'string' ? {} : { cause: end };
    if (this.#isSilent) {
      return new PlatformError(
        'timeout',
        `${this.#name} stalled: no data transferred for ${SILENCE_MS / 1_000} s`,
        {
          hint: 'The app may be holding a lock. Run `kith maintenance:on -a APP`, stop its dynos and try again',
          ...options,
        },
      );
    }
    if (end instanceof PlatformError) return end;
    const said = (typeof end === 'string' ? end : end.message) || 'no error output';
    if (/version mismatch|unsupported version/i.test(said)) {
      return new PlatformError('unavailable', `${this.#name} on this host is too old: ${said}`, {
        hint: 'Install a newer `postgresql-client` on that host, or use another host',
        ...options,
      });
    }
    return new PlatformError('invalid_params', `${this.#name} failed: ${said}`, options);
  }
}
