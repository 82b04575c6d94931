import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ensureRepo } from '../../../agent/deploys/git/app-repo.ts';
import { mustGit } from '../../../agent/deploys/git/git-process.ts';
import { mendRepo } from '../../../agent/deploys/git/mend-repo.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

test('a new repository is durable, and git syncs its refs', async () => {
  const disk = new WatchedDisk();
  const steps = await disk.steps(() => ensureRepo(disk.dir));
  expect(steps.filter((step) => !step.startsWith('mkdir'))).toEqual([
    'replace config',
    'replace info/attributes',
    'replace HEAD',
  ]);
  expect(await mustGit(disk.dir, ['config', 'core.fsync'])).toBe('reference');
});

test('damaged objects and the names of broken refs are durably kept', async () => {
  const disk = new WatchedDisk({
    [`objects/aa/${'a'.repeat(38)}`]: 'damaged',
    'refs/heads/main': `${'a'.repeat(40)}\n`,
  });
  await ensureRepo(disk.dir);
  expect(await disk.steps(() => mendRepo(disk.dir, true))).toEqual([
    'mkdir damaged',
    'sync .',
    'rename objects/aa/* damaged/*',
    'sync damaged',
    'write damaged/refs',
    'sync damaged/refs',
    'sync damaged',
  ]);
});

test.for<Record<string, string>>([{}, { [`objects/aa/${'a'.repeat(38)}`]: 'damaged' }])(
  'a broken ref stays if what is kept cannot be synced (%#)',
  async (objects) => {
    const disk = new WatchedDisk({ ...objects, 'refs/heads/main': `${'a'.repeat(40)}\n` });
    await ensureRepo(disk.dir);
    disk.failing = 'damaged';
    await expect(disk.steps(() => mendRepo(disk.dir, true))).rejects.toThrow('EIO');
    expect(existsSync(disk.at('refs/heads/main'))).toBe(true);
    expect(existsSync(disk.at('damaged/refs'))).toBe(Object.keys(objects).length === 0);
  },
);
