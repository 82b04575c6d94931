import { valueOf, type Header } from '../http1/http-syntax.ts';

const ENTRIES_MAX = 256;
const BYTES_MAX = 2 * 1024 * 1024;
const BODY_BYTES_MAX = 256 * 1024;
const PERSONAL = /\b(?:private|no-store)\b/i;

type Entry = { readonly content: Buffer; readonly gzip: Buffer };

/** Names a body that the app will probably send again, such as a script. Null for any other. */
export function gzipKey(host: string, headers: readonly Header[], bytes: number): string | null {
  const version = valueOf(headers, 'etag') ?? valueOf(headers, 'last-modified');
  if (version === null || bytes > BODY_BYTES_MAX) return null;
  return PERSONAL.test(valueOf(headers, 'cache-control') ?? '') ? null : `${host} ${bytes} ${version}`;
}

/**
 * Keeps the compressed form of recent bodies. The app still answers every request, and its body must match byte for
 * byte, so a wrong ETag costs only time.
 */
export class GzipMemory {
  /** Oldest first. Null for a key that came only once, as most ETags of generated pages do. */
  readonly #entries = new Map<string, Entry | null>();
  #bytes = 0;

  find(key: string, content: Buffer): Buffer | null {
    const entry = this.#entries.get(key);
    return entry?.content.equals(content) === true ? entry.gzip : null;
  }

  offer(key: string, content: Buffer, gzip: Buffer): void {
    const entry = this.#delete(key) ? { content: copyOf(content), gzip: copyOf(gzip) } : null;
    this.#entries.set(key, entry);
    this.#bytes += bytesOf(entry);
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= ENTRIES_MAX && this.#bytes <= BYTES_MAX) return;
      this.#delete(oldest);
    }
  }

  #delete(key: string): boolean {
    this.#bytes -= bytesOf(this.#entries.get(key) ?? null);
    return this.#entries.delete(key);
  }
}

/** A buffer from Node's pool would keep the whole pool. */
function copyOf(bytes: Buffer): Buffer {
  return Buffer.alloc(bytes.length, bytes);
}

function bytesOf(entry: Entry | null): number {
  return entry === null ? 0 : entry.content.length + entry.gzip.length;
}
