import { cp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import pino from 'pino';
import { test as base, expect } from 'vitest';
import { confirmSeed, loadSeed, openDataDir, type DataDir } from '../../../agent/boot/data-dir.ts';
import { refillStore } from '../../../agent/boot/joining/refill-store.ts';
import { DataKeys } from '../../../agent/hosts/keys/data-keys.ts';
import { mendLog } from '../../../agent/hosts/lib/level/log-file.ts';
import { mendTable } from '../../../agent/hosts/lib/level/table-file.ts';
import { mustBeComplete, storeProblems } from '../../../agent/hosts/store/damage-notes.ts';
import { lostVoteProblems, withSpareRecords } from '../../../agent/hosts/store/spare-records.ts';
import { openStore } from '../../../agent/hosts/store/store.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { emptyLedger, withStoredOps } from '../../../src/ledger/ledger.ts';
import { createSigner } from '../../../src/ledger/signing.ts';
import { rot } from '../../helpers/rot.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { clusterWithApp } from '../../ledger/builders.ts';
import { storedOp } from './ops.ts';

const log = pino({ level: 'silent' });
const VOTE = 'votes/volume/base';
const OPS = 600;
const DAMAGES: Readonly<Record<string, (path: string) => Promise<void>>> = {
  flipped: rot,
  overwritten: async (path) => writeFile(path, (await readFile(path)).fill(0xa5, 8, 15)),
  emptied: (path) => truncate(path),
  missing: (path) => rm(path),
};

async function open(dir: DataDir): Promise<Store> {
  return withSpareRecords(await openStore(dir.store, log), dir, log);
}

async function fileOf({ store }: DataDir, kind: string): Promise<string> {
  return join(store, (await readdir(store)).find((name) => name.includes(kind)) ?? kind);
}

async function contentOf(dir: DataDir): Promise<{ ops: number; vote: unknown; problem: unknown }> {
  await using store = await open(dir);
  const { length: ops } = await Array.fromAsync(store.all(() => {}));
  return { ops, vote: await store.getRecord(VOTE), problem: (await storeProblems(dir.store, 'ash'))[0]?.id };
}

/** The first run's writes are in a table, and the second's in the log. */
const test = base.extend<{ dir: DataDir }>({
  dir: async ({ task: _task }, use) => {
    await using root = await tempDir();
    const dir = await openDataDir(root.path);
    for (const run of [1, 2]) {
      await using store = await open(dir);
      const ops = Array.from({ length: OPS / 2 }, (_, at) => storedOp(((run - 1) * OPS) / 2 + at));
      await store.append(ops, { incarnation: run, [VOTE]: run });
      await store.putRecord('last', run);
    }
    await use(dir);
  },
});

test('a flipped bit is corrected anywhere in a table, log or manifest', async ({ dir }) => {
  for (const [kind, mend] of Object.entries({ '.ldb': mendTable, '.log': mendLog, MANIFEST: mendLog })) {
    const whole = await readFile(await fileOf(dir, kind));
    const wrong = [...whole.keys()].filter((at) => {
      const left = whole.length - at;
      const isPadding = kind === '.ldb' && left <= 48 && whole[at] === 0;
      if (isPadding || (at > 20 && left > 200 && at % 211 !== 0)) return false;
      const bytes = Buffer.from(whole);
      bytes[at]! ^= 1 << (at % 8);
      mend(bytes);
      return !bytes.equals(whole);
    });
    expect(wrong, kind).toEqual([]);
  }
});

test('a vote that both copies may have lost is never read, until the user says so', async ({ dir }) => {
  const spare = join(dir.spareRecords, VOTE.replaceAll('/', '+'));
  await truncate(spare);
  expect(await contentOf(dir)).toMatchObject({ vote: 2 });
  for (const path of [spare, await fileOf(dir, '.ldb')]) await truncate(path);
  await expect(contentOf(dir)).rejects.toThrow('Both copies');
  await rm(join(dir.store, 'INCOMPLETE'));
  await expect(contentOf(dir)).rejects.toThrow('Both copies');
  const view = { apps: new Map([['a', { name: 'shop', volumes: new Map([['volume', {}]]) }]]) };
  expect(await lostVoteProblems(dir.spareRecords, 'ash', view as never)).toMatchObject([
    { id: 'vote_lost', hint: expect.stringContaining(`${spare}.lost`) },
  ]);
  await rm(`${spare}.lost`);
  await expect(contentOf(dir)).resolves.toBeDefined();
});

test('a damaged spare of the incarnation does not cost the votes', async ({ dir }) => {
  for (const path of [join(dir.spareRecords, 'incarnation'), await fileOf(dir, '.log')]) await truncate(path);
  expect(await contentOf(dir)).toMatchObject({ vote: 2 });
});

for (const [how, damage] of Object.entries(DAMAGES)) {
  test.for(['.ldb', '.log', 'MANIFEST', 'CURRENT'])(
    `a store whose %s is ${how} keeps its votes, and knows whether it lost ops`,
    async (kind, { dir }) => {
      await damage(await fileOf(dir, kind));
      const isLossless = how === 'flipped' || !kind.startsWith('.');
      expect(await contentOf(dir)).toMatchObject(
        isLossless ? { ops: OPS, vote: 2, problem: 'store_repaired' } : { vote: 2, problem: 'store_damaged' },
      );
    },
  );

  base(`keys that are ${how} come back from their other copy`, async () => {
    await using dir = await tempDir();
    new DataKeys(dir.path).create();
    const start = (): unknown => {
      confirmSeed(dir.path, loadSeed(dir.path), emptyLedger());
      return [loadSeed(dir.path), new DataKeys(dir.path).export()];
    };
    const whole = start();
    for (const file of ['key', 'keys.json', 'spare/key', 'spare/keys.json', 'key', 'keys.json']) {
      await damage(join(dir.path, file));
      expect(start(), file).toEqual(whole);
    }
  });
}

test('a write and a compaction that a power cut interrupted are not damage', async ({ dir }) => {
  const file = await fileOf(dir, '.log');
  await truncate(file, (await stat(file)).size - 5);
  await writeFile(join(dir.store, '000099.ldb'), 'half a table');
  expect(await contentOf(dir)).toEqual({ ops: OPS, vote: 2, problem: undefined });
});

test('a lone host that lost its last op about a volume deletes nothing, and starts if it has a ledger', async ({
  dir,
}) => {
  {
    await using store = await open(dir);
    await cp(dir.store, `${dir.store}.old`, { recursive: true });
    const last = storedOp(OPS);
    await store.append([{ ...last, op: { ...last.op, kind: 'volume.move' } }]);
  }
  await rm(dir.store, { recursive: true });
  await cp(`${dir.store}.old`, dir.store, { recursive: true });
  await using store = await open(dir);
  const parts = { store, dir, log, seed: loadSeed(dir.path), stopping: new AbortController().signal };
  await expect(
    refillStore({ ...parts, mdnsOf: () => null }, () => Promise.resolve(emptyLedger().fold.view)),
  ).rejects.toMatchObject({
    message: expect.stringContaining('its latest writes are missing'),
    hint: expect.stringContaining('cluster:restore'),
  });
  const { view } = withStoredOps(emptyLedger(), clusterWithApp(1)[0]?.ops ?? [], Date.now()).fold;
  const members = new Map(view.members.values().map((member) => [createSigner(parts.seed).peer, member]));
  await refillStore({ ...parts, mdnsOf: () => null }, () => Promise.resolve({ ...view, members }));
  await expect(mustBeComplete(dir.store)).rejects.toThrow('Nothing is deleted');
});

test('spare records do not undo the votes of an older agent', async ({ dir }) => {
  {
    await using store = await openStore(dir.store, log);
    await store.append([], { incarnation: 3, [VOTE]: 3 });
  }
  expect(await contentOf(dir)).toEqual({ ops: OPS, vote: 3, problem: undefined });
});

test('rejects a key that the ledger does not know', ({ dir }) => {
  const ledger = withStoredOps(emptyLedger(), clusterWithApp(1)[0]?.ops ?? [], Date.now());
  expect(() => confirmSeed(dir.path, loadSeed(dir.path), ledger)).toThrow('belongs to no host');
});
