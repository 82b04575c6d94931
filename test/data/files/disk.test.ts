import { execFileSync } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { zstdDecompressSync } from 'node:zlib';
import { beforeEach, expect, test } from 'vitest';
import { archiveEntries } from '../../../agent/data/backups/browsing/backup-listings.ts';
import { listFolder, packEntry, readEntry } from '../../../agent/data/backups/browsing/disk-files.ts';
import { deleteEntry, renameEntry, undeleteEntry } from '../../../agent/data/backups/browsing/move-entry.ts';
import { mustStandAlone } from '../../../agent/data/lib/must-stand-alone.ts';
import {
  addMissing,
  mustAccept,
  type WriteTarget,
  writeUpload,
} from '../../../agent/data/backups/browsing/write-file.ts';
import { decodeRaw } from '../../../src/api/files/raw-path.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const { signal } = new AbortController();
let base = '';
let target: WriteTarget;
const at = (path: string): string => join(base, path);
const contentOf = (path: string): string => fs.readFileSync(at(path), 'utf8');
const list = (path: string) => listFolder(target.root, { path, after: '', search: '' }, signal);
const read = async (path: string) => (await readEntry(target.root, path)).out;

beforeEach(async () => {
  const dir = await tempDir();
  base = dir.path;
  for (const [folder, content] of [
    ['volume/etc', 'old'],
    ['outside', 'secret'],
  ] as const) {
    fs.mkdirSync(at(folder), { recursive: true });
    fs.writeFileSync(at(`${folder}/conf`), content);
  }
  target = { root: at('volume'), trash: () => at('trash'), mustBeWriter() {}, whileThawed: (work) => work() };
  return () => dir[Symbol.asyncDispose]();
});

function write(path: string, replaces = 'any', atLastMoment = (): void => {}, bytes = 3): Promise<void> {
  const whileThawed = (work: () => Promise<void>): Promise<void> =>
    Promise.resolve().then(atLastMoment).then(work);
  return writeUpload(
    { ...target, whileThawed },
    { path, replaces, bytes },
    Readable.from(Buffer.from('new')),
    fs.mkdtempSync(at('scratch')),
  );
}

function swapForLink(): void {
  fs.renameSync(at('volume/etc'), at('volume/moved'));
  fs.symlinkSync(at('outside'), at('volume/etc'));
}

test('lists links and pipes, but opens neither', async () => {
  swapForLink();
  fs.symlinkSync(at('outside/conf'), at('volume/link'));
  execFileSync('mkfifo', [at('volume/pipe')]);
  expect((await list('')).entries.map(({ type }) => type)).toEqual(['folder', 'link', 'link', 'other']);
  for (const path of ['etc', 'etc/conf', 'link', 'pipe'])
    for (const use of [list, read, write])
      await expect(use(path)).rejects.toMatchObject({ code: 'conflict' });
  expect(zstdDecompressSync(await buffer(await read(''))).includes('secret')).toBe(false);
});

test('a write stays inside if its folder becomes a link at the last moment', async () => {
  await write('etc/conf', 'any', swapForLink);
  expect([contentOf('outside/conf'), contentOf('volume/moved/conf')]).toEqual(['secret', 'new']);
});

test('a download stays inside if a folder becomes a link while it is packed', async () => {
  for (const name of 'abcdefgh') {
    fs.writeFileSync(at(`volume/etc/${name}`), randomBytes(1024 ** 2));
    fs.writeFileSync(at(`outside/${name}`), 'secret');
  }
  const chunks: Buffer[] = [];
  for await (const chunk of await read('')) if (chunks.push(chunk as Buffer) === 1) swapForLink();
  const tar = zstdDecompressSync(Buffer.concat(chunks));
  expect([tar.length > 8 * 1024 ** 2, tar.includes('secret')]).toEqual([true, false]);
});

test.each(['caf\xe9', 'a\nb', '--help', '%41 +&#?\\n*', 'x'.repeat(255)])(
  'handles the odd name %#',
  async (name) => {
    await write(name, 'none');
    await write(name);
    expect((await list('')).entries.map(({ id }) => decodeRaw(id))).toEqual(['etc', name]);
    expect(await text(await read(name))).toBe('new');
    expect(await Array.fromAsync(archiveEntries(await packEntry(target.root, name), signal))).toMatchObject([
      { bytes: 3 },
    ]);
  },
);

test('a download ignores what is appended, and fails if the file is cut', async () => {
  const [first, second] = [await read('etc/conf'), await read('etc/conf')];
  fs.appendFileSync(at('volume/etc/conf'), 'er');
  expect(await text(first)).toBe('old');
  fs.truncateSync(at('volume/etc/conf'));
  await expect(text(second)).rejects.toThrow('cut short');
});

test('a replacement keeps owner and mode without setuid, and puts the old file in the trash', async () => {
  if (process.getuid?.() === 0) execFileSync('chown', ['-R', '33:34', at('volume/etc')]);
  fs.chmodSync(at('volume/etc/conf'), 0o4750);
  fs.chmodSync(at('volume/etc'), 0o770);
  const { uid, gid } = fs.statSync(at('volume/etc'));
  await write('etc/conf', hash('sha256', 'old'));
  await write('etc/fresh');
  expect(fs.statSync(at('volume/etc/conf'))).toMatchObject({ uid, gid, mode: 0o100750 });
  expect(fs.statSync(at('volume/etc/fresh'))).toMatchObject({ uid, gid, mode: 0o100660 });
  expect([contentOf('volume/etc/conf'), contentOf('trash/etc/conf')]).toEqual(['new', 'old']);
});

test('keeps a file that changed since it was read', async () => {
  const change = (): void => fs.writeFileSync(at('volume/etc/conf'), 'theirs');
  for (const atLastMoment of [change, undefined])
    await expect(write('etc/conf', hash('sha256', 'old'), atLastMoment)).rejects.toMatchObject({
      code: 'precondition_failed',
    });
  expect(contentOf('volume/etc/conf')).toBe('theirs');
});

test('keeps the file unless the upload is wanted and complete, fits, and reaches the writer', async () => {
  await expect(write('etc/conf', 'none')).rejects.toThrow('already exists');
  await expect(write('etc/conf', 'any', undefined, 4)).rejects.toThrow('4 bytes, got 3');
  await expect(
    mustAccept(target, { path: 'etc/conf', replaces: 'any', bytes: 2 ** 52 }),
  ).rejects.toMatchObject({ code: 'disk_full' });
  const moved = new AbortController();
  target = { ...target, mustBeWriter: () => moved.signal.throwIfAborted() };
  await expect(write('etc/conf', 'any', () => moved.abort(new Error('moved')))).rejects.toThrow('moved');
  expect(contentOf('volume/etc/conf')).toBe('old');
});

test('a journal prevents an upload, and travels with its sparse database', async () => {
  fs.truncateSync(at('volume/etc/conf'), 1e7);
  fs.writeFileSync(at('volume/etc/conf-journal'), '');
  await mustAccept(target, { path: 'etc/conf', replaces: 'any', bytes: 3 });
  fs.writeFileSync(at('volume/etc/conf-wal'), 'log');
  expect(await Array.fromAsync(archiveEntries(await read('etc/conf'), signal))).toHaveLength(2);
  await expect(write('etc/conf')).rejects.toThrow('SQLite');
  expect(
    await Array.fromAsync(archiveEntries(await packEntry(target.root, 'etc/conf'), signal)),
  ).toMatchObject([{ parent: '', name: 'conf', bytes: 1e7 }, { name: 'conf-wal' }]);
});

test('a database is restored only as a whole', async () => {
  for (const name of ['etc/ibdata1', 'app.db']) fs.writeFileSync(at(`volume/${name}`), '');
  for (const path of ['etc', 'etc/my.cnf', 'app.db', 'travel-journal'])
    await mustStandAlone(target.root, path);
  for (const path of ['etc/blog/posts.ibd', 'app.db-wal'])
    await expect(mustStandAlone(target.root, path)).rejects.toThrow('would damage');
});

test('only a missing plain file is restored while the app runs', async () => {
  for (const folder of ['etc', 'gone']) {
    fs.mkdirSync(at(`staged/${folder}`), { recursive: true });
    for (const name of ['conf', 'ä']) fs.writeFileSync(at(`staged/${folder}/${name}`), 'saved');
  }
  for (const paths of [['etc/conf'], ['gone'], ['gone/conf'], ['etc/ä', 'etc/ä-wal']])
    expect(await addMissing(target, at('staged'), paths)).toBe(false);
  expect(await addMissing(target, at('staged'), ['etc/ä'])).toBe(true);
  expect([contentOf('volume/etc/ä'), contentOf('volume/etc/conf')]).toEqual(['saved', 'old']);
});

test('neither a rename nor an undo replaces a file, even one that comes at the last moment', async () => {
  const whileThawed = (work: () => Promise<void>): Promise<void> => {
    fs.writeFileSync(at('volume/new'), 'by the app');
    return work();
  };
  await expect(renameEntry({ ...target, whileThawed }, 'etc/conf', 'new')).rejects.toThrow('already exists');
  await deleteEntry(target, 'etc/conf', at('trash'));
  await renameEntry(target, 'new', 'etc/conf');
  await expect(undeleteEntry(target, 'etc/conf', at('trash'))).rejects.toThrow('already exists');
  expect(['volume/etc/conf', 'trash/etc/conf'].map(contentOf)).toEqual(['by the app', 'old']);
});

test('an undo brings back a folder whose name is not UTF-8, and leaves no trash', async () => {
  await renameEntry(target, 'etc', '\xff');
  await deleteEntry(target, '\xff', at('trash'));
  await undeleteEntry(target, '\xff', at('trash'));
  expect(await text(await read('\xff/conf'))).toBe('old');
  await expect(deleteEntry(target, 'absent', at('trash'))).rejects.toThrow('Cannot find');
  expect(fs.existsSync(at('trash'))).toBe(false);
});

test('a deletion or rename takes a link itself, and never its target', async () => {
  swapForLink();
  await expect(deleteEntry(target, 'etc/conf', at('trash'))).rejects.toThrow('is a link');
  await expect(renameEntry(target, 'moved/conf', 'etc/new')).rejects.toThrow('is a link');
  await deleteEntry(target, 'etc', at('trash'));
  expect(fs.readdirSync(at('outside'))).toEqual(['conf']);
});

test.for([
  ['etc/conf', 'etc/conf-wal'],
  ['etc/conf-wal', 'etc/conf-wal'],
  ['etc/conf', 'etc/PG_VERSION'],
] as const)('%s is neither deleted nor renamed if the volume has %s', async ([path, marker]) => {
  fs.writeFileSync(at(`volume/${marker}`), '');
  fs.truncateSync(at('volume/etc/conf'), 4096);
  await expect(deleteEntry(target, path, at('trash'))).rejects.toThrow('database');
  await expect(renameEntry(target, path, 'new')).rejects.toThrow('database');
  await expect(renameEntry(target, 'new', path)).rejects.toThrow('database');
});

test('a download fails if the deletion of its copy begins meanwhile', async () => {
  for (const name of ['a', 'b', 'c']) fs.writeFileSync(at(`volume/etc/${name}`), randomBytes(2 ** 21));
  const out = await read('');
  await once(out, 'readable');
  fs.renameSync(target.root, `${target.root}.deleting`);
  await expect(buffer(out)).rejects.toThrow('deleted while');
});
