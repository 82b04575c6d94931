import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { encode } from '@ipld/dag-cbor';
import { Level } from 'level';
import { pino } from 'pino';
import { expect, test as base } from 'vitest';
import { Snapshots } from '../../../agent/hosts/snapshots/snapshots.ts';
import { forksOf } from '../../../agent/hosts/snapshots/stored-ops.ts';
import { opKey, recordKey, sealValue } from '../../../agent/hosts/store/codec.ts';
import { openStore } from '../../../agent/hosts/store/store.ts';
import type { OpId } from '../../../src/ids.ts';
import { emptyLedger, withStoredOps } from '../../../src/ledger/ledger.ts';
import type { StoredOp } from '../../../src/ledger/op.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { clusterWithApp, NOON, setConfig, type TestPeer } from '../../ledger/builders.ts';
import { canonicalView } from '../../ledger/canonical-view.ts';

const log = pino({ level: 'silent' });
const [writer] = clusterWithApp(1) as [TestPeer];
for (let n = 0; n < 1_050; n += 1) {
  if (n % 10 === 0) writer.run(setConfig({ A: `${n}` }));
  else writer.write({ kind: 'filler' });
}
const [first, later] = [writer.ops.slice(0, 520), writer.ops.slice(520)];
const branch = (clusterWithApp(1)[0] as TestPeer).run(setConfig({ B: 'fork' }));

const viewOf = (ops: readonly StoredOp[]): string =>
  canonicalView(withStoredOps(emptyLedger(), ops, NOON).fold.view);
const REBUILT = { view: viewOf(first), folded: first.length };

async function start(
  dir: string,
  ops: readonly StoredOp[] = [],
  version = 'one',
  shunned = new Map<OpId, string>(),
): Promise<typeof REBUILT> {
  await using store = await openStore(join(dir, 'store'), log);
  await store.append(ops, { incarnation: 1 });
  const folded = new Set<OpId>();
  await using snapshots = new Snapshots({
    dir: join(dir, 'snapshots'),
    store,
    log,
    version,
    shunned,
    stopping: new AbortController().signal,
    async guard(batch, apply) {
      for (const { id } of batch) folded.add(id);
      apply(batch);
    },
  });
  const { fold } = await snapshots.load();
  return { view: canonicalView(fold.view), folded: folded.size };
}

async function snapshotIn(dir: string): Promise<string> {
  const names = await readdir(join(dir, 'snapshots'));
  expect(names).toHaveLength(1);
  return join(dir, 'snapshots', ...names);
}

async function put(path: string, key: string, value: Uint8Array): Promise<void> {
  await using database = new Level<string, Uint8Array>(path, { valueEncoding: 'view' });
  await database.put(key, value);
}

const keyOf = ({ id, op }: StoredOp): string => opKey(op.author, op.epoch, op.seq, id);

const test = base.extend<{ dir: string }>({
  dir: async ({ task: _task }, use) => {
    await using dir = await tempDir();
    await start(dir.path, first);
    await use(dir.path);
  },
});

test('a start folds only the ops behind the snapshot', async ({ dir }) => {
  expect(await start(dir, later.slice(0, 20))).toEqual({
    view: viewOf(writer.ops.slice(0, 540)),
    folded: 20,
  });
});

test('a start finds a branch that was stored below the height of the snapshot', async ({ dir }) => {
  const all = [...first, ...branch];
  {
    await using store = await openStore(join(dir, 'store'), log);
    await store.append(branch, { forks: forksOf(withStoredOps(emptyLedger(), all, NOON)) });
  }
  expect((await start(dir)).view).toBe(viewOf(all));
});

test('a snapshot of other code is replaced', async ({ dir }) => {
  expect(await start(dir, [], 'two')).toEqual(REBUILT);
  expect(await start(dir, [], 'two')).toEqual({ ...REBUILT, folded: 0 });
  await snapshotIn(dir);
});

test('a snapshot with a bad checksum is rebuilt', async ({ dir }) => {
  await put(await snapshotIn(dir), 'part/state/acme', Buffer.from('0000000{"acme":[]}'));
  expect(await start(dir)).toEqual(REBUILT);
});

test('a snapshot is not trusted after an older agent has used the store', async ({ dir }) => {
  const written = [
    [recordKey('incarnation'), encode(2)] as const,
    ...branch.map((op) => [keyOf(op), op.bytes] as const),
  ];
  for (const [key, bytes] of written) await put(join(dir, 'store'), key, sealValue(key, bytes));
  expect((await start(dir)).view).toBe(viewOf([...first, ...branch]));
});

test('a snapshot that is ahead of a restored store is rebuilt', async ({ dir }) => {
  await cp(join(dir, 'store'), join(dir, 'copy'), { recursive: true });
  await start(dir, later);
  await rm(join(dir, 'store'), { recursive: true });
  await cp(join(dir, 'copy'), join(dir, 'store'), { recursive: true });
  expect(await start(dir)).toEqual(REBUILT);
});

test('a snapshot does not hide an op that was found damaged', async ({ dir }) => {
  await put(join(dir, 'store'), keyOf(first[100] as StoredOp), Buffer.from('damaged'));
  {
    await using store = await openStore(join(dir, 'store'), log);
    await Array.fromAsync(store.all(() => {}));
  }
  expect((await start(dir)).folded).toBe(first.length - 1);
});

test.for([0, 0.5, 0.999])(
  'a save that is cut off at %d of its bytes leaves the last snapshot',
  async (share, { dir }) => {
    await start(dir, later);
    const folder = await snapshotIn(dir);
    const file = join(folder, (await readdir(folder)).find((name) => name.endsWith('.log')) ?? '');
    const bytes = await readFile(file);
    await writeFile(file, bytes.subarray(0, bytes.length * share));
    expect(await start(dir)).toEqual({ view: viewOf(writer.ops), folded: later.length });
  },
);

test.for(['range', 'all'])(
  'a snapshot does not hide an op that `%s` found missing',
  async (read, { dir }) => {
    {
      await using database = new Level(join(dir, 'store'));
      await database.del(keyOf(first[100] as StoredOp));
    }
    {
      await using store = await openStore(join(dir, 'store'), log);
      await Array.fromAsync(
        read === 'all' ? store.all(() => {}) : store.range(writer.id, writer.epoch, 0, 100),
      );
    }
    expect((await start(dir)).folded).toBe(first.length - 1);
  },
);

test('a snapshot does not hide ops that LevelDB dropped from the middle of its log', async ({ dir }) => {
  const folder = join(dir, 'store');
  {
    await using store = await openStore(folder, log);
    for (let at = 0; at < later.length; at += 50) await store.append(later.slice(at, at + 50));
  }
  await cp(folder, join(dir, 'copy'), { recursive: true });
  await start(dir);
  await rm(folder, { recursive: true });
  await cp(join(dir, 'copy'), folder, { recursive: true });
  const file = join(folder, (await readdir(folder)).find((name) => name.endsWith('.log')) ?? '');
  await writeFile(file, (await readFile(file)).fill(1, 1_000, 1_010));
  expect((await start(dir)).folded).toBeGreaterThan(first.length);
});

test('a poisonous admission is skipped like any other op', async () => {
  await using dir = await tempDir();
  const [{ ops }] = clusterWithApp(2) as [TestPeer];
  const shunned = new Map(
    ops.filter(({ op }) => op.kind === 'member.admit').map(({ id }) => [id, 'crashed']),
  );
  const { view } = withStoredOps(emptyLedger(shunned), ops, NOON).fold;
  expect((await start(dir.path, ops, 'one', shunned)).view).toBe(canonicalView(view));
});

test('a file named like the snapshots folder does not prevent saving', async ({ dir }) => {
  await rm(join(dir, 'snapshots'), { recursive: true });
  await writeFile(join(dir, 'snapshots'), '');
  expect(await start(dir)).toEqual(REBUILT);
  expect(await start(dir)).toEqual({ ...REBUILT, folded: 0 });
});
