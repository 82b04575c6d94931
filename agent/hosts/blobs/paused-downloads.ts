import type { BlobId } from '../../../src/ids.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import type { PartialBlob } from './partial-blob.ts';

const KEPT_MS = 3_600_000;
/** Each holds an open file and disk space. */
const PAUSED_MAX = 4;

/** Keeps what interrupted downloads have received, so that the next attempt resumes. */
export class PausedDownloads {
  readonly #paused = new Map<BlobId, { readonly blob: PartialBlob; readonly timer: NodeJS.Timeout }>();
  readonly #tasks: Tasks;

  constructor(tasks: Tasks) {
    this.#tasks = tasks;
  }

  keep(id: BlobId, blob: PartialBlob): void {
    this.#drop(id);
    this.#paused.set(id, { blob, timer: setTimeout(() => this.#drop(id), KEPT_MS).unref() });
    for (const old of [...this.#paused.keys()].slice(0, -PAUSED_MAX)) this.#drop(old);
  }

  take(id: BlobId): PartialBlob | undefined {
    const paused = this.#paused.get(id);
    this.#paused.delete(id);
    clearTimeout(paused?.timer);
    return paused?.blob;
  }

  clear(): void {
    for (const id of this.#paused.keys()) this.#drop(id);
  }

  #drop(id: BlobId): void {
    const blob = this.take(id);
    if (blob !== undefined) this.#tasks.run('discard partial blob', () => blob.draft.discard());
  }
}
