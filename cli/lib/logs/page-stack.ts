import { randomUUID } from 'node:crypto';
import { appendFileSync, closeSync, openSync, readSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const CHARS_IN_MEMORY_MAX = 2_000_000;

/** Reverses pages that arrive newest first. A long result waits in a file, so that memory stays flat. */
export class PageStack implements Disposable {
  readonly #pages: (string | { readonly at: number; readonly bytes: number })[] = [];
  #file: number | null = null;
  #fileBytes = 0;
  #chars = 0;

  push(lines: readonly string[]): void {
    const page = JSON.stringify(lines);
    this.#chars += page.length;
    if (this.#chars <= CHARS_IN_MEMORY_MAX) return void this.#pages.push(page);
    const bytes = Buffer.byteLength(page);
    appendFileSync(this.#open(), page);
    this.#pages.push({ at: this.#fileBytes, bytes });
    this.#fileBytes += bytes;
  }

  *reversed(): Generator<readonly string[]> {
    for (const page of this.#pages.toReversed())
      yield JSON.parse(typeof page === 'string' ? page : this.#read(page.at, page.bytes)) as string[];
  }

  [Symbol.dispose](): void {
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
  }

  #read(at: number, bytes: number): string {
    const buffer = Buffer.alloc(bytes);
    readSync(this.#open(), buffer, 0, bytes, at);
    return buffer.toString();
  }

  #open(): number {
    if (this.#file !== null) return this.#file;
    const path = join(tmpdir(), `kith-logs-${randomUUID()}`);
    this.#file = openSync(path, 'wx+', 0o600);
    // Without a name, the file ends with this process, also after Ctrl-C.
    unlinkSync(path);
    return this.#file;
  }
}
