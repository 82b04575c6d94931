import type { LineHelper } from '../../lib/docker/line-helper.ts';
import { LOOK_SECONDS_MAX } from './look-script.ts';
import { deviceOf } from '../../lib/files/device-of.ts';

/** `list` also finds out whether the folder is empty, which may wake a disk. */
export type Depth = 'stat' | 'list';

type Lines = readonly string[];
type Look = PromiseWithResolvers<Lines> & { readonly id: string; readonly lines: string[] };

/**
 * Looks at paths through another process. A call into a dead mount may never return, and four of those would use up the
 * agent's thread pool. A path gets no new look while one hangs, so processes do not pile up either.
 */
export class Looker implements Disposable {
  readonly #start: () => Promise<LineHelper>;
  readonly #waitMs: number;
  /** By request and device. */
  readonly #looks = new Map<string, Look>();
  #helper: Promise<LineHelper> | null = null;
  #count = 0;
  #isClosed = false;

  constructor(start: () => Promise<LineHelper>, waitMs: number = LOOK_SECONDS_MAX * 1_000) {
    this.#start = start;
    this.#waitMs = waitMs;
  }

  /** Resolves with no lines if the path does not respond. Rejects if the helper fails. */
  async look(path: string, depth: Depth): Promise<Lines> {
    if (this.#isClosed) throw new Error('the agent is stopping');
    const { input } = await (this.#helper ??= this.#open());
    const request = `${depth}:${path}/`;
    // A look into a stuck FUSE program outlasts `umount -l`, so a new mount needs a new look.
    const key = `${request} ${deviceOf(path)}`;
    const running = this.#looks.get(key);
    if (running !== undefined) return await running.promise;
    this.#count += 1;
    const look: Look = { ...Promise.withResolvers<Lines>(), id: String(this.#count), lines: [] };
    this.#looks.set(key, look);
    input.write(`${look.id}:${request}\n`);
    // After the agent itself was paused, an answer may be waiting to be read.
    const timer = setTimeout(() => setImmediate(() => look.resolve([])), this.#waitMs).unref();
    return await look.promise.finally(() => clearTimeout(timer));
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#helper?.then(({ input }) => input.destroy()).catch(() => undefined);
  }

  #open(): Promise<LineHelper> {
    const helper = this.#start();
    const forget = (): void => {
      this.#helper = null;
      for (const { reject } of this.#looks.values()) reject(new Error('the helper has exited'));
      this.#looks.clear();
    };
    helper.then((started) => this.#read(started)).then(forget, forget);
    return helper;
  }

  async #read({ lines }: LineHelper): Promise<void> {
    for await (const line of lines) {
      const [id, text = ''] = line.split(/ (.*)/s);
      const [key = '', look] = this.#looks.entries().find(([, each]) => each.id === id) ?? [];
      look?.lines.push(text);
      if (text !== 'end') continue;
      look?.resolve(look.lines);
      this.#looks.delete(key);
    }
  }
}
