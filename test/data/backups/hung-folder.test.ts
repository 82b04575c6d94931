import { execFileSync, spawn } from 'node:child_process';
import { globSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DirectoryStorage } from '../../../agent/data/backups/directory-storage.ts';
import { helperCalls, superviseHelpers } from '../../../agent/data/backups/folder-helper/helper-calls.ts';
import { deviceOf } from '../../../agent/lib/files/device-of.ts';
import { textOrEmpty } from '../../../agent/lib/files/text-or-empty.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

/** Unlike `expect.poll`, leaves the fake clock alone. */
async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await sleep(50);
}

/** A stopped bindfs hangs as a dead NFS server does. */
async function openShare() {
  const dir = await tempDir();
  const undo = new AsyncDisposableStack();
  onTestFinished(() => undo.disposeAsync());
  undo.use(dir);
  const [real, path] = [join(dir.path, 'real'), join(dir.path, 'nas')];
  for (const each of [real, path]) mkdirSync(each);
  const unmount = () => void execFileSync('umount', ['-lc', path]);
  const mount = async () => {
    const child = spawn('bindfs', ['-f', '-o', 'attr_timeout=0,entry_timeout=0', real, path], {
      stdio: 'ignore',
    });
    undo.defer(() => void child.kill('SIGKILL'));
    await until(() => deviceOf(path) !== deviceOf(real));
    return child;
  };
  const server = await mount();
  undo.defer(unmount);
  const [silent, closing] = [new Set<string>(), new AbortController()];
  superviseHelpers({
    closing: closing.signal,
    setbacks: { failed: ({ key }) => void silent.add(key), succeeded: ({ key }) => void silent.delete(key) },
  });
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'setTimeout', 'clearTimeout'] });
  undo.defer(() => void vi.useRealTimers());
  undo.defer(() => closing.abort());
  const storage = new DirectoryStorage(path);
  await storage.prepare();
  const helpers = () =>
    globSync('/proc/[0-9]*').filter((each) => textOrEmpty(`${each}/cmdline`).endsWith(`main.ts\0${path}\0`))
      .length;
  return { real, path, server, storage, silent, closing, mount, unmount, helpers };
}

async function failsAfter(seconds: number, work: Promise<unknown>): Promise<void> {
  vi.advanceTimersByTime(seconds * 1_000);
  await expect(work).rejects.toThrow(/^The folder ".*nas" is not responding$/);
}

test(
  'a write outlasts the reboot of a NAS, and its helper ends when idle',
  { tags: ['bindfs'] },
  async () => {
    const { server, storage, silent, helpers } = await openShare();
    server.kill('SIGSTOP');
    const written = storage.write('kith-a', [Buffer.from('data')]);
    vi.advanceTimersByTime(45_000);
    expect(silent.size).toBe(0);
    vi.advanceTimersByTime(5 * 60_000);
    expect(silent.size).toBe(1);
    server.kill('SIGCONT');
    await written;
    await until(() => silent.size === 0);
    expect(await text(storage.read('kith-a'))).toBe('data');
    expect(helpers()).toBe(1);
    vi.advanceTimersByTime(6 * 60_000);
    await until(() => helpers() === 0);
  },
);

test(
  'a hung share costs one process, blocks nothing else, and takes no write before a late deletion',
  { tags: ['bindfs'] },
  async () => {
    const { real, path, server, storage, silent, helpers } = await openShare();
    await storage.write('kith-a', [Buffer.from('old')]);
    server.kill('SIGSTOP');
    const hung = Promise.all([
      helperCalls(path).unlink(join(path, 'kith-a')),
      ...Array.from({ length: 30 }, () => storage.check()),
    ]);
    await stat(real);
    expect(await text(new DirectoryStorage(real).read('kith-a'))).toBe('old');
    await failsAfter(600, hung);
    await failsAfter(0, storage.write('kith-a', [Buffer.from('early')]));
    expect([helpers(), ...silent]).toEqual([1, path]);
    server.kill('SIGCONT');
    await until(() => silent.size === 0);
    expect(readdirSync(real)).toEqual(['.kith-backups']);
    await storage.write('kith-a', [Buffer.from('new')]);
    expect(readFileSync(join(real, 'kith-a'), 'utf8')).toBe('new');
  },
);

test(
  'a new mount works while the old one hangs, and the failed write leaves nothing',
  { tags: ['bindfs'] },
  async () => {
    const { real, server, storage, mount, unmount } = await openShare();
    let isCut = false;
    async function* cut() {
      yield Buffer.from('data');
      isCut = server.kill('SIGSTOP');
    }
    const written = storage.write('kith-a', cut());
    await until(() => isCut);
    await failsAfter(601, written);
    unmount();
    await mount();
    vi.advanceTimersByTime(5_000);
    await storage.write('kith-b', [Buffer.from('data')]);
    expect(readdirSync(real)).toEqual(['.kith-backups', 'kith-b']);
  },
);

test('a stopping agent does not wait for a hung share', { tags: ['bindfs'] }, async () => {
  const { server, storage, closing, silent } = await openShare();
  server.kill('SIGSTOP');
  const checked = storage.check();
  closing.abort();
  await failsAfter(3, checked);
  expect(silent.size).toBe(0);
});

test('a write whose helper is killed fails, and keeps the earlier file', async () => {
  await using dir = await tempDir();
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  superviseHelpers({ closing: closing.signal, setbacks: { failed() {}, succeeded() {} } });
  const storage = new DirectoryStorage(dir.path);
  await storage.prepare();
  await storage.write('kith-a', [Buffer.from('old')]);
  async function* cut() {
    yield Buffer.alloc(2 * 1024 ** 2);
    for (const pid of readdirSync('/proc'))
      if (textOrEmpty(`/proc/${pid}/cmdline`).endsWith(`main.ts\0${dir.path}\0`))
        process.kill(Number(pid), 'SIGKILL');
    yield Buffer.from('rest');
  }
  await expect(storage.write('kith-a', cut())).rejects.toThrow(/process that works on|was interrupted/);
  expect(await text(storage.read('kith-a'))).toBe('old');
  expect(readdirSync(dir.path)).toEqual(['.kith-backups', 'kith-a']);
});
