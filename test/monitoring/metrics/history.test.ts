import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { loadHistory } from '../../../agent/monitoring/metrics/history-file.ts';
import { findSensors, readHost } from '../../../agent/monitoring/metrics/read-host.ts';
import { family } from '../../../src/monitoring/metrics/exposition.ts';
import {
  addSample,
  NO_HISTORY,
  resumeHistory,
  samplesIn,
  type Sample,
} from '../../../src/monitoring/metrics/history.ts';
import {
  countRequest,
  countsBetween,
  COUNTS_LENGTH,
} from '../../../src/monitoring/metrics/request-counts.ts';
import { appSeries } from '../../../src/monitoring/metrics/series.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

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

test('keeps one day, with the same rate in every range', () => {
  let history = NO_HISTORY;
  for (let tick = 0; tick < 9_000; tick += 1) history = addSample(history, sample(20, 200, 1));
  expect([history.fine.length, history.coarse.length]).toEqual([360, 144]);
  for (const range of ['1m', '10m', '1h', '24h'] as const) {
    const samples = samplesIn(history, range, ['blog']);
    expect(new Set(appSeries(BLOG, [samples], samples.length).requests_per_second)).toEqual(new Set([2]));
  }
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
