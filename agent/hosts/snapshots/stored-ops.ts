import type { Logger } from 'pino';
import type { Store } from '../../../src/interfaces/store.ts';
import type { AuthorLogs } from '../../../src/ledger/author-logs.ts';
import { decodeOp, mentions } from '../../../src/ledger/codec.ts';
import { compareHlc } from '../../../src/ledger/hlc.ts';
import type { Ledger } from '../../../src/ledger/ledger.ts';
import type { StoredOp } from '../../../src/ledger/op.ts';

const BATCH_OPS = 1_000;
const REPORT_EVERY_OPS = 4_000;
const BATCH_BYTES = 2 * 1024 * 1024;

/** By log, the number of ops that share their position with another. */
export type Forks = Readonly<Record<string, number>>;

/** Called only while a long load advances, with a phrase for users. */
export type OnProgress = (progress: string) => void;

type Reader = { readonly ops: AsyncIterator<Uint8Array>; next: StoredOp | null };

export function forksOf({ logs, stranded }: Pick<Ledger, 'logs' | 'stranded'>): Forks {
  const forks: Record<string, number> = {};
  for (const [key, { siblings }] of logs) if (siblings.size > 0) forks[key] = siblings.size;
  for (const { op } of stranded) {
    const key = `${op.author}/${op.epoch}`;
    if (op.seq <= (logs.get(key)?.height ?? -1)) forks[key] = (forks[key] ?? 0) + 1;
  }
  return forks;
}

/** Checks every stored op, and returns those that establish the membership. */
export async function scanMemberOps(
  store: Store,
  log: Logger,
  onProgress?: OnProgress,
): Promise<readonly StoredOp[]> {
  const ops: StoredOp[] = [];
  let count = 0;
  for await (const bytes of store.all((key, reason) => log.error({ key, reason }, 'stored op is damaged'))) {
    count += 1;
    if (count % REPORT_EVERY_OPS === 0) onProgress?.(`checked ${count.toLocaleString('en')} ops`);
    const stored = mentions(bytes, 'member.') || mentions(bytes, 'cluster.found') ? readOp(bytes, log) : null;
    if (stored !== null && /^(?:member|cluster)\./.test(stored.op.kind)) ops.push(stored);
  }
  return ops;
}

/** Whether the store has the last op of each log. The store itself watches for the loss of earlier ones. */
export async function holdsHeads(store: Store, logs: AuthorLogs): Promise<boolean> {
  for (const { author, epoch, height, head } of logs.values()) {
    const last = await Array.fromAsync(store.range(author, epoch, height, height));
    if (head !== null && !last.some((bytes) => decodeOp(bytes).id === head)) return false;
  }
  return true;
}

/** Batches of the stored ops that `logs` may lack. They come oldest first, so that few wait for their parents. */
export async function* opsBehind(
  store: Store,
  logs: AuthorLogs,
  log: Logger,
): AsyncGenerator<readonly StoredOp[]> {
  await using opened = new AsyncDisposableStack();
  const forks = ((await store.getRecord('forks')) ?? {}) as Forks;
  const readers: Reader[] = [];
  for (const { author, epoch } of await store.logs()) {
    const key = `${author}/${epoch}`;
    const held = logs.get(key);
    // A new branch can start anywhere in its log.
    const from = held === undefined || (forks[key] ?? 0) > held.siblings.size ? 0 : held.height + 1;
    const ops = store.range(author, epoch, from, Infinity)[Symbol.asyncIterator]();
    opened.defer(async () => void (await ops.return?.()));
    readers.push({ ops, next: await nextOp(ops, log) });
  }
  for (let batch = await nextBatch(readers, log); batch.length > 0; batch = await nextBatch(readers, log))
    yield batch;
}

async function nextBatch(readers: readonly Reader[], log: Logger): Promise<readonly StoredOp[]> {
  const batch: StoredOp[] = [];
  for (let bytes = 0; readers.length > 0 && batch.length < BATCH_OPS && bytes < BATCH_BYTES;) {
    const reader = readers.reduce(older);
    if (reader.next === null) break;
    batch.push(reader.next);
    bytes += reader.next.bytes.length;
    reader.next = await nextOp(reader.ops, log);
  }
  return batch;
}

function older(a: Reader, b: Reader): Reader {
  return a.next === null || (b.next !== null && compareHlc(b.next.op.hlc, a.next.op.hlc) < 0) ? b : a;
}

async function nextOp(ops: Reader['ops'], log: Logger): Promise<StoredOp | null> {
  for (let next = await ops.next(); next.done !== true; next = await ops.next()) {
    const stored = readOp(next.value, log);
    if (stored !== null) return stored;
  }
  return null;
}

function readOp(bytes: Uint8Array, log: Logger): StoredOp | null {
  try {
    return decodeOp(bytes);
  } catch (err) {
    log.error({ err }, 'stored op cannot be read');
    return null;
  }
}
