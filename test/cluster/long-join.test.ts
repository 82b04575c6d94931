import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeLongLedger } from '../../scripts/bench/scale/long-ledger.ts';
import { kith } from '../../scripts/lib/kith.ts';
import { SlowLink } from '../../scripts/lib/slow-link.ts';
import { eventually } from '../helpers/eventually.ts';
import { freePort } from '../helpers/free-port.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { Peer } from './peer.ts';

test('a joining host serves nothing until it has the whole ledger, resumes after a restart, and stops if removed', async () => {
  await using root = await tempDir();
  using hosts = new DisposableStack();
  const host = (name: string): Peer =>
    hosts.adopt(new Peer(join(root.path, name), name), (peer) => peer.kill());
  const [founder, newcomer] = [host('founder'), host('newcomer')];
  await writeLongLedger(3_000, founder.dir);
  const port = await freePort();
  using link = new SlowLink(port, Infinity);
  const args = ['--mesh', `${port}`, '--advertise', `127.0.0.1:${await link.listen()}`];
  await Promise.all([founder.start({ args }), newcomer.start()]);

  link.bytesMax = 400_000;
  const joined = kith(newcomer.dir, ['join', (await founder.kith(['invite'])).trim()]);
  await eventually(() => link.bytes > link.bytesMax);
  await eventually(async () => {
    expect((await kith(newcomer.dir, ['apps'])).stderr).toMatch(/still joining.*copied [1-9][\d,]+ of 3,0/);
    return true;
  });
  await expect(newcomer.call('/apps')).rejects.toThrow('fetch failed');
  await founder.kith(['config:set', 'LATE=yes', '-a', 'app-1']);

  newcomer.agent.signalAgent('SIGTERM');
  await newcomer.agent.exited();
  expect(newcomer.agent.child.exitCode).toBe(0);
  link.bytesMax = Infinity;
  await newcomer.start();
  const path = '/apps/app-1/config-vars';
  expect(await newcomer.call(path)).toEqual(await founder.call(path));
  expect(await joined).toMatchObject({ status: 0, stderr: expect.stringContaining('has 2 peers') });
  await eventually(async () => (await founder.peers()).every(({ state }) => state === 'alive'));

  await newcomer.stop();
  link.bytesMax = link.bytes + 400_000;
  const joinArgs = ['--join', (await founder.kith(['invite'])).trim()];
  const outcast = host('outcast');
  const failure = outcast.start({ args: joinArgs }).catch(String);
  await eventually(() => link.bytes > link.bytesMax);
  await founder.kith(['peers:remove', 'outcast', '--force', '--confirm', 'outcast']);
  link.bytesMax = Infinity;
  expect(await failure).toContain('exited with status 1');
  expect(await readFile(`${outcast.dir}.log`, 'utf8')).toContain('this host was removed');
});
