import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readScript } from '../../outside/read-script.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';

const SCRIPT = readScript(join(import.meta.dirname, '../../cli/lib/hosts/service'), 'shell/delete-data.sh', {
  DATA_DIR: './data',
  SERVICE_USER: 'tester',
}).replaceAll(' /etc/', ' ./etc/');

/** Runs the script within the folder, with stand-ins for the host's accounts. Returns what they print. */
function deleteData({ dir }: WatchedDisk, home = './data'): string {
  expect(SCRIPT).not.toMatch(/\s["']?\//);
  const accounts = `getent() { echo "$2:x:1:1::${home}:"; }; userdel() { printf 'userdel %s' "$*"; }`;
  return execFileSync('sh', ['-ec', `${accounts}\n${SCRIPT}`], { cwd: dir, encoding: 'utf8' });
}

test('deleting the data follows no link inside it, and enters no mounted disk', () => {
  const disk = new WatchedDisk({ 'data/volumes/file': '', 'photos/cat': '' });
  symlinkSync(disk.at('photos'), disk.at('data/volumes/link'));
  deleteData(disk);
  expect(readdirSync(disk.dir, { recursive: true })).toEqual(['photos', 'photos/cat']);
  // A real mount would require root.
  expect(SCRIPT.match(/(find|rm) .*\.\/data\S*( -xdev)?/g)).toEqual(['find ./data/ -xdev', 'rm -df ./data']);
});

test('a linked data directory is emptied, and its target stays', () => {
  const disk = new WatchedDisk({ 'disk/key': '' });
  symlinkSync(disk.at('disk'), disk.at('data'));
  deleteData(disk);
  expect([existsSync(disk.at('data')), readdirSync(disk.at('disk'))]).toEqual([false, []]);
});

test("deleting the data keeps a person's account of the same name", () => {
  const disk = new WatchedDisk();
  expect([deleteData(disk, './home'), deleteData(disk)]).toEqual(['', 'userdel tester']);
});
