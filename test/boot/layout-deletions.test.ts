import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import pino from 'pino';
import { expect, test } from 'vitest';
import { loadSeed } from '../../agent/boot/data-dir.ts';
import { mendLayout } from '../../agent/boot/mend-layout.ts';
import { replaceDamagedOrders } from '../../agent/boot/replace-damaged-orders.ts';
import { LaunchFiles, LOG_START } from '../../agent/dynos/runtimes/docker/launch-files.ts';
import { setAsideProblems } from '../../agent/lib/files/set-aside.ts';
import { isUnreadable } from '../../agent/lib/files/unreadable.ts';
import { damagedOrders, readOrders, storeOrder } from '../../agent/network/router/stops/order-files.ts';
import { A, AT_A, B, C, testDir, VOLUME, volumeLedger } from '../data/volumes/volume-stage.ts';

const log = pino({ level: 'silent' });

async function dirWith(files: Record<string, string>) {
  const dir = await testDir();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), text);
  }
  return { dir, at: (name: string) => join(dir, name) };
}

test('an entry of the wrong kind is kept, and one problem names it', async () => {
  const volume = `volumes/${VOLUME}.${AT_A.copy}`;
  const { dir, at } = await dirWith({ 'token/photo': 'one', logs: 'two', [volume]: 'three' });
  execFileSync('mkfifo', [at('runtime')]);
  symlinkSync('arriving', at('arriving'));
  await mendLayout(dir, log);
  expect(readdirSync(dir).toSorted()).toEqual(['set-aside', 'volumes']);
  expect(execFileSync('grep', ['-rh', '.', dir], { encoding: 'utf8' }).split('\n').toSorted()).toEqual([
    '',
    'one',
    'three',
    'two',
  ]);
  expect(await setAsideProblems(dir, 'ash')).toMatchObject([
    { id: 'files_set_aside', message: expect.stringContaining('arriving, logs, runtime, token') },
  ]);
});

test("links, settings, unknown names and apps' files stay as they are", async () => {
  const names = ['config.json/a', 'mine', `volumes/${VOLUME}.${AT_A.copy}/key/a`, 'disk/a'];
  const { dir, at } = await dirWith(Object.fromEntries(names.map((name) => [name, ''])));
  symlinkSync(at('disk'), at('blobs'));
  symlinkSync(at('unmounted'), at('backups'));
  symlinkSync('/dev/null', at('router.log'));
  const before = readdirSync(dir, { recursive: true });
  await mendLayout(dir, log);
  expect(readdirSync(dir, { recursive: true })).toEqual(before);
});

test('a key that has become a folder is not replaced by a new identity', async () => {
  const { dir } = await dirWith({ 'key/a': '' });
  await mendLayout(dir, log);
  expect(() => loadSeed(dir)).toThrow('is damaged');
});

test('bad metadata counts as damage, although Node has no name for it', () => {
  const errors = [-117, -74, -24].map((errno) => ({ errno, code: `Unknown system error ${errno}` }));
  expect(errors.map(isUnreadable)).toEqual([true, true, false]);
});

test.for([
  { 'router/stop-a.json': '' },
  { 'router/stop-a.json': '{"id":"a","volumes":[]}' },
  { 'router/stop-a.json/b': '' },
  { router: '' },
])('a damaged stop order binds all volumes until each member has answered: %j', async (files) => {
  const { dir } = await dirWith(files);
  await mendLayout(dir, log);
  const parts = { dataDir: dir, self: A, view: volumeLedger().view, log };
  await replaceDamagedOrders({ ...parts, orders: { add: () => Promise.reject(new Error('Full')) } });
  expect(await damagedOrders(dir)).toHaveLength(1);
  await replaceDamagedOrders({ ...parts, orders: { add: (order) => storeOrder(dir, order) } });
  const orders = await readOrders(dir);
  expect(orders.map(({ by }) => by).toSorted()).toEqual([B, C].toSorted());
  expect(orders).toMatchObject([{ volumes: [VOLUME] }, { volumes: [VOLUME] }]);
  expect(await damagedOrders(dir)).toEqual([]);
});

test.for(['', 'null', '{}', '[null]', '[{"seq":1}]'])(
  "a container's log is read from its start if its positions are %j",
  async (text) => {
    const { dir, at } = await dirWith({ 'docker/positions/web': text });
    const peer = `test-${process.pid}`;
    const files = await LaunchFiles.open(dir, peer);
    // Root keeps the launch files in memory.
    rmSync(`/run/kith-${peer}`, { recursive: true, force: true });
    expect(await files.position('web', 5)).toEqual(LOG_START);
    await files.savePosition('web', { seq: 2, since: 'Z' });
    expect(readFileSync(at('docker/positions/web'), 'utf8')).toBe('[{"seq":2,"since":"Z"}]');
  },
);
