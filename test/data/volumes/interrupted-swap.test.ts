import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { recordSwap } from '../../../agent/data/volumes/swap-record.ts';
import { VolumeFolders } from '../../../agent/data/volumes/volume-folders.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const RENAMES = [
  'mv live/a/db .trash/t/a',
  'mv live/a/shm .trash/t/a',
  'mv .partial/s/a/db live/a',
  'mv .partial/s/a/wal live/a',
];

/** Records a swap, runs `script`, and opens the folders. Returns each file with its text. */
async function afterStart(script: string): Promise<{ files: string[]; failures: number }> {
  await using dir = await tempDir();
  const sh = (text: string): string => execFileSync('sh', ['-ec', text], { cwd: dir.path, encoding: 'utf8' });
  sh(`mkdir -p live/a .partial/s/a .trash/t/a
    echo old | tee live/a/db live/a/shm; echo new | tee .partial/s/a/db .partial/s/a/wal`);
  await recordSwap({
    staged: join(dir.path, '.partial/s'),
    live: join(dir.path, 'live'),
    trash: join(dir.path, '.trash/t'),
    paths: ['a/db', 'a/wal', 'a/shm'],
    incoming: ['a/db', 'a/wal'],
  });
  sh(script);
  const errors: unknown[] = [];
  await VolumeFolders.open(dir.path, (error) => errors.push(error));
  return { files: sh('grep -r .').trim().split('\n').toSorted(), failures: errors.length };
}

test.each([0, 1, 2, 3, 4])('finishes a restore that was killed after %i renames', async (count) => {
  expect(await afterStart(RENAMES.slice(0, count).join(';'))).toEqual({
    files: ['.trash/t/a/db:old', '.trash/t/a/shm:old', 'live/a/db:new', 'live/a/wal:new'],
    failures: 0,
  });
});

test.each([
  ['the record is incomplete', 'truncate -s 9 .partial/s.swap', 'live/a'],
  ['a parent has become a link', 'mv live/a outside; ln -s ../outside live/a', 'outside'],
  ['a rename fails', `${RENAMES[0]}; mkdir .trash/t/a/shm`, 'live/a'],
])('keeps the old files if %s', async (_name, script, folder) => {
  expect(await afterStart(script)).toEqual({ files: [`${folder}/db:old`, `${folder}/shm:old`], failures: 1 });
});
