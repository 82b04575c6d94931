import { existsSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ensureRepo, sweepRepo } from '../../../agent/deploys/git/app-repo.ts';
import { mustGit } from '../../../agent/deploys/git/git-process.ts';
import { mendRepo } from '../../../agent/deploys/git/mend-repo.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const MISSING = 'a'.repeat(40);

test.for(['loose', 'packed'])('mending drops only the broken ref, and keeps a %s one', async (form) => {
  const disk = new WatchedDisk({ file: 'content' });
  const git = (...args: string[]) => mustGit(disk.dir, args);
  await ensureRepo(disk.dir);
  await git('update-ref', 'refs/tags/whole', await git('hash-object', '-w', disk.at('file')));
  if (form === 'packed') {
    await git('repack', '-adq', '--no-write-bitmap-index');
    await git('pack-refs', '--all');
  }
  writeFileSync(disk.at('refs/broken'), `${MISSING}\n`);
  await mendRepo(disk.dir, false);
  expect(existsSync(disk.at('refs/broken'))).toBe(true);
  await mendRepo(disk.dir, true);
  expect(await git('for-each-ref', '--format=%(refname)')).toBe('refs/tags/whole');
  expect(readdirSync(disk.at('damaged'))).toEqual(['refs']);
  expect(readFileSync(disk.at('damaged/refs'), 'utf8')).toBe(`${MISSING} refs/broken\n`);
});

test('an object stays if its read error does not prove damage', async () => {
  const disk = new WatchedDisk({ [`objects/aa/${MISSING.slice(2)}/`]: '' });
  await ensureRepo(disk.dir);
  await expect(mendRepo(disk.dir, true)).rejects.toThrow('EISDIR');
  expect(readdirSync(disk.at('objects/aa'))).toHaveLength(1);
});

test('a sweep keeps old packs, and the files of a running push', async () => {
  const disk = new WatchedDisk({
    'objects/pack/pack-old.pack': '',
    'objects/pack/tmp_old': '',
    'objects/pack/tmp_running': '',
  });
  for (const name of ['pack-old.pack', 'tmp_old']) utimesSync(disk.at(`objects/pack/${name}`), 1, 1);
  expect(await disk.steps(() => sweepRepo(disk.dir))).toEqual(['rm objects/pack/tmp_old']);
});
