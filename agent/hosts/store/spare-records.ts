/*
 * Peers can resend ops, but not what this peer has promised, nor where to find them. So those records have a second copy,
 * one file each. A write goes to the store, then to the file, and only then resolves. A whole file therefore always has
 * the last acknowledged value, and a store that is behind the files has lost writes.
 */
import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as cbor from '@ipld/dag-cbor';
import type { Logger } from 'pino';
import { makeFolderDurably, overwriteDurably, replaceFile, syncFolder } from '../../../outside/replace.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import type { StoredOp } from '../../../src/ledger/op.ts';
import { readSpare, withChecksum } from '../lib/spare-file.ts';
import { unlessMissing, namesOf } from '../../lib/files/disk.ts';
import { noteLoss } from './damage-notes.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';

const SPARED =
  /^(?:votes\/[^.]+|jobs(?:\/.+\/ballot)?|fences|cluster|addresses|ports|copyOf|draining|incarnation|volumeWrites)$/;
/** These only grow. `volumeWrites` counts the writes of ops about volumes, whose loss would make a live folder look obsolete. */
const COUNTERS = ['incarnation', 'volumeWrites'];

type Paths = { readonly store: string; readonly spareRecords: string };
type Records = Readonly<Record<string, unknown>>;

/** Puts back the records that the store has lost. From then on, use only the returned store. */
export async function withSpareRecords(store: Store, paths: Paths, log: Logger): Promise<Store> {
  const spares = await readSpares(paths.spareRecords);
  if (await areOutdated(spares, store)) {
    await forgetSpareRecords(paths);
    spares.clear();
  }
  const wrong: Record<string, unknown> = {};
  for (const [key, value] of spares) {
    const stored = await store.getRecord(key);
    if (!isDeepStrictEqual(stored, value)) wrong[key] = value;
    if (COUNTERS.includes(key) && Number(stored ?? 0) < Number(value))
      await noteLoss(paths.store, 'its latest writes are missing');
  }
  await store.append([], wrong);
  const volumeWrites = Number((await store.getRecord('volumeWrites')) ?? 0);
  return new SparedStore({ store, dir: paths.spareRecords, spares, log }, volumeWrites);
}

/** Call when the store is replaced on purpose. */
export async function forgetSpareRecords({ spareRecords }: Paths): Promise<void> {
  await mkdir(spareRecords, { recursive: true, mode: 0o700 });
  await rm(spareRecords, { recursive: true });
  await syncFolder(dirname(spareRecords));
}

/** Older agents write only the store. Each raises the incarnation before it votes. */
async function areOutdated(spares: ReadonlyMap<string, unknown>, store: Store): Promise<boolean> {
  if (spares.size === 0) return false;
  const cluster = await store.getRecord('cluster');
  if (cluster !== undefined && cluster !== (spares.get('cluster') ?? cluster)) return true;
  return Number((await store.getRecord('incarnation')) ?? 0) > Number(spares.get('incarnation') ?? 0);
}

async function readSpares(dir: string): Promise<Map<string, unknown>> {
  const spares = new Map<string, unknown>();
  for (const name of await namesOf(dir)) {
    const key = name.replaceAll('+', '/');
    const text = SPARED.test(key) ? readSpare(join(dir, name)) : null;
    if (text !== null) spares.set(key, cbor.decode(Buffer.from(text, 'base64')));
  }
  return spares;
}

type Parts = {
  readonly store: Store;
  readonly dir: string;
  /** What the files hold. */
  readonly spares: Map<string, unknown>;
  readonly log: Logger;
};

class SparedStore implements Store {
  readonly range: Store['range'];
  readonly logs: Store['logs'];
  readonly all: Store['all'];
  readonly #parts: Parts;
  readonly #inTurn = oneAtATime();
  /** The keys whose files have a durable name. The last agent may have died before it synced a rename. */
  readonly #made = new Set<string>();
  #volumeWrites: number;

  constructor(parts: Parts, volumeWrites: number) {
    const { store } = parts;
    this.#parts = parts;
    this.#volumeWrites = volumeWrites;
    this.range = store.range.bind(store);
    this.logs = store.logs.bind(store);
    this.all = store.all.bind(store);
  }

  async append(ops: readonly StoredOp[], given: Records = {}): Promise<void> {
    const isAboutVolumes = ops.some(({ op }) => op.kind.startsWith('volume.'));
    const records = isAboutVolumes ? { ...given, volumeWrites: (this.#volumeWrites += 1) } : given;
    // The store resolves its writes in order.
    await this.#parts.store.append(ops, records);
    const spared = Object.entries(records).filter(([key]) => SPARED.test(key));
    await Promise.all(spared.map(([key, value]) => this.#inTurn(() => this.#keep(key, value))));
  }

  putRecord(key: string, value: unknown): Promise<void> {
    return this.append([], { [key]: value });
  }

  getRecord(key: string): Promise<unknown> {
    const { store, spares } = this.#parts;
    if (!SPARED.test(key)) return store.getRecord(key);
    return this.#inTurn(async () => {
      const value = spares.has(key) ? spares.get(key) : await store.getRecord(key);
      await this.#keep(key, value);
      return value;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.store[Symbol.asyncDispose]();
    await this.#inTurn(() => Promise.resolve());
  }

  async #keep(key: string, value: unknown): Promise<void> {
    const { dir, spares, log } = this.#parts;
    if (isDeepStrictEqual(spares.get(key), value)) return;
    const [path, bytes] = [join(dir, key.replaceAll('/', '+')), cbor.encode(value)];
    const text = withChecksum(Buffer.from(bytes).toString('base64'));
    const replace = async (): Promise<void> => {
      await makeFolderDurably(dir);
      await replaceFile(path, text);
      this.#made.add(key);
    };
    // Votes change every minute while an app writes. A torn file fails its checksum, and the store has the value already.
    const mayOverwrite = key.startsWith('votes/') && this.#made.has(key);
    spares.delete(key);
    try {
      await (mayOverwrite ? overwriteDurably(path, text).catch(replace) : replace());
      spares.set(key, cbor.decode(bytes));
    } catch (err) {
      // On a full disk, one copy must do. An old file would undo this write.
      log.warn({ key, err }, 'failed to write the spare copy of a record');
      this.#made.delete(key);
      await rm(path, { force: true });
      await unlessMissing(syncFolder(dir));
    }
  }
}
