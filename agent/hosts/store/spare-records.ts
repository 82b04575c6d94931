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
import {
  makeFolderDurably,
  moveDurably,
  overwriteDurably,
  replaceFile,
  syncFolder,
} from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import type { StoredOp } from '../../../src/ledger/op.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';
import { readSpare, withChecksum } from '../lib/spare-file.ts';
import { exists, unlessMissing, namesOf } from '../../lib/files/disk.ts';
import { lossNote, noteLoss } from './damage-notes.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';

const SPARED =
  /^(?:votes\/[^.]+|jobs(?:\/.+\/ballot)?|fences|cluster|addresses|ports|copyOf|draining|incarnation|volumeWrites)$/;
/** These only grow. `volumeWrites` counts the writes of ops about volumes, whose loss would make a live folder look obsolete. */
const COUNTERS = ['incarnation', 'volumeWrites'];
/** Ends the name of a damaged vote that the store may lack too. Until the user deletes it, that vote cannot be read. */
const LOST = '.lost';

type Paths = { readonly store: string; readonly spareRecords: string };
type Records = Readonly<Record<string, unknown>>;

/** Puts back the records that the store has lost. From then on, use only the returned store. */
export async function withSpareRecords(store: Store, paths: Paths, log: Logger): Promise<Store> {
  const { spares, damaged } = await readSpares(paths.spareRecords);
  if (damaged.length > 0) log.warn({ keys: damaged }, 'the spare copies of some records are damaged');
  // Without their incarnation, the spares would look older than a store that has lost writes.
  if (await areOutdated(spares, store, damaged.includes('incarnation'))) {
    await forgetSpareRecords(paths);
    spares.clear();
    damaged.length = 0;
  }
  const wrong: Record<string, unknown> = {};
  for (const [key, value] of spares) {
    const stored = await store.getRecord(key);
    if (!isDeepStrictEqual(stored, value)) wrong[key] = value;
    if (COUNTERS.includes(key) && Number(stored ?? 0) < Number(value))
      await noteLoss(paths.store, 'its latest writes are missing');
  }
  await store.append([], wrong);
  for (const key of damaged.filter((each) => each.startsWith('votes/'))) {
    const isWhole = !(await exists(lossNote(paths.store))) && (await store.getRecord(key)) !== undefined;
    const path = pathOf(paths.spareRecords, key);
    if (!isWhole) await moveDurably(path, path + LOST);
  }
  const volumeWrites = Number((await store.getRecord('volumeWrites')) ?? 0);
  return new SparedStore({ store, dir: paths.spareRecords, spares, log }, volumeWrites);
}

export async function lostVoteProblems(
  dir: string,
  host: string,
  view: Pick<View, 'apps'>,
): Promise<readonly Problem[]> {
  return (await namesOf(dir))
    .filter((name) => name.endsWith(LOST))
    .flatMap((name) => {
      const volume = name.split('+')[1] as VolumeId;
      const app = view.apps.values().find(({ destroyed, volumes }) => !destroyed && volumes.has(volume));
      return app === undefined ? [] : problem('vote_lost', { host, app: app.name, path: join(dir, name) });
    });
}

/** Call when the store is replaced on purpose. */
export async function forgetSpareRecords({ spareRecords }: Paths): Promise<void> {
  await mkdir(spareRecords, { recursive: true, mode: 0o700 });
  await rm(spareRecords, { recursive: true });
  await syncFolder(dirname(spareRecords));
}

/** Older agents write only the store. Each raises the incarnation before it votes. */
async function areOutdated(
  spares: ReadonlyMap<string, unknown>,
  store: Store,
  isDateless: boolean,
): Promise<boolean> {
  if (spares.size === 0) return false;
  const cluster = await store.getRecord('cluster');
  if (cluster !== undefined && cluster !== (spares.get('cluster') ?? cluster)) return true;
  return (
    !isDateless &&
    Number((await store.getRecord('incarnation')) ?? 0) > Number(spares.get('incarnation') ?? 0)
  );
}

async function readSpares(dir: string): Promise<{ spares: Map<string, unknown>; damaged: string[] }> {
  const spares = new Map<string, unknown>();
  const damaged: string[] = [];
  for (const name of await namesOf(dir)) {
    const key = name.replaceAll('+', '/');
    if (!SPARED.test(key)) continue;
    const text = readSpare(join(dir, name));
    if (text === null) damaged.push(key);
    else spares.set(key, cbor.decode(Buffer.from(text, 'base64')));
  }
  return { spares, damaged };
}

function pathOf(dir: string, key: string): string {
  return join(dir, key.replaceAll('/', '+'));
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
    const { store, spares, dir } = this.#parts;
    if (!SPARED.test(key)) return store.getRecord(key);
    return this.#inTurn(async () => {
      if (key.startsWith('votes/') && (await exists(pathOf(dir, key) + LOST)))
        throw new PlatformError('unavailable', 'Both copies of a vote are damaged', {
          hint: 'See `kith doctor`',
        });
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
    const [path, bytes] = [pathOf(dir, key), cbor.encode(value)];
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
