import pino from 'pino';
import { expect, test } from 'vitest';
import { replaceOldRing, takeOldRing } from '../../../agent/monitoring/logs/files/old-ring.ts';
import { AppFiles } from '../../../agent/monitoring/logs/files/app-files.ts';
import { keepUp } from '../../../agent/monitoring/logs/files/upkeep.ts';
import { LANE_LIMITS } from '../../../agent/monitoring/logs/files/lane-writer.ts';
import { RingStore } from '../../../agent/monitoring/logs/ring-store.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const [app, self] = ['shop' as AppId, 'a' as PeerId];
const host = { self, log: pino({ enabled: false }), now: () => 1, retentionMs: () => 3_600_000 };

test('a packed segment is synced before its original goes, but not in a flood', async () => {
  const disk = new WatchedDisk({
    'shop/000000001.app.api.log': '1 1 app[api]: one\n',
    'shop/000000002.app.api.log': '1 2 app[api]: two\n',
  });
  const options = { ...host, dir: disk.dir, laneLimits: { segmentBytes: 1 } };
  await using store = await RingStore.open(options);
  expect(await disk.steps(() => keepUp(store, options))).toEqual([
    expect.stringMatching(/^replace .*zst$/),
    'rm shop/*.app.api.log',
  ]);
  const flood = await disk.steps(async () => {
    for (let n = 0; n < 200; n += 1)
      store.append({ app, timeUs: 1, source: 'app', process: 'web.1', text: 'x' });
    await store.flush();
    await store.collect();
  });
  expect(flood).toContain('rm shop/*.app.web.log');
  expect(flood.join()).not.toMatch(/sync|replace/);
  expect(await disk.steps(() => store.flush().then(() => store.collect()))).toEqual([]);
});

test("an older agent's lines are synced before its file goes", async () => {
  const disk = new WatchedDisk({ 'shop/current.jsonl': '[1,1,"app","web.1","one"]\n' });
  const files = new AppFiles(
    { ...host, limits: LANE_LIMITS, nextNumber: () => 1, onClosed() {} },
    disk.at(app),
  );
  await takeOldRing(files, app, self);
  expect((await disk.steps(() => replaceOldRing(files))).slice(-3)).toEqual([
    'sync shop/*.app.web.log',
    'sync shop',
    'rm shop/current.jsonl',
  ]);
});
