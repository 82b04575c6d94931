import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { LostFolders } from '../../../agent/data/live-copies/lost-folders.ts';
import type { FeedCount } from '../../../agent/data/live-copies/mirror-service.ts';
import { RollbackGuard } from '../../../agent/data/live-copies/rollback-guard.ts';
import { copyAhead } from '../../../agent/data/volumes/live-move.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import { throwPauseError } from '../../../src/interfaces/pause-error.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { Hosts, signal, treeOf, VOLUME } from '../live-copy-engine/hosts.ts';

async function twoHosts() {
  const hosts = await new Hosts((await tempDir()).path).restart('a', 'b');
  onTestFinished(() => hosts.close());
  return hosts;
}

async function guardedHosts() {
  const hosts = await twoHosts();
  const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: hosts.dir });
  const [folder, log] = [hosts.folder('a'), pino({ level: 'silent' })];
  const told: FeedCount[] = [];
  const guard = (host: 'a' | 'b', lostFolders: LostFolders): RollbackGuard =>
    new RollbackGuard({
      dir: join(hosts.dir, host, 'counts'),
      self: host as PeerId,
      inherits: () => true,
      isFrozen: () => false,
      engine: hosts[host],
      async tell(to, counts) {
        if (to !== 'b') return;
        told.push(...counts);
        if ((await guard('b', lostFolders).findRollback('a' as PeerId, counts)) !== null)
          throw new PlatformError('conflict', 'rolled back');
      },
      setAside: (volume) => hosts[host].setAside(volume, join(hosts.dir, 'kept')),
      closing: signal,
      lostFolders,
      log,
    });
  /** One run of the writer's agent, in which the app writes a file. */
  const send = async (file: string, atStop = '', to = 'b') => {
    await using lostFolders = new LostFolders({
      dir: join(hosts.dir, 'a', 'folders'),
      folderOf: () => folder,
      log,
    });
    await lostFolders.load();
    writeFileSync(join(hosts.folder('a'), file), file);
    await using feed = guard('a', lostFolders).feed(to as PeerId, [
      { volume: VOLUME, source: 'a', copy: 'm', folder },
    ]);
    await feed.round({ signal });
    sh(atStop);
  };
  const guardOf = (host: 'a' | 'b') =>
    guard(host, new LostFolders({ dir: join(hosts.dir, 'notes'), folderOf: () => folder, log }));
  return { hosts, sh, send, guardOf, told };
}

test.for(['rm a/data/*', 'rm -r a/data', 'rm -r a/data; mkdir -p a/data/lost+found', 'rm -r a'])(
  'a writer leaves its mirror alone after `%s`, even once the app has made new files',
  async (loss) => {
    const { hosts, sh, send } = await guardedHosts();
    await send('old');
    sh(loss);
    for (const file of ['new', 'again']) await expect(send(file)).rejects.toThrow('rolled back');
    expect(Object.keys(await hosts.mirrored())).toEqual(['.', './old']);
    await hosts.b.drop(VOLUME);
    await send('last');
    expect(await hosts.mirrored()).toEqual(treeOf(hosts.folder('a')));
  },
);

test('copying goes on when a lost folder returns, and when the app deletes all its files', async () => {
  const { hosts, sh, send } = await guardedHosts();
  await send('old');
  sh('mv a/data disk; mkdir a/data');
  await expect(send('stray')).rejects.toThrow('rolled back');
  await expect(send('stray', '', 'third')).rejects.toThrow('rolled back');
  sh('rm -r a/data; mv disk a/data');
  await send('new', 'rm a/data/*');
  await send('last');
  expect(Object.keys(await hosts.mirrored())).toEqual(['.', './last']);
});

test('a writer that was restored from a disk image leaves its mirror alone, until that is deleted', async () => {
  const { hosts, sh, send } = await guardedHosts();
  await send('old');
  sh('cp -a a image');
  await send('new');
  sh('rm -r a; mv image a');
  for (const file of ['later', 'again']) await expect(send(file)).rejects.toThrow('rolled back');
  expect(Object.keys(await hosts.mirrored())).toEqual(['.', './new', './old']);
  await hosts.b.drop(VOLUME);
  await send('last');
  expect(await hosts.mirrored()).toEqual(treeOf(hosts.folder('a')));
});

test('an idle feed sends no counts, and shows its count again before it sends a change', async () => {
  const { hosts, guardOf, told } = await guardedHosts();
  const folder = hosts.folder('a');
  await using feed = guardOf('a').feed('b' as PeerId, [{ volume: VOLUME, source: 'a', copy: 'm', folder }]);
  const round = async () => {
    told.length = 0;
    await feed.round({ signal, unlessIdle: () => Promise.resolve() });
    return told.map(({ count, isBeforeRound }) => `${count} ${isBeforeRound ? 'before' : 'after'}`);
  };
  await round();
  expect([await round(), await round(), await round()]).toEqual([['2 before'], [], []]);
  writeFileSync(join(folder, 'file'), 'text');
  expect(await round()).toEqual(['2 before', '3 after']);
  expect(await hosts.mirrored()).toEqual(treeOf(folder));
  expect(await round()).toEqual([]);
  rmSync(folder, { recursive: true });
  hosts.folder('a');
  for (let attempt = 0; attempt < 2; attempt += 1)
    await expect(round()).rejects.toThrow(/rolled back|replaced/);
  expect(Object.keys(await hosts.mirrored())).toEqual(['.', './file']);
});

test('a move goes on to stop dynos that cannot be paused', async () => {
  const hosts = await twoHosts();
  hosts.onFreeze = () => throwPauseError(new Error('this host forbids it'));
  writeFileSync(join(hosts.folder('a'), 'file'), 'text');
  await using feed = hosts.feed();
  const round = async (isStopped: boolean) => void (await feed.round({ isStopped, signal }));
  await copyAhead({ round, sentBytes: () => 0 }, Promise.resolve(), signal);
  await round(true);
  expect(hosts.freezes).toBeGreaterThan(0);
  expect(await hosts.mirrored()).toEqual(treeOf(hosts.folder('a')));
});

test('a mirror that is newer than its writer is kept when the older files come from another host', async () => {
  const { sh, send, guardOf } = await guardedHosts();
  await send('new');
  const [holder, a] = [guardOf('b'), 'a' as PeerId];
  const count = await holder.readHeld(VOLUME, a);
  const folder = { volume: VOLUME, source: 'a', to: 'b' as PeerId };
  expect(await guardOf('a').hasReached(folder, count)).toBe(true);
  expect(await guardOf('a').hasReached(folder, count + 1)).toBe(false);
  await holder.findRollback(a, [{ ...folder, count: count + 1, isBeforeRound: true }]);
  expect(holder.heldPosition(VOLUME, a)).toBe(count);
  expect(await holder.findRollback(a, [{ ...folder, count: count - 1 }])).toBe(VOLUME);
  await holder.findRollback('c' as PeerId, [{ volume: VOLUME, source: 'c', count: 0 }]);
  expect(String(sh('ls kept'))).toBe('new\n');
});
