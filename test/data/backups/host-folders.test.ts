import * as fs from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { feedFile } from '../../../agent/data/backups/host-folders/add-files.ts';
import { DIRECT_CALLS as calls } from '../../../agent/data/backups/folder-helper/file-calls.ts';
import { planSteps } from '../../../agent/data/backups/host-folders/plan-steps.ts';
import { inBatches, type Step, unfinishedMark } from '../../../src/data/backups/folder-batches.ts';
import { newTally } from '../../../src/api/files/restore-tally.ts';
import { expiredOfSchedule } from '../../../src/data/backups/retention.ts';
import type { SavedEntry } from '../../../src/lib/restores/saved-entry.ts';
import type { BackupSchedule, FolderSnapshot } from '../../../src/ledger/backups/backup-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { writeFiles } from '../../deploys/compose/folder.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

type Files = Record<string, string>;
const [OLD_DB, NEW_DB] = ['o'.repeat(512), 'n'.repeat(1024)];
const [OLD_LOG, NEW_LOG] = ['\0\0\0\0old', '\0\0\0\0new log'];

function entryAt(path: string, name = ''): SavedEntry {
  const stats = fs.statSync(path);
  const [type, bytes] = stats.isFile() ? (['file', stats.size] as const) : (['folder', 0] as const);
  const { uid, gid } = stats;
  return { name, type, bytes, dataBytes: bytes, uid, gid, mode: 0o750, mtimeNs: '0', xattrs: [], tree: path };
}

/** A folder stands in for the snapshot. saved-trees.test.ts has the real one. */
async function folders(saved: Files, present: Files) {
  const dir = await tempDir();
  const [staged, root] = [join(dir.path, 'staged'), join(dir.path, 'root')];
  for (const path of [staged, root]) fs.mkdirSync(path);
  writeFiles(staged, saved);
  writeFiles(root, present);
  const list = ({ tree = '' }) => fs.readdirSync(tree).map((name) => entryAt(join(tree, name), name));
  async function plan(path: string | null = null, overwrites = false, mark = unfinishedMark('one')) {
    const [tally, { signal }, trees] = [newTally(), new AbortController(), { list } as never];
    const planning = { path, overwrites, leftOut: new Map(), trees, calls, root, mark, tally, signal };
    const steps = await Array.fromAsync(
      planSteps(planning, { path: '', entry: entryAt(staged), isNew: false }),
    );
    return { staged, root, steps, mark, state: { tally, lost: null, failed: null } };
  }
  const restore = async (...scope: Parameters<typeof plan>) =>
    (await calls.applySteps(await plan(...scope))).state.tally;
  const read = (path: string) => fs.readFileSync(join(root, path), 'utf8');
  const all = (): Files =>
    Object.fromEntries(
      fs
        .readdirSync(root, { recursive: true, encoding: 'utf8' })
        .filter((path) => fs.lstatSync(join(root, path)).isFile())
        .map((path) => [path, read(path)]),
    );
  return { ...dir, root, plan, restore, read, all };
}

test('a restore replaces only the named path, and deletes nothing', async () => {
  await using dir = await folders(
    { 'may/a': 'saved', 'may/b': 'saved', 'may2/a': 'saved', 'may2/b': 'saved' },
    { 'may/a': 'edited', 'may/new': 'new', 'may2/a': 'edited' },
  );
  expect(await dir.restore('may', true)).toMatchObject({ added: 1, replaced: 1, bytes: 10 });
  expect(dir.all()).toEqual({ 'may/a': 'saved', 'may/b': 'saved', 'may/new': 'new', 'may2/a': 'edited' });
});

test('a restore writes through no link, even where it may overwrite', async () => {
  await using dir = await folders({ 'top/album/a': 'saved', 'top/b': 'saved' }, { 'top/kept': '' });
  writeFiles(dir.path, { 'outside/b': 'outside' });
  const planned = await dir.plan('top', true);
  fs.symlinkSync(join(dir.path, 'outside'), join(dir.root, 'top/album'));
  fs.symlinkSync(join(dir.path, 'outside/b'), join(dir.root, 'top/b'));
  for (const { skipped } of [(await calls.applySteps(planned)).state.tally, await dir.restore('top', true)])
    expect(skipped).toEqual([{ path: 'top/album', reason: 'blocked' }]);
  expect(fs.readdirSync(join(dir.path, 'outside'))).toEqual(['b']);
  expect([dir.read('../outside/b'), dir.read('top/b')]).toEqual(['outside', 'saved']);
});

test('a transfer that breaks leaves no half file, and the old one stays', async () => {
  await using dir = await folders({ film: 'x'.repeat(1024 ** 2) }, { film: 'old' });
  const send = async (last: 'end' | 'abort') => {
    const adding = calls.applySteps({ ...(await dir.plan('film', true)), feed: 'key' }).catch(String);
    await feedFile('key', Buffer.alloc(1024 ** 2, 'x'));
    expect(dir.read('film')).toBe('old');
    await feedFile('key', last);
    return adding;
  };
  expect(await send('abort')).toContain('interrupted');
  expect(dir.all()).toEqual({ film: 'old' });
  expect(await send('end')).toMatchObject({ state: { tally: { replaced: 1, bytes: 1024 ** 2 } } });
});

test.for([
  [null, false],
  ['a.db', false],
  ['a.db-wal', false],
  ['a.db-wal', true],
] as const)(
  'no journal is added beside an existing database (path %s, overwrite %s)',
  async ([path, overwrites]) => {
    await using dir = await folders({ 'a.db': OLD_DB, 'a.db-wal': OLD_LOG }, { 'a.db': NEW_DB });
    const { skipped } = await dir.restore(path, overwrites);
    expect(dir.all()).toEqual({ 'a.db': NEW_DB });
    expect(skipped).toEqual(path === 'a.db' ? [] : [{ path: 'a.db-wal', reason: 'journal' }]);
  },
);

test.for<Files>([{}, { 'a.db-wal': OLD_LOG }])(
  'a replaced database has only its saved journals (%o)',
  async (log) => {
    const saved = { 'a.db': OLD_DB, ...log };
    await using dir = await folders(saved, { 'a.db': NEW_DB, 'a.db-wal': NEW_LOG, 'a.db-journal': NEW_LOG });
    expect(await dir.restore('a.db', true)).toMatchObject({ inUse: ['a.db'] });
    expect(dir.all()).toEqual(saved);
  },
);

test.for(['a.db', 'a.db-wal'])(
  '%s brings the missing database, and moves a stray journal aside',
  async (path) => {
    const saved = { 'a.db': OLD_DB, 'a.db-wal': OLD_LOG };
    await using dir = await folders(saved, { 'a.db-wal': NEW_LOG });
    const { strays } = await dir.restore(path);
    expect(dir.all()).toEqual({ ...saved, [String(strays)]: NEW_LOG });
  },
);

test('a file that is only named like a journal is an ordinary file', async () => {
  await using dir = await folders(
    { travel: 'plan', 'travel-journal': 'saved', work: '' },
    { travel: 'plan', work: 'x', 'work-journal': 'Monday' },
  );
  await dir.restore();
  await dir.restore('work', true);
  expect(dir.all()).toEqual({
    travel: 'plan',
    'travel-journal': 'saved',
    work: '',
    'work-journal': 'Monday',
  });
});

const WHOLES = [
  ['code/.git', 'repository', { 'code/.git/HEAD': 'h', 'code/.git/refs/main': 'old' }],
  ['bare', 'repository', { 'bare/HEAD': 'h', 'bare/objects/a': 'a', 'bare/refs/main': 'old' }],
  ['pg', 'data_directory', { 'pg/PG_VERSION': '15', 'pg/base/1/PG_VERSION': '15', 'pg/base/1/2': 'old' }],
  ['.', 'data_directory', { ibdata1: 'i', 'blog/posts.ibd': 'old' }],
] as const;

test.for(WHOLES)('nothing is added inside %s while it exists', async ([path, reason, saved]) => {
  const present = Object.fromEntries(Object.entries(saved).slice(0, 1));
  await using dir = await folders(saved, present);
  for (const only of [null, ...Object.keys(saved)]) {
    expect((await dir.restore(only, only !== null)).skipped).toEqual([{ path, reason }]);
    expect(dir.all()).toEqual(present);
  }
});

test('a setting of a database server is restored if the user names it', async () => {
  await using dir = await folders(
    { 'pg/PG_VERSION': '15', 'pg/pg_hba.conf': 'c' },
    { 'pg/PG_VERSION': '15' },
  );
  expect(await dir.restore()).toMatchObject({ added: 0 });
  expect(await dir.restore('pg/pg_hba.conf')).toMatchObject({ added: 1, skipped: [] });
});

test.for(WHOLES)('a repeat finishes %s after a cut at any step', async ([, , saved]) => {
  for (let cut = 0, count = 1; cut < count; cut += 1) {
    await using dir = await folders(saved, {});
    const order = await dir.plan();
    count = order.steps.length;
    await calls.applySteps({ ...order, steps: order.steps.slice(0, cut) });
    expect(await dir.restore()).toMatchObject({ skipped: [] });
    expect(dir.all()).toEqual(saved);
    for (const path of fs.readdirSync(dir.root)) expect(fs.statSync(join(dir.root, path)).mtimeMs).toBe(0);
  }
});

test('a repeat removes the draft of a file that had already got its name', async () => {
  await using dir = await folders({ a: 'saved' }, { a: 'saved', '.kith-restore-0123456789abcdef': 'saved' });
  await dir.restore();
  expect(dir.all()).toEqual({ a: 'saved' });
});

test('another backup does not finish a half-restored repository', async () => {
  await using dir = await folders(WHOLES[0][2], {});
  const order = await dir.plan();
  await calls.applySteps({ ...order, steps: order.steps.slice(0, 4) });
  expect(await dir.restore(null, false, unfinishedMark('two'))).toMatchObject({
    added: 0,
    skipped: [{ path: 'code/.git', reason: 'unfinished' }],
  });
});

test("a server's data follows its settings into an otherwise empty folder", async () => {
  const saved = { 'pg/PG_VERSION': '15', 'pg/postgresql.conf': 'c' };
  await using dir = await folders(saved, {});
  await dir.restore('pg/postgresql.conf');
  expect(await dir.restore()).toMatchObject({ added: 1, skipped: [] });
  expect(dir.all()).toEqual(saved);
});

test('batches name each wanted file once, no other file, and keep to their size', async () => {
  const folder = fc.array(fc.constantFrom('a', 'ab', 'c'), { maxLength: 3 });
  const file = fc.record({ folder, bytes: fc.integer({ min: 1, max: 12 }), isWanted: fc.boolean() });
  const property = fc.asyncProperty(fc.array(file, { maxLength: 30 }), async (all) => {
    const files = all.map((each, at) => ({ ...each, path: [...each.folder, `${at}.jpg`].join('/') }));
    const contents = (some: typeof files) =>
      Object.fromEntries(some.map(({ path, bytes }) => [path, 'x'.repeat(bytes)]));
    await using dir = await folders(contents(files), contents(files.filter(({ isWanted }) => !isWanted)));
    const steps: readonly Step[] = (await dir.plan()).steps;
    const named = (await Array.fromAsync(inBatches(steps, 10))).flatMap(({ paths, bytes, large }) => {
      const some = files.filter(({ path }) =>
        [...paths, large?.path].some((each) => each === '' || `${path}/`.startsWith(`${each}/`)),
      );
      expect(bytes).toBe(some.reduce((sum, each) => sum + each.bytes, 0));
      expect(large === null).toBe(bytes <= 10);
      return some.map(({ path }) => path);
    });
    expect(named.sort()).toEqual(files.flatMap(({ path, isWanted }) => (isWanted ? [path] : [])).sort());
  });
  await fc.assert(property, { numRuns: 40 });
});

test('retention spares the last whole backup of a folder, until its backups are turned off', () => {
  const schedule = {
    id: 's',
    keep: 1,
    subject: { type: 'cluster' },
    target: { type: 'peer' },
  } as BackupSchedule;
  const newestFirst: (Partial<FolderSnapshot> | null)[] = [null, { isShrunk: true }, { unread: 3 }, {}, {}];
  const runs = newestFirst.map((folder, at) => ({
    schedule: 's',
    serial: 5 - at,
    error: at === 0 ? null : 'A host was off',
    file: { snapshots: { folders: folder === null ? [] : [{ name: 'photos', ...folder }] } },
  }));
  const expired = (chosen: string[]) =>
    expiredOfSchedule(
      {
        apps: new Map(),
        backups: { runs },
        backedUpFolders: new Map(chosen.map((name) => [name, 'op'])),
      } as unknown as View,
      schedule,
    ).map(({ serial }) => serial);
  expect(expired(['photos'])).toEqual([4, 1]);
  expect(expired([])).toEqual([4, 3, 2, 1]);
});
