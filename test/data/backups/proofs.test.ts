import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { openDatabase } from '../../../agent/data/backups/test-restores/open-database.ts';
import { howToFit, withinBudget } from '../../../agent/data/backups/test-restores/within-budget.ts';
import { runInIsolatedSandbox } from '../../../agent/dynos/runtimes/process/run-isolated.ts';
import { judgeRestore, notRestored } from '../../../src/data/backups/test-restores/findings.ts';
import { isProofDue } from '../../../src/data/backups/test-restores/next-proof.ts';
import { SAMPLE_MAX, Survey } from '../../../src/data/backups/test-restores/survey.ts';
import type { AppId } from '../../../src/ids.ts';
import type { BackupRun } from '../../../src/ledger/backups/backup-types.ts';
import {
  type Proof,
  PROOF_DATABASES_MAX,
  PROOF_OUTCOMES,
  type ProofOutcome,
} from '../../../src/ledger/backups/proof-types.ts';
import { applyOps, emptyFold } from '../../../src/ledger/fold.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { blobId, cluster, sync, testSigner } from '../../ledger/builders.ts';

const HOUR = 3_600_000;
const SEEDED = { seed: 46, numRuns: 25 };
const PROOF: Proof = {
  ...notRestored('untried', 'off'),
  schedule: '0000aaaa',
  subject: { type: 'volume', app: '00000000-0000-4000-8000-000000000001' as AppId, name: 'data' },
  backup: '0000bbbb',
  backupAt: 0,
  backupBytes: 9,
  volume: null,
  peer: testSigner(0).peer,
  at: 0,
  misses: 1,
};

test('a failure stands until a later test passes, in any order of ops', () => {
  const outcomes = fc.array(fc.constantFrom(...PROOF_OUTCOMES), { minLength: 1, maxLength: 4 });
  const property = fc.property(outcomes, outcomes, (left, right) => {
    const [a, b] = cluster(2);
    if (a === undefined || b === undefined) throw new Error('No peers');
    for (const outcome of left) a.run({ type: 'backup.proof', proof: { ...PROOF, outcome } });
    for (const outcome of right) b.run({ type: 'backup.proof', proof: { ...PROOF, outcome } });
    sync(a, b);
    const { view } = a.ops.toReversed().reduce((fold, op) => applyOps(fold, [op]), emptyFold());
    expect(view.backups).toEqual(b.view.backups);
    const [standing] = view.backups.proofs?.values() ?? [];
    expect(standing?.failed !== null).toBe(
      [left, right].some((side) => side.findLast((each) => each !== 'untried') === 'failed'),
    );
    expect(standing?.passed !== null).toBe([...left, ...right].includes('passed'));
    a.run({ type: 'backup.proof', proof: { ...PROOF, outcome: 'passed' } });
    expect(a.view.backups.proofs?.values().toArray()).toMatchObject([{ failed: null }]);
  });
  fc.assert(property, SEEDED);
});

test.each<[string, Partial<Proof>, number]>([
  ['a pass', { outcome: 'passed', backup: 'older' }, 168],
  ['a pass of a much smaller backup', { outcome: 'passed', backupBytes: 4 }, 1],
  ['a failure of the newest backup', { outcome: 'failed' }, 168],
  ['a failure of an older backup', { outcome: 'failed', backup: 'older' }, 0],
  ['a second failure', { outcome: 'failed', backup: 'older', misses: 2 }, 4],
  ['an obstacle', {}, 1],
  ['a lasting obstacle', { misses: 900 }, 168],
  ['a test under a clock that was far ahead', { outcome: 'passed', at: 9_000 * HOUR }, 0],
])('after %s (%j), the next test is due in %i hours', (_, last, hours) => {
  const backup = {
    run: { id: PROOF.backup } as BackupRun,
    file: { name: null, sha256: blobId('backup'), bytes: 9, passphrase: null },
  };
  const due = Array.from({ length: 200 }, (_none, hour) =>
    isProofDue(backup, { ...PROOF, ...last }, 168 * HOUR, hour * HOUR),
  );
  expect(due.indexOf(true)).toBe(hours);
});

test('a selection fits its room, and has each database whole or not at all', () => {
  const databases = [
    ['app.db', 'app.db-wal'],
    ['pg/base/1', 'pg/global/pg_control', 'pg/pg_wal/1'],
    ['sql/a/t.ibd', 'sql/ibdata1'],
  ];
  const names = [...databases.flat(), 'photos/1', 'photos/2'];
  const sizes = fc.array(fc.integer({ min: 1, max: 100 }), {
    minLength: names.length,
    maxLength: names.length,
  });
  const property = fc.property(sizes, fc.nat(600), (bytes, room) => {
    const files = names.map((path, at) => ({ path, bytes: bytes[at] ?? 0 }));
    const survey = new Survey('seed');
    for (const file of files) survey.add(file);
    const { paths, tooLarge } = survey.select(room);
    const isTaken = (name: string): boolean =>
      paths.some((path) => name === path || name.startsWith(`${path}/`));
    expect(files.reduce((sum, file) => sum + (isTaken(file.path) ? file.bytes : 0), 0)).toBeLessThanOrEqual(
      room,
    );
    for (const parts of databases) expect(parts.some(isTaken)).toBe(parts.every(isTaken));
    expect(databases.filter((parts) => !parts.some(isTaken))).toHaveLength(tooLarge.length);
  });
  fc.assert(property, { ...SEEDED, numRuns: 300 });
});

test('a long listing gives a bounded sample that varies, and counts the databases that it leaves out', () => {
  const [first, second] = ['one', 'two'].map((seed) => {
    const survey = new Survey(seed);
    for (let n = 0; n < 2_000; n += 1) survey.add({ path: `a/${n}.${n % 2 === 0 ? 'jpg' : 'db'}`, bytes: 9 });
    survey.add({ path: 'z/dump.rdb', bytes: 1 });
    expect([survey.databases()[0]?.path, survey.unopened]).toEqual([
      'z/dump.rdb',
      1_001 - PROOF_DATABASES_MAX,
    ]);
    return survey.select(Infinity).paths;
  });
  expect(first).toHaveLength(SAMPLE_MAX.files + PROOF_DATABASES_MAX);
  expect(first).not.toEqual(second);
});

test('a restore is as good as its worst database, and an empty sample proves nothing', () => {
  const found = { restored: { files: 0, bytes: 0 }, sampledFrom: null, databases: [], unopened: 0 };
  const judge = (...outcomes: ProofOutcome[]): ProofOutcome =>
    judgeRestore({
      ...found,
      databases: outcomes.map((outcome) => ({ engine: 'sqlite', path: '', outcome, detail: '' })),
    }).outcome;
  expect([judge(), judge('passed', 'untried'), judge('untried', 'failed')]).toEqual([
    'passed',
    'untried',
    'failed',
  ]);
  expect(judgeRestore({ ...found, sampledFrom: { files: 1, bytes: 9 } }).outcome).toBe('untried');
});

test('work that outgrows the budget is stopped', async () => {
  await using dir = await tempDir();
  const work = withinBudget(dir.path, { bytes: 1024 ** 2, budgetBytes: 1024 ** 2 }, 0, async (signal) => {
    await Promise.all([
      once(signal, 'abort'),
      writeFile(join(dir.path, 'big'), Buffer.alloc(2 * 1024 ** 2, 1)),
    ]);
    signal.throwIfAborted();
  });
  await expect(work).rejects.toThrow(/more than the 1 MiB.*protection:set test-budget=1GB/);
});

test('proposes a budget for a large database, unless the disk is the limit', () => {
  const [bytes, needed] = [10 * 1024 ** 3, 30 * 1024 ** 3];
  expect(howToFit({ bytes, budgetBytes: bytes }, needed)).toContain('test-budget=60GB');
  expect(howToFit({ bytes, budgetBytes: needed }, needed)).toContain('free some space');
});

test.each([
  ['none', {}, 'needs bubblewrap'],
  ['bubblewrap', { freeBytes: 1 }, 'too little free memory'],
  ['bubblewrap', { withinMs: 0 }, 'time limit'],
] as const)(
  'a database is not tried with the sandbox %s and %j',
  { tags: ['bubblewrap'] },
  async (kind, limits, detail) => {
    await using dir = await tempDir();
    const runtime = { runIsolated: runInIsolatedSandbox.bind(null, { sandbox: { kind }, cgroups: null }) };
    const bench = { runtime, folder: dir.path, slugs: [], signal: new AbortController().signal };
    expect(await openDatabase(bench, { engine: 'sqlite', path: 'a.db' }, limits)).toEqual({
      outcome: 'untried',
      detail: expect.stringContaining(detail),
    });
  },
);

const KEYED = 'CREATE TABLE t (a TEXT NOT NULL, b INT, c TEXT, PRIMARY KEY (c, b)) WITHOUT ROWID';

// The host's Python decides whether the newer syntax can be tried.
test.each([
  [`${KEYED}; INSERT INTO t VALUES (1, 2, 3)`, /passed/],
  ['CREATE TABLE t (a DEFAULT 1_000)', /passed|untried/],
  ['CREATE TABLE t (a CHECK (iif(a, 1)))', /passed|untried/],
])(
  'a sound SQLite file is not called damaged: %s',
  { tags: ['bubblewrap', 'python'] },
  async (sql, outcome) => {
    await using dir = await tempDir();
    const folder = join(dir.path, 'files');
    await mkdir(folder);
    const database = new DatabaseSync(join(folder, 'a.db'));
    database.exec(sql);
    database.close();
    const runtime = {
      runIsolated: runInIsolatedSandbox.bind(null, { sandbox: { kind: 'bubblewrap' }, cgroups: null }),
    };
    const bench = { runtime, folder, slugs: [], signal: new AbortController().signal };
    expect((await openDatabase(bench, { engine: 'sqlite', path: 'a.db' })).outcome).toMatch(outcome);
  },
);

const BROKEN_PAGE = `PATH=$(printf '%s:' /usr/lib/postgresql/*/bin)$PATH
initdb --no-sync pg && echo "CREATE TABLE notes AS SELECT 'a-lost-row'" | postgres --single -F -D pg postgres
echo 'not the header of a page' | dd conv=notrunc of=$(grep -rl a-lost-row pg/base)`;

test.each([
  ['postgresql', 'failed', 'invalid page', 'pg', BROKEN_PAGE],
  ['postgresql', 'untried', 'is not installed', 'pg', 'mkdir pg && echo 99 >pg/PG_VERSION'],
  ['redis', 'failed', 'Short read', 'dump.rdb', 'printf REDIS0009 >dump.rdb'],
  ['redis', 'untried', 'format version', 'dump.rdb', 'printf REDIS9999 >dump.rdb'],
] as const)(
  '%s data is %s after the error "%s"',
  { tags: ['bubblewrap', 'postgresql', 'redis'] },
  async (engine, outcome, detail, path, script) => {
    await using dir = await tempDir();
    const [folder, { signal }] = [join(dir.path, 'files'), new AbortController()];
    await mkdir(folder);
    const runtime = {
      runIsolated: runInIsolatedSandbox.bind(null, { sandbox: { kind: 'bubblewrap' }, cgroups: null }),
    };
    await runtime.runIsolated(
      { slug: null, folder, script: `cd /kith-data; ${script}`, args: [], memoryMiB: 512 },
      signal,
    );
    expect(await openDatabase({ runtime, folder, slugs: [], signal }, { engine, path })).toEqual({
      outcome,
      detail: expect.stringContaining(detail),
    });
  },
);
