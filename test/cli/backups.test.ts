import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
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

test('backup warns only about a file that git would pick up', async () => {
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
  expect(await warns()).toBe(true);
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
