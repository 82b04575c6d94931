import { addAbortListener, once } from 'node:events';
import { existsSync } from 'node:fs';
import { extname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { run, UNTIL_STUCK } from '../../outside/run.ts';
import { PlatformError } from '../../src/errors.ts';
import type { ThreadData, TreeFailure, TreeRequest, TreeSetup, TreeState } from './protocol.ts';

const MAIN = join(import.meta.dirname, `main${extname(import.meta.filename)}`);

/** The agent's end of main.ts. Disposing of it deletes the tree. */
export class TreeThread implements AsyncDisposable {
  readonly #dir: string;
  readonly #signal: AbortSignal;
  readonly #worker: Worker;
  readonly #listener: Disposable;
  readonly #exited: Promise<TreeFailure>;

  constructor(setup: TreeSetup, signal: AbortSignal) {
    const stop = new Int32Array(new SharedArrayBuffer(4));
    this.#dir = setup.dir;
    this.#signal = signal;
    this.#listener = addAbortListener(signal, () => Atomics.store(stop, 0, 1));
    this.#worker = new Worker(MAIN, {
      workerData: { ...setup, stop } satisfies ThreadData,
      // Early versions of Node 24 warn about node:sqlite.
      execArgv: ['--disable-warning=ExperimentalWarning'],
      resourceLimits: { maxYoungGenerationSizeMb: 8 },
    });
    const failure = (cause: unknown): TreeFailure =>
      new PlatformError('internal', `The thread that reads the volume has ended: ${String(cause)}`);
    this.#exited = once(this.#worker, 'exit').then(failure, failure);
  }

  async ask(request: TreeRequest): Promise<TreeState> {
    this.#worker.postMessage(request, []);
    const answered = once(this.#worker, 'message').then(([answer]) => answer as TreeState | TreeFailure);
    const answer = await Promise.race([answered, this.#exited]);
    if (!('code' in answer)) return answer;
    this.#signal.throwIfAborted();
    throw new PlatformError(answer.code, answer.message, answer.hint ? { hint: answer.hint } : {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listener[Symbol.dispose]();
    this.#worker.postMessage({ tag: 'close' } satisfies TreeRequest, []);
    await this.#exited;
    await removeTree(this.#dir);
  }
}

/** Node's `rm` keeps whole folders in memory. Only folders may be made writable, because the files are the volume's own. */
export async function removeTree(dir: string): Promise<void> {
  if (!existsSync(dir)) return;
  await run('find', [dir, ...'-type d ! -perm -700 -exec chmod u+rwx {} ;'.split(' ')], UNTIL_STUCK);
  await run('rm', ['-rf', '--', dir], UNTIL_STUCK);
}
