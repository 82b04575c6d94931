import { execFileSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync, symlinkSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { lookInContainer, lookInProcess } from '../../../agent/dynos/folders/look-helper.ts';
import { Looker } from '../../../agent/dynos/folders/looker.ts';
import { NEWEST_STACK } from '../../../src/stacks.ts';
import { judgeSighting } from '../../../src/dynos/folders/sighting.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

async function looksAtFolders(start: typeof lookInProcess): Promise<void> {
  await using dir = await tempDir();
  using looker = new Looker(start);
  const see = async (name: string) => {
    const path = join(dir.path, name);
    return judgeSighting(await looker.look(path, 'list'), { path, dataDir: '/var/lib/kith' });
  };
  const odd = join(dir.path, `Zoë's "$films": *`);
  mkdirSync(odd);
  symlinkSync(odd, join(dir.path, 'link'));
  writeFileSync(join(dir.path, 'file'), '');
  expect(await Promise.all([`Zoë's "$films": *`, 'link', '', 'file', 'no/such'].map(see))).toMatchObject([
    { state: 'ready', isEmpty: true },
    { state: 'ready', place: { realPath: odd } },
    { state: 'ready', isEmpty: false },
    { state: 'file' },
    { state: 'missing' },
  ]);
}

test('looks at folders from a process', () => looksAtFolders(lookInProcess));

test('looks at folders from a container', { tags: ['docker-current'] }, () =>
  looksAtFolders(() => lookInContainer(NEWEST_STACK.image)),
);

test('a mount that never answers costs one look, and blocks nothing else', { tags: ['fuse'] }, async () => {
  await using dir = await tempDir();
  using undo = new DisposableStack();
  const dead = join(dir.path, 'dead');
  mkdirSync(dead);
  // Without a program that serves it, a FUSE mount hangs as that of a dead NFS server does.
  const device = openSync('/dev/fuse', 'r+');
  onTestFinished(() => closeSync(device));
  const options = 'fd=0,rootmode=40000,user_id=0,group_id=0';
  execFileSync('mount', ['-ic', '-t', 'fuse', '-o', options, 'dead', dead], { stdio: [device] });
  undo.defer(() => execFileSync('umount', ['-lc', dead]));
  const helper = await lookInProcess();
  const write = vi.spyOn(helper.input, 'write');
  using looker = new Looker(async () => helper, 300);
  for (let count = 0; count < 10; count += 1) expect(await looker.look(dead, 'stat')).toEqual([]);
  expect(write).toHaveBeenCalledTimes(1);
  await stat(dir.path);
  await expect.poll(() => looker.look(dir.path, 'stat'), { timeout: 60_000 }).toContain(`real ${dir.path}`);
  undo.dispose();
  await expect.poll(() => looker.look(dead, 'stat'), { timeout: 60_000 }).toContain(`real ${dead}`);
});
