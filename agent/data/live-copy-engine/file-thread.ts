import { extname, join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import type { Classes, Request, Response } from './files/thread-main.ts';

type Method<T, K extends keyof T> = Extract<T[K], (...values: never[]) => unknown>;

/** An object in the thread. A failed call closes it, because its memory may be ahead of its disk. */
export interface Remote<T> {
  isClosed(): boolean;
  call<K extends keyof T & string>(
    method: K,
    ...values: Parameters<Method<T, K>>
  ): Promise<ReturnType<Method<T, K>>>;
  /** Like `call`, but moves the memory of the first argument to the thread. */
  hand<K extends keyof T & string>(
    method: K,
    ...values: Parameters<Method<T, K>>
  ): Promise<ReturnType<Method<T, K>>>;
  close(): Promise<void>;
}

type Running = { readonly worker: Worker; readonly waiting: PromiseWithResolvers<unknown>[] };

/** Keeps blocking file work off the agent's event loop. The thread ends with its last object. */
export class FileThread {
  #running: Running | null = null;
  #lastObject = 0;
  #objects = 0;
  #bundle: Request[] | null = null;

  /** Sends the calls in one message, and gets their results in one. None of them may use `hand`. */
  together<T>(calls: readonly (() => Promise<T>)[]): Promise<T>[] {
    const bundle: Request[] = (this.#bundle = []);
    try {
      return calls.map((call) => call());
    } finally {
      this.#bundle = null;
      this.#running?.worker.postMessage(bundle, []);
    }
  }

  open<Kind extends keyof Classes>(
    kind: Kind,
    argument: ConstructorParameters<Classes[Kind]>[0],
  ): Remote<InstanceType<Classes[Kind]>> {
    const object = (this.#lastObject += 1);
    this.#objects += 1;
    let create: Request['create'] = { kind, argument };
    let closed: Promise<void> | null = null;
    const close = (): Promise<void> => (closed ??= this.#close(object));
    const send = async (method: string, values: unknown[], moved: ArrayBuffer[]): Promise<never> => {
      if (closed !== null) throw new Error('The files are closed');
      const response = this.#ask({ object, create, method, values }, moved);
      create = null;
      try {
        return (await response) as never;
      } catch (error) {
        await close();
        throw error;
      }
    };
    return {
      call: (method, ...values) => send(method, values, []),
      hand: (method, ...values) =>
        send(method, values, [((values as unknown[])[0] as Uint8Array<ArrayBuffer>).buffer]),
      close,
      isClosed: () => closed !== null,
    };
  }

  async #close(object: number): Promise<void> {
    // This fails if the object was never created.
    if (this.#running !== null)
      await this.#ask({ object, create: null, method: 'close', values: [] }).catch(() => undefined);
    this.#objects -= 1;
    if (this.#objects > 0) return;
    const running = this.#running;
    this.#running = null;
    await running?.worker.terminate();
  }

  #ask(request: Request, moved: ArrayBuffer[] = []): Promise<unknown> {
    const { worker, waiting } = (this.#running ??= this.#start());
    const response = Promise.withResolvers<unknown>();
    waiting.push(response);
    if (this.#bundle === null) worker.postMessage([request], moved);
    else this.#bundle.push(request);
    return response.promise;
  }

  #start(): Running {
    const threads = process.getBuiltinModule('node:worker_threads');
    const main = join(import.meta.dirname, 'files', `thread-main${extname(import.meta.filename)}`);
    const worker = new threads.Worker(main, {
      execArgv: ['--disable-warning=ExperimentalWarning'],
      resourceLimits: { maxYoungGenerationSizeMb: 8 },
    });
    const waiting: Running['waiting'] = [];
    worker.on('message', (responses: readonly Response[]) => {
      for (const response of responses) {
        if ('error' in response) waiting.shift()?.reject(Object.assign(new Error(), response.error));
        else waiting.shift()?.resolve(response.value);
      }
    });
    worker.on('error', (error) => {
      if (this.#running?.worker === worker) this.#running = null;
      for (const { reject } of waiting.splice(0)) reject(error);
    });
    return { worker, waiting };
  }
}
