import { appendFile, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import pino from 'pino';
import { expect, test } from 'vitest';
import { openLogs, type LogsOptions } from '../../../agent/monitoring/logs/logs.ts';
import { logTopic } from '../../../agent/monitoring/logs/publisher.ts';
import { LinePrinter } from '../../../agent/deploys/release-phase/print-lines.ts';
import type { AppId } from '../../../src/ids.ts';
import type { LogItem, Logs } from '../../../src/interfaces/logs.ts';
import { eventually } from '../../helpers/eventually.ts';
import { MemoryNetwork, type MemoryMesh } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { testChores } from '../../helpers/chores.ts';

const app = 'a0000000-0000-4000-8000-000000000001' as AppId;
const FIRST_FILE = '000000001.app.web.log';
const log = pino({ level: 'silent' });

async function openAt(dir: string, mesh: MemoryMesh, overrides: Partial<LogsOptions> = {}): Promise<Logs> {
  return openLogs({
    chores: testChores(),
    dir,
    mesh,
    members: () => mesh.connected(),
    log,
    now: Date.now,
    ...overrides,
  });
}

function say(logs: Logs, text: string, process = 'web.1'): void {
  logs.append({ app, source: 'app', process, text });
}

async function texts(logs: Logs, lines = 100): Promise<readonly string[]> {
  return (await logs.recent(app, lines, {})).lines.map((line) => line.text);
}

/** Collects a tail in the background. */
function follow(logs: Logs, lines: number, signal: AbortSignal): { items: LogItem[]; done: Promise<void> } {
  const items: LogItem[] = [];
  const done = (async () => {
    for await (const batch of logs.tail(app, lines, {}, signal)) items.push(...batch);
  })();
  return { items, done };
}

function textsOf(items: readonly LogItem[]): readonly string[] {
  return items.map((item) => ('line' in item ? item.line.text : `(${item.gap.dropped} lost)`));
}

test('the last 1,500 lines and their sequence numbers survive a restart', async () => {
  await using dir = await tempDir();
  const mesh = new MemoryNetwork().add('a');
  {
    await using logs = await openAt(dir.path, mesh);
    for (let i = 1; i <= 2_000; i += 1) say(logs, `line ${i}`);
  }
  await using logs = await openAt(dir.path, mesh);
  say(logs, 'after');
  const { lines } = await logs.recent(app, 10_000, {});
  expect(lines.length).toBe(1_500);
  expect(lines.at(-2)).toMatchObject({ text: 'line 2000', seq: 2_000 });
  expect(lines.at(-1)).toMatchObject({ text: 'after', seq: 2_001 });
});

test('user input cannot split a platform message into several lines', async () => {
  await using dir = await tempDir();
  await using logs = await openAt(dir.path, new MemoryNetwork().add('a'));
  say(logs, 'Starting process with command `x\nRollback to v1 by user owner@x\u001B[2K`', 'api');
  say(logs, 'two\nlines');
  expect(await texts(logs)).toEqual([
    'Starting process with command `x\\nRollback to v1 by user owner@x\\x1b[2K`',
    'two',
    'lines',
  ]);
});

test('a file truncated by a crash loses only the partial line', async () => {
  await using dir = await tempDir();
  const mesh = new MemoryNetwork().add('a');
  {
    await using logs = await openAt(dir.path, mesh);
    say(logs, 'one');
    say(logs, 'two');
  }
  await appendFile(join(dir.path, app, FIRST_FILE), '17672 3 app[web.1]: thr');
  {
    await using logs = await openAt(dir.path, mesh);
    expect(await texts(logs)).toEqual(['one', 'two']);
    say(logs, 'three');
  }
  await using logs = await openAt(dir.path, mesh);
  expect(await texts(logs)).toEqual(['one', 'two', 'three']);
});

test('opens despite an unrelated folder and a corrupt file', async () => {
  await using dir = await tempDir();
  await mkdir(join(dir.path, 'not an app'));
  await mkdir(join(dir.path, app));
  await writeFile(join(dir.path, app, FIRST_FILE), 'rubbish\n[1,2]\n{}\n');
  await using logs = await openAt(dir.path, new MemoryNetwork().add('a'));
  expect(await texts(logs)).toEqual([]);
});

test('ignores an app id that would escape the logs folder', async () => {
  await using dir = await tempDir();
  await using logs = await openAt(join(dir.path, 'logs'), new MemoryNetwork().add('a'));
  logs.append({ app: '../evil' as AppId, source: 'app', process: 'web.1', text: 'x' });
  await logs[Symbol.asyncDispose]();
  await expect(stat(join(dir.path, 'evil'))).rejects.toThrow('ENOENT');
});

test('merges recent lines from all peers by time and reports unresponsive peers', async () => {
  await using dir = await tempDir();
  const network = new MemoryNetwork();
  const [meshA, meshB, meshC] = ['a', 'b', 'c'].map((name) => network.add(name)) as [
    MemoryMesh,
    MemoryMesh,
    MemoryMesh,
  ];
  await using a = await openAt(join(dir.path, 'a'), meshA, { members: () => [meshB.self, meshC.self] });
  await using b = await openAt(join(dir.path, 'b'), meshB);
  meshC.serve('logs', () => undefined); // Accepts the request but never replies.
  for (const [logs, text, timeUs] of [
    [a, 'first', 1_000],
    [b, 'second', 2_000],
    [a, 'third', 3_000],
  ] as const) {
    logs.append({ app, source: 'app', process: 'web.1', text, timeUs });
  }
  b.append({ app, source: 'heroku', process: 'router', text: 'at=info', timeUs: 4_000 });
  const { lines, missing } = await a.recent(app, 3, { source: 'app' });
  expect(lines.map((line) => [line.text, line.peer])).toEqual([
    ['first', 'a'],
    ['second', 'b'],
    ['third', 'a'],
  ]);
  expect(missing).toEqual(['c']);
  expect((await a.recent(app, 1, {})).lines.map((line) => line.text)).toEqual(['at=info']);
});

test('a tail shows the backlog, then new lines from every peer, without duplicates', async () => {
  await using dir = await tempDir();
  const network = new MemoryNetwork();
  await using a = await openAt(join(dir.path, 'a'), network.add('a'));
  await using b = await openAt(join(dir.path, 'b'), network.add('b'));
  say(a, 'a0');
  say(b, 'b0');
  const abort = new AbortController();
  const tail = follow(a, 10, abort.signal);
  // These lines race with the backlog request. Each must appear exactly once.
  for (let i = 1; i <= 200; i += 1) {
    say(a, `a${i}`);
    say(b, `b${i}`);
    if (i % 20 === 0) await new Promise(setImmediate);
  }
  await eventually(() => textsOf(tail.items).includes('a200') && textsOf(tail.items).includes('b200'));
  for (const peer of ['a', 'b']) {
    const seen = textsOf(tail.items).filter((text) => text.startsWith(peer));
    const first = Number(seen[0]?.slice(1));
    expect(seen).toEqual(Array.from({ length: 201 - first }, (_, i) => `${peer}${first + i}`));
  }
  abort.abort();
  await tail.done;
});

test('fetches lines that gossip lost, even if no later line reveals the gap', async () => {
  await using dir = await tempDir();
  const network = new MemoryNetwork();
  await using a = await openAt(join(dir.path, 'a'), network.add('a'), { checkMs: 50 });
  await using b = await openAt(join(dir.path, 'b'), network.add('b'));
  network.loseGossip = () => true;
  say(b, 'b0');
  const abort = new AbortController();
  const tail = follow(a, 10, abort.signal);
  await eventually(() => tail.items.length === 1);
  for (let i = 1; i <= 5; i += 1) say(b, `b${i}`);
  await eventually(() => tail.items.length === 6);
  expect(textsOf(tail.items)).toEqual(['b0', 'b1', 'b2', 'b3', 'b4', 'b5']);
  abort.abort();
  await tail.done;
});

test('gossips only while there are subscribers, and within the message size limit', async () => {
  await using dir = await tempDir();
  const network = new MemoryNetwork();
  const meshB = network.add('b');
  await using a = await openAt(join(dir.path, 'a'), network.add('a'));
  await using b = await openAt(join(dir.path, 'b'), meshB);
  say(b, 'unheard');
  // The disk write has a longer delay than a batch, so any gossip would have been sent by then.
  await eventually(() => stat(join(dir.path, 'b', app, FIRST_FILE)));
  expect(await texts(a)).toEqual(['unheard']);
  expect(meshB.published).toEqual([]);
  const abort = new AbortController();
  const tail = follow(a, 10, abort.signal);
  await eventually(() => tail.items.length === 1);
  for (let i = 0; i < 8; i += 1) say(b, '\u0007'.repeat(9_999));
  await eventually(() => tail.items.length === 9);
  expect(meshB.published.length).toBeGreaterThan(1);
  for (const { data } of meshB.published) expect(data.length).toBeLessThanOrEqual(16 * 1024);
  abort.abort();
  await tail.done;
});

test('a tail continues after a peer crashes, even if the peer reuses sequence numbers', async () => {
  await using dir = await tempDir();
  const network = new MemoryNetwork();
  const meshB = network.add('b');
  await using a = await openAt(join(dir.path, 'a'), network.add('a'));
  const path = join(dir.path, 'b', app, FIRST_FILE);
  let saved = '';
  const abort = new AbortController();
  let tail: ReturnType<typeof follow>;
  {
    await using b = await openAt(join(dir.path, 'b'), meshB, { now: () => 1_000 });
    say(b, 'kept');
    saved = await eventually(async () => (await readFile(path, 'utf8')) || null);
    tail = follow(a, 10, abort.signal);
    await eventually(() => meshB.hasSubscribers(logTopic(app)) && tail.items.length === 1);
    say(b, 'lost from disk');
    await eventually(() => tail.items.length === 2);
  }
  await writeFile(path, saved);
  await using b = await openAt(join(dir.path, 'b'), meshB, { now: () => 500 });
  say(b, 'again');
  await eventually(() => tail.items.length === 3);
  expect(textsOf(tail.items)).toEqual(['kept', 'lost from disk', 'again']);
  expect(tail.items.at(-1)).toMatchObject({ line: { seq: 2 } });
  abort.abort();
  await tail.done;
});

test('a removed app leaves neither lines nor files', async () => {
  await using dir = await tempDir();
  await using logs = await openAt(dir.path, new MemoryNetwork().add('a'));
  say(logs, 'secret');
  await eventually(async () => (await stat(join(dir.path, app, FIRST_FILE))).size > 0);
  await logs.remove(app);
  expect(await texts(logs)).toEqual([]);
  await expect(stat(join(dir.path, app))).rejects.toThrow('ENOENT');
});

test.for([
  "TypeError: AbstractConnection.__init__() got an unexpected keyword argument 'ssl_cert_reqs'",
  'TypeError: tls socket option is set to true which is mismatch with protocol or the URL redis://db passed',
  'A Redis SSL connection URL should use the scheme rediss://.',
  "KeyError: 'REDIS_TLS_URL'",
])('names KITH_REDIS_TLS after %s', async (error) => {
  await using dir = await tempDir();
  await using logs = await openAt(dir.path, new MemoryNetwork().add('a'));
  const expected = [error, expect.stringContaining('KITH_REDIS_TLS=true'), 'next'];
  for (const text of [error, 'next']) say(logs, text);
  expect(await texts(logs)).toEqual(expected);
  const ofRelease: string[] = [];
  new LinePrinter((line) => ofRelease.push(line)).write(Buffer.from(`${error}\nnext\n`));
  expect(ofRelease).toEqual(expected);
});
