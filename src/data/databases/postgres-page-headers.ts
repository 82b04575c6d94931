import { BLOCK_BYTES, sizeIn } from '../../lib/tar-header.ts';

const PAGE_BYTES = 8_192;
const NAME_BYTES = 100;
/** pd_pagesize_version. https://www.postgresql.org/docs/15/storage-page-layout.html */
const VERSION_OFFSET = 18;
/** A new page has zeros. No concurrent write produces any other value. */
const VERSIONS: ReadonlySet<number> = new Set([0, PAGE_BYTES + 4]);
const RELATION = /^(?:\.\/)?(?:base\/\d+|global)\/\d+(?:\.\d+)?$/;

/**
 * Finds overwritten pages in the archive of `pg_basebackup`. That program misses them: it takes the garbage in their
 * headers for a change made during the backup, and skips their checksums.
 */
export class PageHeaders {
  #rest: Buffer = Buffer.alloc(0);
  #isRelation: boolean = false;
  #offset: number = 0;
  #size: number = 0;

  /** Takes the archive's next bytes, and tells whether the pages that begin in them look like pages. */
  areSound(chunk: Uint8Array): boolean {
    const bytes = Buffer.concat([this.#rest, chunk]);
    let at = 0;
    for (; at + BLOCK_BYTES <= bytes.length; at += BLOCK_BYTES) {
      if (this.#offset >= this.#size) {
        this.#beginFile(bytes.subarray(at, at + BLOCK_BYTES));
        continue;
      }
      const isHeader = this.#isRelation && this.#offset % PAGE_BYTES === 0;
      if (isHeader && !VERSIONS.has(bytes.readUInt16LE(at + VERSION_OFFSET))) return false;
      this.#offset += BLOCK_BYTES;
    }
    this.#rest = bytes.subarray(at);
    return true;
  }

  #beginFile(header: Buffer): void {
    const [name = ''] = header.toString('latin1', 0, NAME_BYTES).split('\0');
    this.#isRelation = RELATION.test(name);
    this.#offset = 0;
    // An empty header ends the archive.
    this.#size = name === '' ? Infinity : sizeIn(header);
  }
}
