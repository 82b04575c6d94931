import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ExportFolder } from '../../cli/lib/deploys/export/export-folder.ts';
import { hideFromGit } from '../../cli/lib/deploys/hide-from-git.ts';
import { runCli } from '../../cli/lib/line/run-cli.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { fakeWorld, runKith } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

const SECRETS = { KITH_TOKEN: 'secret', KITH_BACKUP_PASSPHRASE: 'twelve green apples' };

test('backups:schedule ends its progress line before it prints notes', async () => {
  await using stub = await StubApi.start();
  stub.on('POST /kith/backup-schedules', { id: 'abc' });
  const world = fakeWorld({ env: { ...SECRETS, KITH_HOST: stub.host } });
  await runCli(['backups:schedule', 'cluster', '--to', 'attic'], { ...world, stderr: world.stdout });
  expect(world.text('stdout')).toMatch(/^Scheduling backups\.\.\. done, abc\nBacking up/);
});

const untracked = (cwd: string): string =>
  execFileSync('git', ['ls-files', '--others', '--exclude-standard'], { cwd, encoding: 'utf8' });

test('git ignores an export from its start, and a default file in any folder of a clone', async () => {
  await using dir = await tempDir();
  execFileSync('git', ['init', '-q', dir.path]);
  await expect(ExportFolder.open(dir.path)).rejects.toThrow('already exists');
  using folder = await ExportFolder.open(join(dir.path, 'blog-export'));
  await folder.write('config.env', 'KEY=secret');
  expect(untracked(dir.path)).toBe('');
  await folder.finish();
  const cwd = join(dir.path, '[id] *');
  mkdirSync(cwd);
  await hideFromGit(fakeWorld({ cwd, env: { PATH: process.env['PATH'] ?? '' } }), 'db.dump');
  for (const name of ['db.dump', 'db.dump.1f.partial', '../db.dump']) writeFileSync(join(cwd, name), '');
  expect(untracked(dir.path)).toBe('db.dump\n');
});

test('backup hides its default file from git, and warns about a named one that git would pick up', async () => {
  await using stub = await StubApi.start();
  await using dir = await tempDir();
  stub.on('GET /kith/cluster/backup?partial=false', {});
  const warns = async (...file: readonly string[]): Promise<boolean> => {
    const ran = await runKith(['backup', ...file], {
      env: { ...SECRETS, KITH_HOST: stub.host },
      cwd: dir.path,
    });
    expect(ran).toMatchObject({ status: 0 });
    return ran.stderr.includes('is in a git checkout');
  };
  expect(await warns('outside.age')).toBe(false);
  execFileSync('git', ['init', '-q', dir.path]);
  expect([await warns(), await warns('named.age')]).toEqual([false, true]);
  expect(untracked(dir.path)).toBe('named.age\noutside.age\n');
  writeFileSync(join(dir.path, '.gitignore'), '*.age\n');
  expect(await warns('ignored.age')).toBe(false);
});

test('peers:replace names a volume that it cannot recover before it asks', async () => {
  await using stub = await StubApi.start();
  stub.on('GET /kith/peers/pi', { name: 'pi', state: 'down', volumes: [{ app: 'blog', name: 'data' }] });
  stub.on('GET /kith/apps/blog/servers', []);
  stub.on('GET /kith/apps/blog/volumes/data/recover', { losses: [], obstacle: 'No copy' });
  const { stderr } = await runKith(['peers:replace', 'pi'], { env: { ...SECRETS, KITH_HOST: stub.host } });
  expect(stderr).toMatch(/No copy.*stays a member.*--confirm/s);
});
