import { join } from 'node:path';
import pino from 'pino';
import { expect, test } from 'vitest';
import { openLogs } from '../../../agent/monitoring/logs/logs.ts';
import { NewsAsker } from '../../../agent/monitoring/logs/news-asker.ts';
import { NewsBoard } from '../../../agent/monitoring/logs/news-board.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { LogPosition } from '../../../src/monitoring/logs/position.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import { eventually } from '../../helpers/eventually.ts';
import { MemoryNetwork, type MemoryMesh } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { testChores } from '../../helpers/chores.ts';

const log = pino({ level: 'silent' });
const apps = [1, 2, 3, 4, 5].map((n) => `a0000000-0000-4000-8000-00000000000${n}` as AppId);
const [blog, shop] = apps as [AppId, AppId];
const reader = 'reader' as PeerId;

function say(logs: Logs, app: AppId, text: string): void {
  logs.append({ app, source: 'app', process: 'web.1', text });
}

function open(dir: string, mesh: MemoryMesh): Promise<Logs> {
  const members = (): readonly PeerId[] => mesh.connected();
  return openLogs({
    chores: testChores(),
    dir: join(dir, mesh.self),
    mesh,
    members,
    log,
    now: Date.now,
    checkMs: 30,
  });
}

function boardAt(positions: ReadonlyMap<AppId, LogPosition>): NewsBoard {
  return new NewsBoard((app) => positions.get(app) ?? null);
}

test('a poll immediately returns all apps that have new lines', async () => {
  const board = boardAt(
    new Map([
      [blog, { boot: 2, seq: 7 }],
      [shop, { boot: 2, seq: 1 }],
    ]),
  );
  const known = new Map([
    [blog, { boot: 2, seq: 6 }],
    [shop, null],
  ]);
  expect(await board.ask(reader, known, 60_000)).toEqual([
    [blog, { boot: 2, seq: 7 }],
    [shop, { boot: 2, seq: 1 }],
  ]);
});

test('a poll waits until a watched app logs a line, and ignores other apps', async () => {
  const positions = new Map([[blog, { boot: 2, seq: 7 }]]);
  const board = boardAt(positions);
  let answer: unknown = null;
  const answered = board.ask(reader, new Map([[blog, { boot: 2, seq: 7 }]]), 60_000);
  void answered.then((news) => (answer = news));
  board.said(shop);
  await new Promise(setImmediate);
  expect(answer).toBeNull();
  positions.set(blog, { boot: 2, seq: 8 });
  board.said(blog);
  expect(await answered).toEqual([[blog, { boot: 2, seq: 8 }]]);
});

test('a new poll replaces the same peer’s previous one', async () => {
  const positions = new Map([[blog, { boot: 2, seq: 7 }]]);
  const board = boardAt(positions);
  const known = new Map([[blog, { boot: 2, seq: 7 }]]);
  const before = board.ask(reader, known, 60_000);
  const now = board.ask(reader, known, 60_000);
  expect(await before).toEqual([]);
  positions.set(blog, { boot: 2, seq: 8 });
  board.said(blog);
  expect(await now).toHaveLength(1);
});

test('one poll per peer covers all watched apps, and an idle peer gets no further requests', async () => {
  await using dir = await tempDir();
  const network = new MemoryNetwork();
  const [meshA, meshB, meshC] = [network.add('a'), network.add('b'), network.add('c')];
  await using a = await open(dir.path, meshA);
  await using b = await open(dir.path, meshB);
  await using c = await open(dir.path, meshC);
  const asked = (to: MemoryMesh, service: string): number =>
    meshA.opened.filter((each) => each.to === to.self && each.service === service).length;
  for (const app of apps) for (const logs of [b, c]) say(logs, app, 'one');
  const stop = new AbortController();
  const texts: string[] = [];
  const following = apps.map(async (app) => {
    for await (const items of a.follow(app, new Map(), 0, stop.signal)) {
      for (const item of items) if ('line' in item) texts.push(item.line.text);
    }
  });
  await eventually(() => texts.length === 10);
  // Each peer gets an immediate request for its positions, then a long poll.
  await eventually(() => asked(meshB, 'log-news') >= 2 && asked(meshC, 'log-news') >= 2);
  const before = meshA.opened.length;
  for (let round = 0; round < 10; round += 1) {
    const questions = asked(meshB, 'log-news');
    for (const app of apps) say(b, app, `round ${round}`);
    await eventually(() => asked(meshB, 'log-news') > questions);
  }
  await eventually(() => texts.length === 60);
  const since = meshA.opened.slice(before);
  const questions = since.filter(({ to, service }) => to === meshB.self && service === 'log-news');
  // Five apps log a line in each round.
  expect(questions.length).toBeLessThan(30);
  // Allow only for requests that were already in flight.
  expect(since.filter(({ to }) => to === meshC.self).length).toBeLessThanOrEqual(1 + apps.length);
  stop.abort();
  await Promise.all(following);
});

test('promptly fetches missed lines from a peer that returns', async () => {
  await using dir = await tempDir();
  const network = new MemoryNetwork();
  const [meshA, meshB] = [network.add('a'), network.add('b')];
  await using a = await open(dir.path, meshA);
  await using b = await open(dir.path, meshB);
  const stop = new AbortController();
  const texts: string[] = [];
  const following = (async () => {
    for await (const items of a.follow(blog, new Map(), 0, stop.signal))
      for (const item of items) if ('line' in item) texts.push(item.line.text);
  })();
  say(b, blog, 'before');
  await eventually(() => texts.length === 1);
  network.cut(meshA.self, meshB.self);
  say(b, blog, 'meanwhile');
  network.heal(meshA.self, meshB.self);
  await eventually(() => texts.length === 2);
  expect(texts).toEqual(['before', 'meanwhile']);
  stop.abort();
  await following;
});

test('does not check for peers to poll while no app is watched', async () => {
  let looks = 0;
  let isWatching = false;
  const asker = new NewsAsker({
    chores: testChores(),
    mesh: new MemoryNetwork().add('a'),
    members: () => ((looks += 1), []),
    isWatching: () => isWatching,
    known: () => new Map(),
    onNews: async () => {},
    graceMs: 1_000,
    log,
  });
  asker.refresh();
  expect(looks).toBe(0);
  isWatching = true;
  asker.refresh();
  expect(looks).toBeGreaterThan(0);
  await asker.close();
});

test.each(['pi', 'other'])(
  'a reader on "%s" gets the lines of a host whose clock went back',
  async (name) => {
    await using dir = await tempDir();
    const boot = (mesh: MemoryMesh, now: () => number): Promise<Logs> =>
      openLogs({ chores: testChores(), dir: join(dir.path, 'pi'), mesh, members: () => [], log, now });
    {
      let now = 9_000;
      await using before = await boot(new MemoryNetwork().add('pi'), () => now);
      say(before, blog, 'read');
      now = 1_000;
      say(before, blog, 'unread');
    }
    const network = new MemoryNetwork();
    const mesh = network.add('pi');
    await using pi = await boot(mesh, () => 2_000);
    await using other = await open(dir.path, network.add('other'));
    say(pi, blog, 'new');
    const from = new Map([[mesh.self, { boot: 9_000, seq: 1 }]]);
    const texts: string[] = [];
    for await (const items of (name === 'pi' ? pi : other).follow(
      blog,
      from,
      0,
      new AbortController().signal,
    ))
      if (texts.push(...items.map((item) => ('line' in item ? item.line.text : 'gap'))) >= 2) break;
    expect(texts).toEqual(['unread', 'new']);
  },
);
