/*
 * LevelDB rewrites each record many times as it sorts them, and a ledger's history has ten records per op. So their texts
 * go into compressed blocks, in the order of writing, and only short pointers are sorted. A replaced text stays in its
 * block, which is why the parts that change all the time are not packed.
 */
import { hash } from 'node:crypto';
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { mustRead, type Records, type SnapshotDamage } from '../../../src/ledger/snapshots/records.ts';
import { isHistory } from '../../../src/ledger/snapshots/snapshot.ts';
import { KeyFilter } from './key-filter.ts';

const BLOCK_LENGTH = 32 * 1024;
const CACHED_BLOCKS_MAX = 8;
/** 84 bits. The chance of a collision in a million ops is below 1 in 10^11. */
const HASH_LENGTH = 14;
const FASTEST = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };

/** Stores one-line texts compactly in other records. */
export class PackedRecords implements Records {
  readonly #records: Records;
  readonly #salt: string;
  readonly #cached = new Map<string, readonly string[]>();
  #open: { readonly name: string; readonly lines: string[]; length: number } | null = null;
  #written: KeyFilter | null = null;

  /** @param salt keeps users from choosing keys that collide */
  constructor(records: Records, salt: string) {
    this.#records = records;
    this.#salt = salt;
  }

  get(key: string): string | undefined {
    if (!isHistory(key)) return this.#records.get(key);
    const hashed = this.#hash(key);
    const pointer = this.#written?.mayHave(hashed) === false ? undefined : this.#records.get(hashed);
    if (pointer === undefined) return undefined;
    const [block = '', line] = pointer.split('.');
    return this.#linesOf(block)[Number(line)];
  }

  set(key: string, text: string): void {
    if (!isHistory(key)) return this.#records.set(key, text);
    const block = (this.#open ??= { name: this.#nextName(), lines: [], length: 0 });
    const hashed = this.#hash(key);
    this.#written?.add(hashed);
    this.#records.set(hashed, `${block.name}.${block.lines.length}`);
    block.lines.push(text);
    block.length += text.length;
    if (block.length >= BLOCK_LENGTH) this.flush();
  }

  onDamage(damage: SnapshotDamage): void {
    this.#records.onDamage?.(damage);
  }

  /** Must precede each commit. */
  flush(): void {
    if (this.#open === null) return;
    const { name, lines } = this.#open;
    this.#records.set(keyOfBlock(name), zstdCompressSync(lines.join('\n'), FASTEST).toString('base64'));
    this.#open = null;
  }

  /**
   * If nothing is packed yet, answers for absent keys from memory until disposed. Most reads of a rebuild are for such
   * keys, and LevelDB rewrites a table after about a hundred misses.
   */
  filterMisses(): Disposable {
    if (this.#records.get('blocks') === undefined) this.#written = new KeyFilter();
    return { [Symbol.dispose]: () => void (this.#written = null) };
  }

  #nextName(): string {
    const name = (parseInt(this.#records.get('blocks') ?? '0', 36) + 1).toString(36);
    this.#records.set('blocks', name);
    return name;
  }

  #linesOf(name: string): readonly string[] {
    if (name === this.#open?.name) return this.#open.lines;
    const lines = this.#cached.get(name) ?? unpack(mustRead(this.#records, keyOfBlock(name)));
    this.#cached.delete(name);
    this.#cached.set(name, lines);
    if (this.#cached.size > CACHED_BLOCKS_MAX)
      this.#cached.delete(this.#cached.keys().next().value as string);
    return lines;
  }

  #hash(key: string): string {
    return hash('sha256', this.#salt + key, 'base64url').slice(0, HASH_LENGTH);
  }
}

/** Newer blocks sort nearer to all other keys, so that the range of a new table includes no old block. */
function keyOfBlock(name: string): string {
  return `!${name.padStart(6, '0')}`;
}

function unpack(block: string): readonly string[] {
  return zstdDecompressSync(Buffer.from(block, 'base64')).toString().split('\n');
}
