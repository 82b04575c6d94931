import { existsSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import pino from 'pino';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { askForLogs, serveLogs } from '../../../agent/monitoring/logs/exchange.ts';
import { openLogs, type LogsOptions } from '../../../agent/monitoring/logs/logs.ts';
import { TailSession } from '../../../agent/monitoring/logs/tail-session.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { LogItem } from '../../../src/interfaces/logs.ts';
import { TailProgress } from '../../../src/monitoring/logs/tail-progress.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { testChores } from '../../helpers/chores.ts';

const loud = 'a0000000-0000-4000-8000-000000000001' as AppId;
const quiet = 'a0000000-0000-4000-8000-000000000002' as AppId;
const log = pino({ level: 'silent' });
const textOf = (index: number): string => `${index} é ${'x'.repeat(90)}`;

/** The peer `source` logs, and the peer `place` reads. */
async function setUp(place: string, options: Partial<LogsOptions> = {}) {
  const stack = new AsyncDisposableStack();
  onTestFinished(() => stack.disposeAsync());
  const dir = stack.use(await tempDir()).path;
  const network = new MemoryNetwork();
  const open = async (name: string) => {
    const mesh = network.add(name);
    const members = () => mesh.connected();
    const logs = await openLogs({
      chores: testChores(),
      dir: join(dir, name),
      mesh,
      members,
      log,
      now: Date.now,
      checkMs: 20,
      ...options,
    });
    return { mesh, logs: stack.use(logs) };
  };
  const source = await open('source');
  const reader = place === 'source' ? source : await open(place);
  const write = (app: AppId, count: number): void => {
    for (let at = 0; at < count; at += 1)
      source.logs.append({ app, source: 'app', process: 'web.1', text: textOf(at) });
  };
  /** The tail stalls until the returned function reads `count` lines, shown or lost. */
  const tail = async (app: AppId) => {
    const batches = reader.logs.tail(app, 1, {}, new AbortController().signal)[Symbol.asyncIterator]();
    await batches.next();
    return async (count: number) => {
      const seen = { texts: [] as string[], lost: 0 };
      while (seen.texts.length + seen.lost < count) {
        for (const item of (await batches.next()).value as readonly LogItem[]) {
          if ('gap' in item) seen.lost += item.gap.dropped;
          else seen.texts.push(item.line.text);
        }
      }
      expect(seen.texts.length + seen.lost).toBe(count);
      return seen;
    };
  };
  return { network, source, reader, write, tail, spool: join(dir, 'source', '.spool') };
}

describe.each(['source', 'other'])('a tail on the %s peer', (place) => {
  test('gets a whole flood in order, with little gossip', async () => {
    const { source, write, tail } = await setUp(place);
    const read = await tail(loud);
    write(loud, 50_000);
    expect((await read(50_000)).texts).toEqual(Array.from({ length: 50_000 }, (_, at) => textOf(at)));
    expect(source.mesh.published.length).toBeLessThanOrEqual(1);
  });

  test('counts what a full spool drops, and another app loses nothing', async () => {
    const { write, tail } = await setUp(place, { segmentsMax: 4 });
    const [readLoud, readQuiet] = [await tail(loud), await tail(quiet)];
    write(quiet, 3_000);
    write(loud, 30_000);
    expect((await readQuiet(3_000)).lost).toBe(0);
    expect((await readLoud(30_000)).lost).toBeGreaterThan(0);
  });

  test('accounts for every line if the spool cannot be written', async () => {
    const { write, tail, spool } = await setUp(place);
    await writeFile(spool, '');
    const read = await tail(loud);
    write(loud, 50_000);
    expect((await read(50_000)).texts.at(-1)).toBe(textOf(49_999));
  });

  test('causes no writes to the spool while it keeps up', async () => {
    const { source, write, tail, spool } = await setUp(place);
    const logs = source.logs as unknown as { readSeqOf(app: AppId): number };
    const read = await tail(loud);
    for (let seq = 10_000; seq <= 60_000; seq += 10_000) {
      write(loud, 10_000);
      expect((await read(10_000)).lost).toBe(0);
      await expect.poll(() => logs.readSeqOf(loud), { timeout: 50_000 }).toBeGreaterThan(seq - 1_000);
    }
    expect(existsSync(spool)).toBe(false);
  });

  test('loses nothing beside a faster tail', async () => {
    const { write, tail } = await setUp(place);
    const [readFast, readSlow] = [await tail(loud), await tail(loud)];
    for (let round = 0; round < 6; round += 1) {
      write(loud, 10_000);
      await readFast(10_000);
    }
    expect((await readSlow(60_000)).lost).toBe(0);
  });

  test('counts lines lost at the source, even if no line follows', async () => {
    const { source, write, tail } = await setUp(place);
    const read = await tail(loud);
    for (const count of [7, 30]) {
      write(loud, 1);
      source.logs.lose(loud, count);
    }
    expect(await read(39)).toEqual({ texts: [textOf(0), textOf(0)], lost: 37 });
  });
});

test('a flood that nobody reads is not spooled', async () => {
  const { source, reader, write, spool } = await setUp('other');
  write(loud, 20_000);
  const request = { app: loud, lines: 0, filter: {}, after: { boot: 0, seq: 0 }, wantsPages: true };
  expect(await askForLogs(reader.mesh, source.mesh.self, request)).toMatchObject({ hasMore: false });
  expect(existsSync(spool)).toBe(false);
});

test('a peer that sends no pages yields its last lines, and the rest is counted', async () => {
  const { network, source, reader } = await setUp('other');
  const old = network.add('old');
  serveLogs(old, (request) =>
    askForLogs(old, source.mesh.self, { ...request, app: quiet, wantsPages: undefined }),
  );
  for (let at = 0; at < 5_000; at += 1)
    source.logs.append({ app: quiet, source: 'app', process: 'web.1', text: 'x' });
  const from = new Map([[old.self, { boot: 0, seq: 0 }]]);
  const batches = reader.logs.follow(loud, from, 0, new AbortController().signal)[Symbol.asyncIterator]();
  const [gap, first] = (await batches.next()).value as readonly LogItem[];
  expect(gap).toEqual({ gap: { peer: 'old', dropped: 3_500 } });
  expect(first).toMatchObject({ line: { seq: 3_501 } });
});

test.each([{}, { process: 'web' }])(
  'a resumed tail shows or counts the lines of every peer (filter %j)',
  async (filter) => {
    const { source, reader } = await setUp('other');
    const write = (count: number): void => {
      for (let at = 0; at < count; at += 1) {
        source.logs.append({ app: loud, source: 'app', process: 'web.1', text: 'slow clock', timeUs: 1 });
        reader.logs.append({ app: loud, source: 'app', process: 'web.2', text: 'fast clock', timeUs: 2 });
      }
    };
    write(3);
    const sent = new TailProgress();
    const ids = (await reader.logs.recent(loud, 10, filter)).lines.map((line) => sent.pass(line));
    write(2_000);
    const received = new TailProgress(ids.at(-1));
    const batches = reader.logs.tail(loud, 1_500, filter, new AbortController().signal, received.marks);
    const items = (await batches[Symbol.asyncIterator]().next()).value as readonly LogItem[];
    expect(items.flatMap((item) => ('gap' in item ? item.gap.dropped : []))).toEqual([500, 500]);
    expect(items.filter((item) => 'line' in item && received.lacks(item.line))).toHaveLength(3_000);
  },
);

test('a flood is not spooled to a nearly full disk', async () => {
  const { write, tail, spool } = await setUp('source', { freeMiBMin: Infinity });
  using warn = vi.spyOn(log, 'warn');
  const read = await tail(loud);
  write(loud, 50_000);
  await vi.waitFor(() => expect(warn).toHaveBeenCalled(), 50_000);
  await read(50_000);
  expect(await readdir(spool)).toEqual([]);
});

test('a tail retries a failed fetch', async () => {
  const position = { boot: 1, seq: 7 };
  const ask = vi.fn().mockResolvedValueOnce(null).mockResolvedValue({ lines: [], position });
  const session = new TailSession({ app: loud, filter: {}, startedUs: 0, ask });
  await session.goLive();
  await session.check('source' as PeerId);
  expect(session.position('source' as PeerId)).toEqual(position);
});
