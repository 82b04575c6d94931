import { replaceFile, replaceFileSync, type ReplaceOptions } from '../../../outside/replace.ts';

/**
 * Saves a small state that no answer depends on. A write on the main thread would stall the agent for as long as the
 * disk's journal is busy. Only the newest text waits for a write that is under way.
 */
export class StateFile {
  readonly #path: string;
  readonly #onError: (error: unknown) => void;
  readonly #options: ReplaceOptions;
  #unsaved: string | null = null;
  #writing: Promise<void> = Promise.resolve();

  constructor(path: string, onError: (error: unknown) => void, options: ReplaceOptions = {}) {
    this.#path = path;
    this.#onError = onError;
    this.#options = options;
  }

  save(text: string): void {
    const isWriting = this.#unsaved !== null;
    this.#unsaved = text;
    if (!isWriting) this.#writing = this.#write();
  }

  saved(): Promise<void> {
    return this.#writing;
  }

  /** For a stop that cannot wait. Blocks the process. */
  saveLast(text: string): void {
    if (this.#unsaved !== null) this.#unsaved = text;
    try {
      replaceFileSync(this.#path, text, { ...this.#options, draft: `${this.#path}.last` });
    } catch (error) {
      this.#onError(error);
    }
  }

  async #write(): Promise<void> {
    while (this.#unsaved !== null) {
      const text: string = this.#unsaved;
      await replaceFile(this.#path, text, this.#options).catch(this.#onError);
      if (this.#unsaved === text) this.#unsaved = null;
    }
  }
}
