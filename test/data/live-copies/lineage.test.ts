import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { LostFolders } from '../../../agent/data/live-copies/lost-folders.ts';
import { RollbackGuard } from '../../../agent/data/live-copies/rollback-guard.ts';
import type { PeerId } from '../../../src/ids.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { type Host, Hosts, signal, VOLUME } from '../live-copy-engine/hosts.ts';

/** "a" has sent "old" and "new" to "b", and `image` is its disk from between the two. No guard outlives a call. */
async function start() {
  const hosts = await new Hosts((await tempDir()).path).restart('a', 'b', 'c');
  onTestFinished(() => hosts.close());
  const sh = (script: string) => String(execFileSync('sh', ['-ec', script], { cwd: hosts.dir }));
  const log = pino({ level: 'silent' });
  const guard = async (host: Host): Promise<RollbackGuard> => {
    const folderOf = () => join(hosts.dir, host, VOLUME);
    const lostFolders = new LostFolders({ dir: join(hosts.dir, host, 'folders'), folderOf, log });
    await lostFolders.load();
    return new RollbackGuard({
      dir: join(hosts.dir, host, 'counts'),
      self: host as PeerId,
      engine: hosts[host],
      inherits: () => true,
      isFrozen: () => false,
      async tell(to, counts) {
        if ((await (await guard(to as Host)).findRollback(host as PeerId, counts)) !== null)
          throw new Error('rolled back');
      },
      setAside: (volume) => hosts[host].setAside(volume, join(hosts.dir, 'kept')),
      closing: signal,
      lostFolders,
      log,
    });
  };
  const send = async (from: Host, to: Host, file: string, source: string = from) => {
    const part = { volume: VOLUME, source, copy: to, folder: hosts.folder(from) };
    await using feed = (await guard(from)).feed(to as PeerId, [part]);
    sh(`touch ${from}/data/${file}`);
    await feed.round({ signal, isStopped: true });
  };
  sh('mkdir kept');
  await send('a', 'b', 'old');
  sh('cp -a a image');
  await send('a', 'b', 'new');
  const take = (host: Host) => hosts[host].take(VOLUME, hosts.folder(host));
  return { hosts, sh, send, take, kept: () => sh('ls kept | xargs').trim() };
}

test.for([
  ['true', ''],
  ['rm -r a; mv image a', 'new old'],
  ['rm a/data/*', 'new old'],
] as const)('a mirror that missed a move is kept only if it is newer: after `%s`', async ([loss, files]) => {
  const { sh, send, take, kept } = await start();
  sh(loss);
  await send('a', 'c', 'moved');
  await take('c');
  await send('c', 'b', 'later');
  expect(kept()).toBe(files);
});

test('a mirror is kept when an older one has taken over', async () => {
  const { send, take, kept } = await start();
  await send('a', 'c', 'newest');
  await take('b');
  await send('b', 'c', 'later');
  expect(kept()).toBe('new newest old');
});

test('a newer mirror is kept even if it has lost a file', async () => {
  const { hosts, sh, send, kept } = await start();
  sh('rm -r a b/.mirrors/held/data/files/old; mv image a');
  await expect(hosts.mirrored()).rejects.toThrow('missing');
  await send('a', 'b', 'later');
  expect(kept()).toBe('new');
});

test('a mirror follows a restore on the same host', async () => {
  const { send, kept } = await start();
  await send('a', 'b', 'later', 'restored');
  expect(kept()).toBe('');
});

test.for([false, true])("a former writer's files are kept if the new one went back: %s", async (wentBack) => {
  const { hosts, sh, send, take, kept } = await start();
  await hosts.restart('b');
  sh('cp -a b earlier');
  await send('a', 'b', 'last');
  await hosts.a.adopt({ volume: VOLUME, source: 'a', copy: 'm' }, hosts.folder('a'));
  await hosts.b[Symbol.asyncDispose]();
  if (wentBack) sh('rm -r b; mv earlier b');
  await hosts.restart('b');
  await take('b');
  await send('b', 'a', 'later');
  expect(kept()).toBe(wentBack ? 'last new old' : '');
});
