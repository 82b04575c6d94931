import { existsSync } from 'node:fs';
import type { AppId, JobId } from '../../../src/ids.ts';
import type { Endings, Failure } from '../../../src/interfaces/endings.ts';
import type { EndingNote } from '../../../src/monitoring/endings/ending.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import { anyReply } from '../../lib/peer-service/service.ts';
import type { EndingParts, EndingStore } from './ending-store.ts';

/** Loads the store at its first use, so that it costs nothing on a host where nothing has failed. */
export class AgentEndings implements Endings, AsyncDisposable {
  readonly #parts: EndingParts;
  #store: Promise<EndingStore> | null = null;

  constructor(parts: EndingParts) {
    this.#parts = parts;
    serve(parts.mesh, { name: 'endings', request: anyReply, reply: anyReply }, async (request, from) =>
      (await this.#open()).answer(request, from),
    );
  }

  /** Goes on to copy and expire what the last agent has stored. */
  async resume(): Promise<void> {
    if (existsSync(this.#parts.folder)) await this.#open();
  }

  note(note: EndingNote): void {
    void this.#write((store) => store.note(note));
  }

  async failures(app: AppId | null): Promise<readonly Failure[]> {
    return (await this.#open()).failures(app);
  }

  async runLines(app: AppId, job: JobId): Promise<ReadonlyMap<string, readonly string[]>> {
    return (await this.#open()).runLines(app, job);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#store !== null) await this.#write((store) => store.save());
  }

  async #write(work: (store: EndingStore) => unknown): Promise<void> {
    try {
      await work(await this.#open());
    } catch (err) {
      this.#parts.log.warn({ err }, 'failed to keep last lines');
    }
  }

  #open(): Promise<EndingStore> {
    this.#store ??= import('./ending-store.ts').then((loaded) => loaded.EndingStore.open(this.#parts));
    return this.#store;
  }
}
