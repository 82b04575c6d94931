const BLOCK_BYTES = 512;
const DISK_BLOCK_BYTES = 4_096;
/** Docker rejects longer pax records and names. */
const PAX_BYTES_MAX = 1024 ** 2;
/** Links, devices, folders and pipes. No content follows them, even if they state a size. */
const HEADER_ONLY = '123456';
/** Long targets of links, and global pax records. */
const RECORDS = 'Kg';

type Wanted = { readonly tag: 'header' | 'pax' | 'name' | 'sparse-map'; readonly bytes: number };
const HEADER: Wanted = { tag: 'header', bytes: BLOCK_BYTES };

/**
 * Estimates the disk space that the Docker Engine needs for a tar, as it streams by. That can be far more than its
 * length: the Engine fills the holes of sparse files with zeros, and a small file takes a whole disk block.
 * Unlike a tar reader, this keeps no entry and rejects nothing, because only the Engine decides what is valid.
 * @see https://www.gnu.org/software/tar/manual/html_node/Sparse-Formats.html
 */
export class TarMeter {
  tarBytes = 0;
  #extraBytes = 0;
  /** Null after the end of the archive, or an invalid header. */
  #wanted: Wanted | null = HEADER;
  #gathered: Buffer[] = [];
  #gatheredBytes = 0;
  /** Content to pass before the next header. */
  #skipBytes = 0;
  #pax: ReadonlyMap<string, string> = new Map();
  #longName = '';

  get diskBytes(): number {
    return this.tarBytes + this.#extraBytes;
  }

  add(chunk: Buffer): void {
    this.tarBytes += chunk.length;
    for (let at = 0; at < chunk.length && this.#wanted !== null;) {
      const wanted = this.#wanted;
      const skipped = wanted.tag === 'header' ? Math.min(this.#skipBytes, chunk.length - at) : 0;
      this.#skipBytes -= skipped;
      const piece = chunk.subarray(at + skipped, at + skipped + wanted.bytes - this.#gatheredBytes);
      at += skipped + piece.length;
      if (piece.length > 0) this.#gathered.push(piece);
      this.#gatheredBytes += piece.length;
      if (this.#gatheredBytes < wanted.bytes) continue;
      const whole = Buffer.concat(this.#gathered);
      this.#gathered = [];
      this.#gatheredBytes = 0;
      this.#wanted = this.#read(wanted, whole);
    }
  }

  /** Returns what follows. */
  #read({ tag }: Wanted, bytes: Buffer): Wanted | null {
    if (tag === 'header') return this.#readHeader(bytes);
    if (tag === 'sparse-map') return bytes[504] === 0 ? HEADER : { tag, bytes: BLOCK_BYTES };
    if (tag === 'name') this.#longName = textOf(bytes);
    else this.#pax = parsePax(bytes.toString('latin1'));
    return HEADER;
  }

  #readHeader(block: Buffer): Wanted | null {
    if (!hasChecksum(block)) return null;
    const type = block.toString('latin1', 156, 157);
    const stated = numberAt(block, 124, 12);
    if (type === 'x' || type === 'L') {
      this.#skipBytes = roundUp(stated, BLOCK_BYTES) - stated;
      return stated > PAX_BYTES_MAX ? null : { tag: type === 'x' ? 'pax' : 'name', bytes: stated };
    }
    if (RECORDS.includes(type)) {
      // Docker reads a global record as an entry, which uses up the records before it.
      if (type === 'g') this.#forgetRecords();
      this.#skipBytes = roundUp(stated, BLOCK_BYTES);
      return HEADER;
    }
    const ofPax = (key: string): number | null => {
      const text = this.#pax.get(key) ?? '';
      return /^(?:\+?\d+|-0+)$/.test(text) ? Number(text) : null;
    };
    // In the oldest format, only a final slash marks a folder.
    const name = this.#longName || this.#pax.get('path') || textOf(block.subarray(0, 100));
    const isFolder = type === '5' || (type === '\0' && (name === '' || name.endsWith('/')));
    const stored = isFolder || HEADER_ONLY.includes(type) ? 0 : (ofPax('size') ?? stated);
    const withHoles = [
      ofPax('GNU.sparse.size'),
      ofPax('GNU.sparse.realsize'),
      type === 'S' ? numberAt(block, 483, 12) : 0,
    ];
    const size = Math.max(isFolder ? 1 : stored, ...withHoles.map((each) => each ?? 0));
    this.#forgetRecords();
    this.#skipBytes = roundUp(stored, BLOCK_BYTES);
    this.#extraBytes += roundUp(size, DISK_BLOCK_BYTES) - this.#skipBytes;
    return type === 'S' && block[482] !== 0 ? { tag: 'sparse-map', bytes: BLOCK_BYTES } : HEADER;
  }

  #forgetRecords(): void {
    this.#pax = new Map();
    this.#longName = '';
  }
}

function textOf(field: Buffer): string {
  return field.toString('latin1').split('\0', 1)[0] ?? '';
}

/** Records have the form `LENGTH KEY=VALUE\n`. */
function parsePax(text: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (let rest = text; rest !== '';) {
    const [start = '', length = '0', key = ''] = /^\+?(\d+) ([^=]*)=/.exec(rest) ?? [];
    if (Number(length) <= start.length) break;
    values.set(key, rest.slice(start.length, Number(length) - 1));
    rest = rest.slice(Number(length));
  }
  return values;
}

/** Octal text, or big-endian binary if the first bit is set. */
function numberAt(block: Buffer, start: number, length: number): number {
  const field = block.subarray(start, start + length);
  if ((field[0] ?? 0) >= 0x80) return field.subarray(1).reduce((sum, byte) => sum * 256 + byte, 0);
  return Number.parseInt(/[0-7]+/.exec(field.toString('latin1'))?.[0] ?? '0', 8);
}

/** Old programs add up signed bytes. */
function hasChecksum(block: Buffer): boolean {
  let unsigned = 0;
  let signed = 0;
  for (let at = 0; at < BLOCK_BYTES; at += 1) {
    const byte = at >= 148 && at < 156 ? 0x20 : (block[at] ?? 0);
    unsigned += byte;
    signed += byte < 0x80 ? byte : byte - 0x100;
  }
  return [unsigned, signed].includes(numberAt(block, 148, 8));
}

function roundUp(bytes: number, unit: number): number {
  return Math.ceil(bytes / unit) * unit;
}
