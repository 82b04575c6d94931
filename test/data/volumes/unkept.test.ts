import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { DataKeeper } from '../../../agent/data/volumes/unkept/data-keeper.ts';
import { KeepOrders } from '../../../agent/data/volumes/unkept/keep-orders.ts';
import { VolumeFolders } from '../../../agent/data/volumes/volume-folders.ts';
import { dynoFiles } from '../../../agent/dynos/runtimes/process/dyno-files.ts';
import { leftProcessFiles, scanProcessFiles } from '../../../agent/dynos/runtimes/process/own-files.ts';
import { sparedDynos } from '../../../agent/lib/spared-dynos.ts';
import { sortUnkept } from '../../../src/data/volumes/sort-unkept.ts';
import type { DynoId } from '../../../src/ids.ts';
import type { LeftFiles } from '../../../src/interfaces/runtime.ts';
import type { FileScan } from '../../../src/lib/reports/unkept-data.ts';
import { A, AT_A, REF, testDir, VOLUME, volumeLedger } from './volume-stage.ts';

const DATABASE = 'SQLite format 3\0'.padEnd(1024, '.');
const DYNO = 'old-dyno' as DynoId;

function write(dir: string, files: Record<string, string>, seconds?: number): void {
  for (const [name, content] of Object.entries(files)) {
    const path = join(dir, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    if (seconds !== undefined) utimesSync(path, seconds, seconds);
  }
}

describe('the search', () => {
  async function found(built: Record<string, string>, written: Record<string, string>) {
    const files = dynoFiles(await testDir());
    write(files.app, built, 1_000);
    write(files.etc, { passwd: '' }, 2_000);
    write(files.app, written);
    write(files.tmp, { 'outside.db': DATABASE });
    symlinkSync(files.tmp, join(files.app, 'folder'));
    symlinkSync(join(files.tmp, 'outside.db'), join(files.app, 'link.db'));
    execFileSync('mkfifo', [join(files.app, 'pipe.db')]);
    return sortUnkept(await scanProcessFiles(files, null), [], 'slug');
  }

  test('knows a database by its header, and follows no link or pipe', async () => {
    expect(await found({}, { 'my notes': DATABASE, 'text.db': 'x'.repeat(512), 'pipe.db-wal': 'x' })).toEqual(
      [{ folder: '/app', databases: ['my notes'], isWhole: false }],
    );
  });

  test('ignores caches, and a database that is only read', async () => {
    const caches = ['storage/production_cache.sqlite3', 'tmp/a.db', 'var/cache/a.db', 'node_modules/x/a.db'];
    const written = { ...Object.fromEntries(caches.map((name) => [name, DATABASE])), 'cities.db-wal': '' };
    expect(await found({ 'cities.db': DATABASE }, written)).toEqual([]);
  });

  test('finds a committed database whose changes are still in its WAL', async () => {
    expect(await found({ 'db/a.db': DATABASE, 'db/migrations/1': '' }, { 'db/a.db-wal': 'rows' })).toEqual([
      { folder: '/app/db', databases: ['a.db'], isWhole: false },
    ]);
  });

  test('takes a whole folder if the build put no code there', async () => {
    const written = { 'storage/a.sqlite3': DATABASE, 'storage/x/b.sqlite3': DATABASE, 'storage/photo': 'x' };
    expect(await found({ 'storage/.keep': '' }, written)).toEqual([
      { folder: '/app/storage', databases: ['a.sqlite3'], isWhole: true },
    ]);
  });

  test('leaves out mounts, but not a VOLUME inside one', () => {
    const scan: FileScan = {
      databases: ['/srv/a.db', '/opt/b.db'],
      code: [],
      declared: ['/data', '/srv/inner', '/var/cache/nginx'],
    };
    expect(sortUnkept(scan, ['/srv', '/data', '/opt/media'], 'image')).toEqual([
      { folder: '/srv/inner', databases: [], isWhole: true },
      { folder: '/opt', databases: ['b.db'], isWhole: false },
    ]);
  });
});

describe("keeping a dyno's files", () => {
  async function stage() {
    const dir = await testDir();
    const files = dynoFiles(join(dir, 'dyno'));
    write(files.app, { 'a.db': DATABASE, 'a.db-wal': 'last rows', 'a.db-shm': '', 'code.py': '' });
    const ledger = volumeLedger();
    const folders = await VolumeFolders.open(join(dir, 'volumes'));
    await folders.take(VOLUME, AT_A.copy, true);
    const data = { folder: '/app', databases: ['a.db'], isWhole: false };
    const part = { volume: VOLUME, copy: AT_A.copy, path: '/app/.volumes/data', data };
    /** As after a start of the agent. */
    const keeper = async (left: LeftFiles | null) =>
      new DataKeeper({
        folders,
        orders: await KeepOrders.open(dir, () => {}),
        runtime: { leftFiles: async () => left },
        isRunning: () => true,
        localPeer: {
          self: A,
          view: () => ledger.view,
          command: () => Promise.reject(new Error('No command is expected')),
          when: async (condition) => condition(),
        },
      });
    const order = { app: REF.app, dyno: DYNO, type: 'web', parts: [part] };
    return {
      dir,
      ledger,
      order,
      keeper,
      left: leftProcessFiles(files),
      live: folders.path(VOLUME, AT_A.copy),
    };
  }

  test('spares the dyno until its files are in the volume, through failures and restarts', async () => {
    const { dir, order, keeper, left, live } = await stage();
    await (await keeper(null)).accept(order);
    expect(await sparedDynos(dir)).toEqual(new Set([DYNO]));
    await expect((await keeper(null)).release(DYNO)).rejects.toThrow('still running');
    const failing = await keeper((path, kind) =>
      path.endsWith('-wal') ? Promise.reject(new Error('The disk is full')) : left(path, kind),
    );
    await expect(failing.release(DYNO)).rejects.toThrow('The disk is full');
    await expect(failing.isKept(VOLUME, 0)).rejects.toThrow('The disk is full');
    expect(readdirSync(live)).toEqual([]);
    await (await keeper(left)).release(DYNO);
    expect(readdirSync(live)).toEqual(['a.db', 'a.db-wal']);
    expect(readFileSync(join(live, 'a.db-wal'), 'utf8')).toBe('last rows');
  });

  test('never fills a volume that has files', async () => {
    const { order, keeper, live } = await stage();
    write(live, { 'a.db': 'other rows' });
    await expect((await keeper(null)).accept(order)).rejects.toThrow('already has files');
  });

  test('sets the files aside if their volume has gone meanwhile', async () => {
    const { dir, ledger, order, keeper, left } = await stage();
    await (await keeper(null)).accept(order);
    ledger.run({ type: 'volume.destroy', ...REF });
    await (await keeper(left)).release(DYNO);
    const [kept = ''] = readdirSync(join(dir, 'volumes', '.kept'));
    expect(existsSync(join(dir, 'volumes', '.kept', kept, 'a.db-wal'))).toBe(true);
  });

  test('copies nothing through a link', async () => {
    const files = dynoFiles(await testDir());
    write(files.tmp, { 'a.db': DATABASE });
    mkdirSync(files.app);
    symlinkSync(files.tmp, join(files.app, 'storage'));
    expect(await leftProcessFiles(files)('/app/storage', 'folder')).toBeNull();
    expect(await leftProcessFiles(files)('/app/storage/a.db', 'file')).toBeNull();
  });
});
