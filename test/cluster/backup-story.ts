import { globSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { must, run } from '../../scripts/lib/kith.ts';
import type { FolderResource } from '../../src/api/data/folder.ts';
import { answers } from './apps.ts';
import { Cluster, reportFailures, SOON } from './cluster.ts';
import { fixture, OLD_PASSPHRASE } from './old-agents.ts';
import type { Installation } from './peer.ts';

/** The formats that have a backup from `test/fixtures/make-backup.ts`. See `docs/internals/formats.md`. */
export const BACKUP_VERSIONS = [4, 13, 21, 23] as const;
const LONG = { timeout: 480_000 };

/** Declares the tests in which a new host restores an earlier version's backup of a cluster. */
export function testBackup(version: number, installation?: Installation): void {
  const cluster = new Cluster(0, {}, installation);
  const fresh = cluster.stranger('fresh');
  const [target, files] = [join(cluster.dir, 'target'), join(cluster.dir, 'files')];
  reportFailures(cluster);
  afterAll(() => cluster[Symbol.dispose]());

  test('a new host restores the app with its code, vars, domain and job', LONG, async () => {
    must(await run('tar', ['-xp', '--zstd', '--file', fixture(`backup-${version}`), '-C', cluster.dir]));
    await fresh.start();
    await fresh.kith(['cluster:restore', target], { env: OLD_PASSPHRASE });
    await answers(fresh, 'blog', /^one web\.1 Howdy$/);
    expect(await fresh.call('/apps/blog/config-vars')).toMatchObject({ SECRET: 'swordfish' });
    expect(await fresh.call('/apps/blog/domains')).toContainEqual(
      expect.objectContaining({ hostname: 'www.example.com' }),
    );
    expect(await fresh.json(['schedule', '-a', 'blog'])).toMatchObject([{ command: 'echo new year' }]);
  });

  test('the volume has the saved files, and its dyno sees them', LONG, async () => {
    const [volume] = await fresh.call<{ id: string }[]>('/kith/apps/blog/volumes');
    const folder = globSync(join(fresh.dir, 'volumes', `${volume?.id}.*`)).join();
    expect(await listTree(folder)).toBe(await listTree(files));
    expect(await fresh.kith(['ps:exec', '-a', 'blog', 'cat data/private'])).toBe('For me\n');
  });

  test('Redis has its key', LONG, async () => {
    expect(await fresh.kith(['redis:cli', '-a', 'blog', 'REDIS', 'INCR', 'visits'])).toMatch(/\b43\b/);
  });

  // The oldest backup has no PostgreSQL.
  if (version < 13) return;

  test('PostgreSQL has its rows, and takes more', LONG, async () => {
    const sql = "INSERT INTO posts (title) VALUES ('Back'); SELECT id || '=' || title FROM posts ORDER BY id";
    const rows = await fresh.kith(['pg:psql', '-a', 'blog', '-c', sql]);
    // After a recovery, a sequence may skip numbers.
    expect(rows).toMatch(/1=Hello\s+2=Grüße\s+\d+=Back\s/);
  });

  if (version < 23) return;

  test('a host folder can be filled on a new disk', LONG, async () => {
    const disk = join(cluster.dir, 'films');
    mkdirSync(disk);
    await fresh.kith(['folders:add', 'films', disk]);
    const folders = () => fresh.call<FolderResource[]>('/kith/folders');
    await expect.poll(folders, SOON).toMatchObject([{ hosts: [{ state: 'unfilled' }] }]);
    await fresh.kith(['backups:restore', (await folders())[0]?.last_backup?.id ?? '', '--folder', 'films']);
    expect(await listTree(disk)).toBe(await listTree(files));
  });
}

/** The names, types, modes, link targets and checksums below a folder. */
async function listTree(folder: string): Promise<string> {
  const script = "find . -mindepth 1 -printf '%p %y %m %l\\n' -type f -exec sha256sum {} + | sort";
  return must(await run('sh', ['-c', script], { cwd: folder })).stdout;
}
