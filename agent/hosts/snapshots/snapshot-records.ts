import { mkdir, statfs } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { Level } from 'level';
import { mustRead, SnapshotDamage, type Records } from '../../../src/ledger/snapshots/records.ts';
import { checkLevel, noteClosed } from '../lib/level/check-level.ts';
import { inSlices } from './in-slices.ts';

const MIB = 1024 * 1024;
/**
 * The prefix of checksums, which puts them far from their records. LevelDB verifies nothing on reads: after damage to a
 * key, index or filter, it returns an older value or none. A checksum inside the value would not reveal that.
 */
const CHECKSUMS = '~';
/** The agent can run without saving its snapshot, but not without writing to its store. */
const FREE_BYTES_MIN = 64 * MIB;
/** LevelDB silently skips damaged batches in its log, which holds fewer commits than this. */
const COMMITS_CHECKED = 256;
/** LevelDB maps each open table into memory. 74 files of 1 MiB are its minimum. */
const TUNINGS = {
  small: { maxOpenFiles: 74, writeBufferSize: 4 * MIB },
  fast: { maxOpenFiles: 1_000, writeBufferSize: 16 * MIB },
} as const;

/** A snapshot's records in LevelDB, each with a checksum. Writes stay in memory until `commit` stores them atomically. */
export class SnapshotRecords implements Records, AsyncDisposable {
  onDamage: (damage: SnapshotDamage) => void = () => {};
  /** After a failed compaction, LevelDB refuses all writes until it is reopened. */
  onStuck: () => void = () => {};
  readonly #dir: string;
  #database: Level | null = null;
  #unsaved = new Map<string, string>();
  #commits = 0;
  #hasFailed = false;
  #tuning: keyof typeof TUNINGS = 'small';

  /** The folder is created by the first commit, so a short ledger needs none. */
  constructor(dir: string) {
    this.#dir = dir;
  }

  /** Opens existing records. Throws if they are damaged. */
  async open(): Promise<void> {
    const [damaged] = await checkLevel(this.#dir);
    if (damaged !== undefined) throw new SnapshotDamage(`The snapshot's file "${damaged.name}" is damaged`);
    await this.#openDatabase();
    this.#commits = Number(mustRead(this, 'commits'));
    for (let number = Math.max(1, this.#commits - COMMITS_CHECKED); number <= this.#commits; number += 1)
      mustRead(this, `commit/${number}`);
  }

  /** Trades memory for speed, or back. Nothing may be read meanwhile. */
  async tune(tuning: keyof typeof TUNINGS): Promise<void> {
    if (tuning === this.#tuning) return;
    this.#tuning = tuning;
    if (this.#database === null) return;
    await this.#database.close();
    await this.#openDatabase();
  }

  get(key: string): string | undefined {
    const unsaved = this.#unsaved.get(key);
    if (unsaved !== undefined) return unsaved;
    try {
      const text = this.#read(key);
      const checksum = text === undefined ? undefined : checksumOf(key, text);
      if (this.#read(CHECKSUMS + key) !== checksum) throw new Error('its checksum does not match');
      return text;
    } catch (cause) {
      const damage = new SnapshotDamage(`Cannot read "${key}" from the ledger's snapshot`, { cause });
      if (this.#database?.status === 'open') this.onDamage(damage);
      throw damage;
    }
  }

  set(key: string, text: string): void {
    this.#unsaved.set(key, text);
  }

  /** Nothing may be set meanwhile. After a failure, the next commit includes these records. */
  async commit(): Promise<void> {
    const database = this.#database ?? (await this.#openDatabase());
    const { bavail, bsize } = await statfs(this.#dir).catch((cause: unknown) => this.#fail(cause));
    if (bavail * bsize < FREE_BYTES_MIN) throw new Error('The disk is nearly full');
    this.#commits += 1;
    this.set('commits', String(this.#commits));
    this.set(`commit/${this.#commits}`, '');
    // A chained batch would keep its native memory until a full garbage collection.
    const batch: { type: 'put'; key: string; value: string }[] = [];
    await inSlices(this.#unsaved, ([key, text]) =>
      batch.push(
        { type: 'put', key, value: text },
        { type: 'put', key: CHECKSUMS + key, value: checksumOf(key, text) },
      ),
    );
    // No fsync: after a power cut, an earlier snapshot does as well.
    await database.batch(batch).catch((cause: unknown) => this.#fail(cause));
    this.#hasFailed = false;
    this.#unsaved = new Map();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#database?.close();
    await noteClosed(this.#dir);
  }

  #read(key: string): string | undefined {
    // classic-level copies a text key into a reused buffer, and can cut it off at a character of several bytes.
    if (Buffer.byteLength(key) === key.length) return this.#database?.getSync(key);
    return this.#database?.getSync<Buffer, string>(Buffer.from(key), { keyEncoding: 'buffer' });
  }

  #fail(cause: unknown): never {
    const { code } = cause as { code?: string };
    if (code === 'LEVEL_CORRUPTION' || code === 'ENOENT') {
      const damage = new SnapshotDamage("The ledger's snapshot refused a write", { cause });
      this.onDamage(damage);
      throw damage;
    }
    if (this.#hasFailed) this.onStuck();
    this.#hasFailed = true;
    throw cause;
  }

  async #openDatabase(): Promise<Level> {
    await mkdir(this.#dir, { recursive: true, mode: 0o700 });
    const database = new Level(this.#dir, { cacheSize: 2 * MIB, maxFileSize: MIB, ...TUNINGS[this.#tuning] });
    await database.open();
    return (this.#database = database);
  }
}

function checksumOf(key: string, text: string): string {
  return crc32(text, crc32(key)).toString(32);
}
