import { addAbortListener, once } from 'node:events';
import { extname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { PlatformError } from '../../../src/errors.ts';
import type { ThreadData, TreeFailure, TreeRequest, TreeSetup, TreeState, WatchSetup } from './protocol.ts';
import { removeTree } from '../../lib/files/remove-tree.ts';

/** The agent's end of main.ts or watch-main.ts. Disposing of it deletes the tree. */
export class TreeThread<Request = TreeRequest, State extends object = TreeState> implements AsyncDisposable {
  readonly #dir: string;
  readonly #signal: AbortSignal;
  readonly #worker: Worker;
  readonly #listener: Disposable;
  readonly #exited: Promise<TreeFailure>;

  constructor(setup: TreeSetup | WatchSetup, signal: AbortSignal, main: 'main' | 'watch-main' = 'main') {
    const stop = new Int32Array(new SharedArrayBuffer(4));
    this.#dir = setup.dir;
    this.#signal = signal;
    this.#listener = addAbortListener(signal, () => Atomics.store(stop, 0, 1));
    this.#worker = new Worker(join(import.meta.dirname, main + extname(import.meta.filename)), {
      workerData: { ...setup, stop } satisfies ThreadData<typeof setup>,
      // Early versions of Node 24 warn about node:sqlite.
      execArgv: ['--disable-warning=ExperimentalWarning'],
      resourceLimits: { maxYoungGenerationSizeMb: 8 },
    });
    const failure = (cause: unknown): TreeFailure =>
      new PlatformError('internal', `The thread that reads the volume has ended: ${String(cause)}`);
    this.#exited = once(this.#worker, 'exit').then(failure, failure);
  }

  async ask(request: Request): Promise<State> {
    this.#worker.postMessage(request, []);
    const answered = once(this.#worker, 'message').then(([answer]) => answer as State | TreeFailure);
    const answer: State | TreeFailure = await Promise.race([answered, this.#exited]);
    if (!isFailure(answer)) return answer;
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

function isFailure(answer: object): answer is TreeFailure {
  return 'code' in answer;
}
