import { Readable } from 'node:stream';
import { framesOf, FRAME } from '../../../../src/api/dynos/attach-frames.ts';

/** Combines a command's stdout and stderr into one stream of attach frames. Backpressure pauses both. */
export class SplitOutput extends Readable {
  readonly #sources: readonly Readable[];

  constructor(stdout: Readable, stderr: Readable) {
    super();
    this.#sources = [stdout, stderr];
    const open = new Set(this.#sources);
    for (const source of this.#sources) {
      const type = source === stdout ? FRAME.data : FRAME.stderr;
      source.on('data', (data: Buffer) => {
        if (!this.destroyed && !this.push(framesOf(type, data)))
          this.#sources.forEach((each) => each.pause());
      });
      // `close` follows.
      source.on('error', () => {});
      source.once('close', () => {
        open.delete(source);
        if (open.size === 0 && !this.destroyed) this.push(null);
      });
    }
  }

  override _read(): void {
    this.#sources.forEach((source) => source.resume());
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#sources.forEach((source) => source.destroy());
    done(error);
  }
}
