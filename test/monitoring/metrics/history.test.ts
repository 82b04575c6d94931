import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { loadHistory, saveHistory } from '../../../agent/monitoring/metrics/history-file.ts';
import { findSensors, readHost } from '../../../agent/monitoring/metrics/read-host.ts';
import { family } from '../../../src/monitoring/metrics/exposition.ts';
import {
  addSample,
  NO_HISTORY,
  resumeHistory,
  samplesIn,
  type Sample,
  type History,
} from '../../../src/monitoring/metrics/history.ts';
import {
  countRequest,
  countsBetween,
  COUNTS_LENGTH,
} from '../../../src/monitoring/metrics/request-counts.ts';
import { appSeries, hostSeries } from '../../../src/monitoring/metrics/series.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { parseOlderHistory } from '../../../src/monitoring/metrics/older-history.ts';
import type { MetricsRange, Series } from '../../../src/monitoring/metrics/series-types.ts';
import { axisTicks, MIB, MS } from '../../../dashboard/lib/units.ts';

const host = await readHost(undefined, []);
const BLOG = { id: 'blog', name: 'blog' };

function sample(requests: number, status: number, ms: number): Sample {
  const counts = new Float64Array(COUNTS_LENGTH);
  for (let n = 0; n < requests; n += 1) countRequest(counts, status, ms);
  return { seconds: 10, host, apps: { blog: [500, 0, ...counts] } };
}

test('takes percentiles from the requests of all peers', () => {
  expect(
    appSeries(
      BLOG,
      [
        [null, sample(90, 200, 7)],
        [null, sample(10, 503, 700)],
      ],
      2,
    ),
  ).toMatchObject({
    requests_per_second: [null, 10],
    statuses: { '2xx': [null, 9], '5xx': [null, 1] },
    p95_ms: [null, 750],
    memory_mib: [null, 100],
  });
});

function seriesOf(history: History, range: MetricsRange) {
  const samples = samplesIn(history, range, ['blog']);
  return appSeries(BLOG, [samples], samples.length);
}

const highest = (series: Series = []) => Math.max(...series.map((value) => value ?? 0));

/** Lets time pass at 2 requests a second. */
function after(history: History, steps: number, seconds: number): History {
  const calm = { ...sample(2 * seconds, 200, 1), seconds, peaks: { blog: [50, 512, 50] } };
  return Array.from({ length: steps }).reduce<History>((past) => addSample(past, calm), history);
}

test('keeps one week in about 400 samples, with the same rate in every range', () => {
  const history = after(after(NO_HISTORY, 1_100, 600), 777, 10);
  expect(history.entries.length).toBeLessThan(420);
  for (const range of ['1m', '10m', '1h', '24h', '7d'] as const)
    expect(new Set(seriesOf(history, range).requests_per_second)).toEqual(new Set([2]));
});

test.each([
  ['10m', 30, 10],
  ['1h', 30, 60],
  ['24h', 100, 600],
  ['7d', 160, 3_600],
] as const)(
  'shows the peaks of one tick at their time in %s, also after a restart',
  async (range, steps, seconds) => {
    const burst = {
      ...sample(500, 503, 700),
      host: { ...host, load: 999 },
      peaks: { blog: [1_024, 512, 1_024] },
    };
    await using dir = await tempDir();
    const [path, log] = [join(dir.path, 'history'), pino({ level: 'silent' })];
    const saved = after(addSample(after(NO_HISTORY, 20, 10), burst), steps, seconds);
    await saveHistory(path, saved, log);
    const history = { ...(await loadHistory(path, log)), tick: saved.tick };
    const { peaks, memory_mib, totals } = seriesOf(history, range);
    const at = peaks?.dyno_memory_mib.indexOf(1_024) ?? NaN;
    expect(Math.abs(memory_mib.length - 1 - steps - at)).toBeLessThanOrEqual(1);
    expect([peaks?.dyno_quota_mib[at], peaks?.errors_per_second[at], peaks?.p95_ms[at]]).toEqual([
      512, 50, 975,
    ]);
    expect([highest(memory_mib) <= 50, totals?.errors]).toEqual([true, 500]);
    expect(highest(hostSeries(BLOG, samplesIn(history, range, [])).peaks?.load)).toBe(999);
  },
);

test('shows the dyno that is nearest to its quota, and adds the averages of an older peer', () => {
  const older = sample(0, 200, 1);
  const using = (mib: number, quota: number) => [{ ...older, peaks: { blog: [mib, quota, mib] } }];
  expect(appSeries(BLOG, [using(600, 512), using(2_000, 2_560), [older]], 1).peaks).toMatchObject({
    dyno_memory_mib: [600],
    dyno_quota_mib: [512],
    memory_mib: [2_650],
  });
});

test("counts each request in an older agent's file once", () => {
  const history = parseOlderHistory({
    tick: 478,
    fine: [119, 478].map((at) => ({ at, sample: sample(1, 200, 1) })),
    coarse: [
      { at: 0, sample: sample(100, 200, 1) },
      { at: 1, sample: { ...sample(11, 200, 1), seconds: 600 } },
      { at: 7, sample: sample(1, 200, 1) },
    ],
  });
  const ranges = ['10m', '1h', '24h', '7d'] as const;
  expect(ranges.map((range) => seriesOf(history, range).totals?.requests)).toEqual([1, 2, 112, 112]);
});

test('keeps a history that was saved before the clock was set', () => {
  const saved = { boot: 'a', uptimeSeconds: 100, wallMs: 100_000 };
  expect(resumeHistory(NO_HISTORY, saved, { boot: 'b', uptimeSeconds: 40, wallMs: 1e12 }).tick).toBe(4);
});

test.each([
  [1_030, MIB, '0 MiB, 512 MiB, 1 GiB, 1.5 GiB'],
  [19e6, MIB, '0 MiB, 8 TiB, 16 TiB, 24 TiB'],
  [1_234, MS, '0 ms, 500 ms, 1 s, 1.5 s'],
  [0, MS, '0 ms, 1 ms'],
])('labels an axis up to %d with round numbers', (max, unit, labels) => {
  expect(axisTicks(max, unit).map(unit.format).join(', ')).toBe(labels);
});

test('counts from zero after the router restarts', () => {
  const before = { run: 'a', apps: { blog: [5] } };
  expect(countsBetween(before, { run: 'a', apps: { blog: [7] } }, 'blog')).toEqual([2]);
  expect(countsBetween(before, { run: 'b', apps: { blog: [7] } }, 'blog')).toEqual([7]);
});

test.each([
  ['a restart during which the clock jumps', { boot: 'a', uptimeSeconds: 130, wallMs: 9e12 }, 3],
  ['a reboot into 1970', { boot: 'b', uptimeSeconds: 40, wallMs: 0 }, 4],
  ['ten minutes without power', { boot: 'b', uptimeSeconds: 40, wallMs: 1e12 + 600_000 }, 60],
])('leaves a gap for %s', (_, now, ticks) => {
  expect(resumeHistory(NO_HISTORY, { boot: 'a', uptimeSeconds: 100, wallMs: 1e12 }, now).tick).toBe(ticks);
});

test('starts empty if the file is damaged', async () => {
  await using dir = await tempDir();
  writeFileSync(join(dir.path, 'history'), 'torn');
  expect(await loadHistory(join(dir.path, 'history'), pino({ level: 'silent' }))).toBe(NO_HISTORY);
});

test('reads the hottest plausible sensor, and leaves disks alone', async () => {
  await using dir = await tempDir();
  const files = {
    'thermal/thermal_zone0/temp': '48000',
    'thermal/thermal_zone1/temp': '255000',
    'hwmon/hwmon0/name': 'k10temp',
    'hwmon/hwmon0/temp1_input': '51500',
    'hwmon/hwmon1/name': 'drivetemp',
    'hwmon/hwmon1/temp1_input': '60000',
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir.path, path)), { recursive: true });
    writeFileSync(join(dir.path, path), `${text}\n`);
  }
  expect((await readHost(undefined, await findSensors(dir.path))).celsius).toBe(51.5);
});

test('escapes label values', () => {
  expect(family('up', 'Up.', [{ labels: { peer: 'a"\\\n' }, value: 1 }])).toContain(
    String.raw`up{peer="a\"\\\n"} 1`,
  );
});
