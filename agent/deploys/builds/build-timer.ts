const SILENCE_MS = 15 * 60_000;
/** Stops a build that prints for ever, such as one that starts a server, because it blocks the queue. */
export const BUILD_MS_MAX = 120 * 60_000;

/** Limits the time that compiling may take. The signal's reason is a phrase for the user. */
export class BuildTimer implements Disposable {
  readonly #late = new AbortController();
  readonly signal: AbortSignal = this.#late.signal;
  readonly #silence: NodeJS.Timeout;
  readonly #total: NodeJS.Timeout;

  constructor(totalMs = BUILD_MS_MAX) {
    this.#silence = this.#abortAfter(SILENCE_MS, 'printed nothing for');
    this.#total = this.#abortAfter(totalMs, 'took longer than');
  }

  noteProgress(): void {
    this.#silence.refresh();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#silence);
    clearTimeout(this.#total);
  }

  #abortAfter(ms: number, what: string): NodeJS.Timeout {
    return setTimeout(() => this.#late.abort(`the build ${what} ${ms / 60_000} minutes`), ms);
  }
}
