import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import pino from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { openLogs, type LogsOptions } from '../../../agent/monitoring/logs/logs.ts';
import type { AppId } from '../../../src/ids.ts';
import { logBudgetBytes } from '../../../src/monitoring/logs/budget.ts';
import { Expiry } from '../../../src/monitoring/logs/expiry.ts';
import type { LogQuery } from '../../../src/monitoring/logs/query-types.ts';
import { newSegment } from '../../../src/monitoring/logs/segment.ts';
import { testChores } from '../../helpers/chores.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { testDir } from '../../data/volumes/volume-stage.ts';

const [app, otherApp] = ['shop', 'blog'] as [AppId, AppId];
const [HOUR, DAY, MIB] = [3_600_000, 86_400_000, 1024 ** 2];
const START = Date.UTC(2027, 0, 1);
/** Each write makes a segment. */
const TINY = { laneLimits: { segmentBytes: 1 } };

async function openHost(options: Partial<LogsOptions> = {}) {
  const { dir = await testDir(), mesh = new MemoryNetwork().add('a') } = options;
  const world = { now: START, retentionMs: (7 * DAY) as number | null, roomBytes: Infinity };
  const open = () =>
    openLogs({
      chores: testChores(),
      dir,
      mesh,
      members: () => mesh.connected(),
      log: pino({ enabled: false }),
      now: () => world.now,
      retentionMs: () => world.retentionMs,
      roomBytes: async () => world.roomBytes,
      ...options,
    });
  let logs = await open();
  onTestFinished(async () => await logs[Symbol.asyncDispose]());
  const say = (text: string, process = 'web.1', to = app) =>
    logs.append({ app: to, source: process === 'router' ? 'heroku' : 'app', process, text });
  const search = (query: Partial<LogQuery> = {}, of = app) =>
    logs.search(of, { limit: 10_000, from: 'oldest', ...query }, new AbortController().signal);
  const files = () =>
    readdirSync(join(dir, app))
      .map((name) => join(dir, app, name))
      .sort();
  return {
    world,
    say,
    search,
    files,
    logs: () => logs,
    bytes: () => files().reduce((sum, file) => sum + statSync(file).size, 0),
    texts: async (query: Partial<LogQuery> = {}, of = app) =>
      (await search(query, of)).lines.map(({ text }) => text),
    recent: async () => (await logs.recent(app, 1_500, {})).lines,
    async store(text: string) {
      say(text);
      await logs.collect();
    },
    async flood(count = 4_000, process = 'router', to = app) {
      for (let n = 0; n < count; n += 1) say(`request ${n} ${'.'.repeat(80)}`, process, to);
      await logs.collect();
    },
    async restart(meanwhile = () => {}) {
      await logs[Symbol.asyncDispose]();
      meanwhile();
      logs = await open();
    },
  };
}

test("finds a traceback across another peer's segments, after a flood and a restart", async () => {
  const network = new MemoryNetwork();
  const [a, b] = [
    await openHost({ mesh: network.add('a') }),
    await openHost({ mesh: network.add('b'), ...TINY }),
  ];
  for (const text of ['before', 'Traceback', '  line 3', 'KeyError', 'after']) {
    await b.store(text);
    b.say('GET /', 'router');
    b.say('noise', 'web.2');
  }
  await b.flood();
  const ring = await b.recent();
  await b.restart();
  expect(await b.recent()).toEqual(ring);
  const found = await a.search({ grep: 'keyerror', context: 2 });
  expect(found.lines.map(({ text, isContext }) => (isContext ? text : `> ${text}`))).toEqual([
    'Traceback',
    '  line 3',
    '> KeyError',
    'after',
  ]);
  expect(found.seen).toEqual([
    { peer: 'a', sinceUs: null },
    { peer: 'b', sinceUs: START * 1_000 },
  ]);
  const first = await a.search({ process: 'router', limit: 3_000 });
  expect(await a.texts({ process: 'router', cursor: first.next ?? '' })).toHaveLength(1_005);
  expect(zstdDecompressSync(readFileSync(b.files()[0]!)).toString()).toBe(
    `${START}000 1 app[web.1]: before\n`,
  );
  await expect(a.search({ cursor: 'x' })).rejects.toMatchObject({ code: 'bad_request' });
});

test('a search names a peer that does not answer', async () => {
  const network = new MemoryNetwork();
  const host = await openHost({ mesh: network.add('a') });
  network.add('mute');
  expect(await host.search({ grep: 'hit' })).toMatchObject({
    seen: [{ peer: 'a' }],
    missing: ['mute'],
  });
});

test("takes in an older agent's files once, with their numbers", async () => {
  const dir = await testDir();
  const write = (name: string, ...rows: [number, string][]) =>
    writeFileSync(
      join(dir, app, `${name}.jsonl`),
      `${rows.map(([seq, text]) => `${JSON.stringify([seq, START * 1_000, 'app', 'web.1', text])}\n`).join('')}[9,1`,
    );
  mkdirSync(join(dir, app));
  write('previous', [70, 'one']);
  write('current', [71, 'two']);
  const host = await openHost({ dir });
  await host.restart(() => write('current', [71, 'two'], [1, 'after a downgrade']));
  await host.restart();
  expect((await host.recent()).map(({ seq, text }) => `${seq} ${text}`)).toEqual([
    '70 one',
    '71 two',
    '72 after a downgrade',
  ]);
  expect(host.files()).toHaveLength(1);
  expect((await host.search()).seen[0]?.leftOut).toBeUndefined();
});

test('a damaged segment costs only its own lines, and an interrupted packing none', async () => {
  const host = await openHost(TINY);
  for (const text of ['cut', 'flipped', 'half packed', 'whole']) await host.store(text);
  await host.flood();
  const [cut = '', flipped = '', half = ''] = host.files();
  await host.restart(() => {
    truncateSync(cut, 20);
    writeFileSync(flipped, readFileSync(flipped).fill(65, 40, 41));
    writeFileSync(half.replace(/[\d-]+\.zst$/, 'log'), zstdDecompressSync(readFileSync(half)));
    truncateSync(half, 0);
  });
  expect(await host.search({ process: 'web' })).toMatchObject({
    lines: [{ text: 'half packed' }, { text: 'whole' }],
    seen: [{ leftOut: 2 }],
  });
});

test.for([0, 1])('a search tells of damage among the latest lines, in file %i', async (index) => {
  const host = await openHost(TINY);
  await host.store('packed');
  host.say('plain');
  await host.store('whole');
  const file = host.files()[index]!;
  await host.restart(() => writeFileSync(file, readFileSync(file).fill(65, 0, 4)));
  expect(await host.search()).toMatchObject({ lines: { length: 2 }, seen: [{ leftOut: 1 }] });
});

test('lines wait for a disk that refuses them, up to a limit', async () => {
  const dir = await testDir();
  const host = await openHost({ dir });
  writeFileSync(join(dir, app), 'in place of the folder');
  await host.store('no space left');
  expect((await host.search()).seen[0]?.leftOut).toBeUndefined();
  for (let round = 0; round < 3; round += 1) await host.flood();
  expect((await host.search({ process: 'web' })).seen[0]?.leftOut).toBe(1);
  rmSync(join(dir, app));
  await host.logs().collect();
  await host.restart();
  expect(await host.texts({ process: 'web' })).toEqual(['no space left']);
  const { lines, seen } = await host.search({ process: 'router' });
  expect(lines.length).toBeLessThan(8_000);
  expect(seen[0]?.leftOut).toBe(12_000 - lines.length);
});

test('after the migration, a search says which lines were dropped before', async () => {
  const host = await openHost();
  host.world.retentionMs = null;
  host.say('once', 'run.1');
  for (let round = 0; round < 6; round += 1) await host.flood(1_500);
  host.world.now += HOUR;
  host.world.retentionMs = 7 * DAY;
  await host.flood();
  await host.restart();
  expect((await host.search({ process: 'run' })).seen).toEqual([
    { peer: 'a', sinceUs: START * 1_000 + 1, cutBy: 'space', cutTypes: ['run'] },
  ]);
  host.world.retentionMs = HOUR / 2;
  expect((await host.search({ process: 'run' })).seen[0]?.cutBy).toBe('age');
});

test("the last words of a purged app's dynos are not stored, unless the app returns", async () => {
  let isDestroyed = true;
  const host = await openHost({ isDestroyed: () => isDestroyed });
  await host.store('in the trash');
  await host.logs().remove(app);
  await host.store('stopping');
  expect(host.files).toThrow('ENOENT');
  isDestroyed = false;
  await host.store('back');
  expect(await host.texts()).toEqual(['back']);
});

test('a trickle keeps a week in a few files, and a shorter retention deletes and hides older lines', async () => {
  const host = await openHost();
  for (let hour = 0; hour <= 240; hour += 6) {
    host.world.now = START + hour * HOUR;
    await host.store(`hour ${hour}`);
    if (hour % 18 === 0) await host.restart();
  }
  host.world.now += 1;
  expect((await host.texts())[0]).toBe('hour 78');
  expect(host.files().length).toBeLessThan(11);
  host.world.retentionMs = 7 * HOUR;
  expect(await host.search()).toMatchObject({
    lines: [{ text: 'hour 234' }, { text: 'hour 240' }],
    seen: [{ cutBy: 'age' }],
  });
  await host.logs().collect();
  expect(await host.recent()).toHaveLength(2);
  expect(host.files()).toHaveLength(3);
  const changes = () => host.files().map((file) => statSync(file).ctimeMs);
  const before = changes();
  await host.restart();
  await host.logs().collect();
  expect(changes()).toEqual(before);
});

test.for([5_000, START - 2 * DAY, START + 900 * DAY])(
  'a wrong clock neither deletes nor hides lines: %i',
  async (wrong) => {
    const host = await openHost();
    const times = [
      ...[-5, -4, -3, -2, -1, 0].map((day) => START + day * DAY),
      wrong,
      wrong + 1,
      START + HOUR,
    ];
    for (const [index, now] of times.entries()) {
      host.world.now = now;
      await host.store(`line ${index}`);
      await host.restart();
      await host.logs().collect();
      expect(await host.texts()).toHaveLength(index + 1);
    }
    expect((await host.search()).seen[0]?.sinceUs).toBe((START - 5 * DAY) * 1_000);
  },
);

test('lines of a quiet host, and those from the future, expire once the agent has seen a week pass', () => {
  const segments = [-8, 900].map((day, n) => ({
    ...newSegment(n, 'app.web'),
    minUs: (START + day * DAY) * 1_000,
    maxUs: (START + day * DAY) * 1_000,
  }));
  const expired = (steadyMs: number) =>
    segments.map((each) => new Expiry(segments, { nowMs: START, steadyMs }, 7 * DAY).hasExpired(each));
  expect(expired(DAY)).toEqual([false, false]);
  expect(expired(7 * DAY)).toEqual([true, true]);
});

test('a filling disk costs only the largest process type of the largest app its oldest lines', async () => {
  const host = await openHost();
  host.say('job failed', 'scheduler.1');
  await host.flood(4_000, 'web.1', otherApp);
  for (let round = 0; round < 4; round += 1) {
    host.world.now += 1_000;
    for (let n = 0; n < 1_000; n += 1)
      host.say(createHash('shake128', { outputLength: 6_000 }).update(`${n}`).digest('base64'));
    await host.logs().collect();
  }
  await host.flood();
  expect(host.bytes()).toBeGreaterThan(22 * MIB);
  host.world.roomBytes = -1;
  await host.logs().collect();
  await host.restart();
  expect(host.bytes()).toBeLessThan(17 * MIB);
  expect(await host.search({ limit: 1 })).toMatchObject({
    lines: [{ text: 'job failed' }],
    seen: [
      {
        cutBy: 'space',
        cutTypes: ['web'],
        sinceUs: expect.toSatisfy((us: number) => us > (START + 1_000) * 1_000),
      },
    ],
  });
  expect((await host.search({ process: 'scheduler' })).seen[0]?.cutBy).toBeUndefined();
  expect(await host.texts({}, otherApp)).toHaveLength(4_000);
  expect([logBudgetBytes(300 * MIB, 100 * MIB), logBudgetBytes(1e12, 0)]).toEqual([100 * MIB, 1024 * MIB]);
});

test("an endless flood is thinned out and counted, and keeps its end and the others' lines", async () => {
  const host = await openHost({ laneLimits: { burstBytes: 100_000, bytesPerSecond: 0 } });
  for (let round = 0; round < 5; round += 1) {
    host.say(`job ${round}`, 'worker.1');
    await host.flood();
    host.say(`end ${round}`, 'worker.1');
    await host.logs().collect();
  }
  const ring = await host.recent();
  await host.restart();
  expect(await host.recent()).toEqual(ring);
  const { lines, seen } = await host.search({ process: 'router' });
  expect(lines.length).toBeLessThan(4_000);
  expect(seen[0]?.leftOut).toBe(20_000 - lines.length);
  expect(await host.texts({ process: 'worker' })).toHaveLength(10);
});

test('before the migration, a host keeps about a ring, unless its ledger is incomplete', async () => {
  let isComplete = false;
  const host = await openHost({ mustKnowRetention: async () => expect(isComplete).toBe(true) });
  host.world.retentionMs = null;
  for (let round = 0; round < 10; round += 1) await host.flood(1_500);
  expect(host.bytes()).toBeGreaterThan(1.5 * MIB);
  isComplete = true;
  await host.logs().collect();
  expect(host.bytes()).toBeLessThan(0.7 * MIB);
  host.world.now += 90 * DAY;
  await host.restart();
  expect(await host.search()).toMatchObject({ lines: { length: 1_500 }, seen: [{ cutBy: 'space' }] });
});
