import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { DynoLog, type LogLine } from '../../../agent/dynos/runtimes/docker/output/dyno-log.ts';
import { LOG_START, type LogPosition } from '../../../agent/dynos/runtimes/docker/launch-files.ts';

/** A log stream in the Engine's format: one frame per timestamped line. */
function streamOf(lines: readonly string[]): Readable {
  return Readable.from(lines.map((line) => frameOf('stdout', `${line}\n`)));
}

function frameOf(stream: 'stdout' | 'stderr', text: string): Buffer {
  const header = Buffer.alloc(8);
  header[0] = stream === 'stdout' ? 1 : 2;
  header.writeUInt32BE(Buffer.byteLength(text), 4);
  return Buffer.concat([header, Buffer.from(text)]);
}

async function read(lines: readonly string[], from: LogPosition = LOG_START) {
  const told: LogLine[] = [];
  const log = new DynoLog(from, from.seq, (line) => told.push(line));
  await log.read(streamOf(lines));
  return { told, log };
}

test("preserves text and time regardless of an old Engine's time zone", async () => {
  const moments = [
    '2026-07-01T12:00:00.000000001Z',
    '2026-07-01T17:30:01.000000001+05:30',
    '2026-07-01T09:00:02.250000000-03:00',
  ];
  const { told, log } = await read(moments.map((at, index) => `${at} line ${index}`));
  expect(told.map(({ seq, text }) => [seq, text])).toEqual([
    [1, 'line 0'],
    [2, 'line 1'],
    [3, 'line 2'],
  ]);
  const noon = Date.parse('2026-07-01T12:00:00Z') * 1_000;
  expect(told.map(({ timeUs }) => timeUs - noon)).toEqual([0, 1_000_000, 2_250_000]);
  expect(log.position).toMatchObject({ seq: 3, since: '2026-07-01T12:00:02.250000000Z' });
  expect(log.query.since).toBe(`${noon / 1_000_000 + 2}.230000000`);
});

test('resumes a log in local time across a daylight saving change', async () => {
  // In Berlin summer time ends at 01:00 UTC: 02:59 comes before 02:00.
  const before = '2026-10-25T02:59:59.000000000+02:00 summer';
  const after = '2026-10-25T02:00:00.000000000+01:00 winter';
  const { told, log } = await read([before]);
  expect(told.map(({ text }) => text)).toEqual(['summer']);
  const next = await read([before, after], log.position);
  expect(next.told.map(({ seq, text }) => [seq, text])).toEqual([[2, 'winter']]);
});

test('reports all stdout and stderr lines, however the Engine interleaves them', async () => {
  const at = (nanosecond: number): string => `2026-07-01T12:00:00.00000000${nanosecond}Z`;
  const told: string[] = [];
  const log = new DynoLog(LOG_START, 0, ({ text }) => told.push(text.trim()));
  // All pieces of a long line have the first piece's timestamp.
  const frames = [
    frameOf('stdout', `${at(1)} ${'a long '.padStart(16_384)}`),
    frameOf('stderr', `${at(2)} error\n`),
    frameOf('stdout', `${at(1)} line\n`),
    frameOf('stderr', `${at(4)} later\n`),
    frameOf('stdout', `${at(3)} earlier\n`),
  ];
  await log.read(Readable.from(frames));
  expect(told).toEqual(['', 'error', 'a long line', 'later', 'earlier']);
  expect(log.position).toMatchObject({ seq: 5, since: at(4) });
  await log.read(Readable.from(frames.slice(3)));
  expect(told).toHaveLength(5);
});

test('says that lines are missing if the Engine has deleted the resume position', async () => {
  const told: LogLine[] = [];
  const log = new DynoLog({ seq: 5, since: '2026-07-01T12:00:00.000000000Z' }, 9, (line) => told.push(line));
  const later = ['2026-07-01T13:00:00.000000000Z later'];
  expect(log.query.tail).toBe(4_096);
  while (log.query.tail !== 'all') await expect(log.read(streamOf(later))).rejects.toThrow('too late');
  await log.read(streamOf(later));
  expect(told).toMatchObject([
    { seq: 10, text: expect.stringContaining('unknown number of lines') },
    { seq: 11, text: 'later' },
  ]);
});

const NOON = '2026-07-01T12:00:00.00000000';

test('ends a long line although Engine 20.10 omits its newline', async () => {
  const { told, log } = await read([]);
  const pieces = [
    `${NOON}1Z ${'x'.repeat(16_384)}`,
    `${NOON}1Z end`,
    `${NOON}2Z ${'y'.repeat(16_384)}`,
    `${NOON}3Z next\n`,
  ];
  await log.read(Readable.from(pieces.map((piece) => frameOf('stdout', piece))));
  expect(told.map(({ text }) => text.slice(-4))).toEqual(['xxxx', 'xend', 'yyyy', 'yyyy', 'next']);
});

test('resumes between two lines that the Engine stored out of order', async () => {
  const { told, log } = await read([]);
  const frames = [frameOf('stderr', `${NOON}2Z error\n`), frameOf('stdout', `${NOON}1Z output\n`)];
  for (const count of [1, 2, 2]) await log.read(Readable.from(frames.slice(0, count)));
  expect(told.map(({ text }) => text)).toEqual(['error', 'output']);
});

test('reports a log that the Engine cannot read, and continues at its end', async () => {
  const { told, log } = await read([`${NOON}1Z before`]);
  const error = frameOf('stdout', 'Error grabbing logs: log message is too large\n').fill(3, 0, 1);
  for (let n = 0; n < 3; n += 1) await expect(log.read(Readable.from([error]))).rejects.toThrow('grabbing');
  expect(log.query.tail).toBe(0);
  await log.read(streamOf([`${NOON}2Z after`]));
  expect(told.map(({ text }) => text)).toEqual(['before', expect.stringContaining('L10/L11'), 'after']);
});

const flood = Array.from(
  { length: 5_000 },
  (_, at) => `2020-07-01T12:00:00.${String(at).padStart(9, '0')}Z x`,
);

test('recovers a file that the Engine skips for a reader that is behind', async () => {
  const [skipped, newest] = [
    '2020-07-01T12:00:01.000000000Z skipped',
    '2020-07-01T12:00:02.000000000Z newest',
  ];
  const { told, log } = await read([]);
  await expect(log.read(streamOf([...flood, newest]), 0)).rejects.toThrow('skipped a file');
  // The flood goes on during the next request, which skips after a single entry.
  await expect(log.read(streamOf([...flood.slice(-1), newest]), 0)).rejects.toThrow('skipped a file');
  await log.read(streamOf([...flood, skipped, newest]));
  expect(told.slice(flood.length).map(({ text }) => text)).toEqual(['skipped', 'newest']);
});

test('gives up a stream that stalls while it is behind', async () => {
  const { log } = await read([]);
  const stream = new Readable({ read: () => {} });
  for (const line of flood) stream.push(frameOf('stdout', `${line}\n`));
  await expect(log.read(stream)).rejects.toThrow('stalled');
});

test.each([1, 2, 3, 4, 5])(
  'reports each line once if the clock is set back, resuming after line %i',
  async (count) => {
    const lines = [-9, 60, 61, -5, -4].map(
      (minutes, at) =>
        `${new Date(Date.now() + minutes * 60_000).toISOString().replace('Z', '000000Z')} ${at}`,
    );
    const { told, log } = await read(lines.slice(0, count));
    const sent = lines.filter((line) => log.query.since === '0' || line >= log.position.since);
    const next = await read(sent, log.position);
    expect([...told, ...next.told].map(({ text }) => text)).toEqual(['0', '1', '2', '3', '4']);
  },
);
