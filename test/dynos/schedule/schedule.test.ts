import { afterEach, expect, test, vi } from 'vitest';
import { dueTicks, lastTick, nextTick, parseSchedule } from '../../../src/dynos/schedule/schedule.ts';

const at = (time: string): number => Date.parse(`2027-${time}Z`);

afterEach(() => void vi.unstubAllEnvs());

test.each([
  ['a skipped time runs when the gap ends', '30 2 * * *', ['03-27T01:30', '03-28T01:00', '03-29T00:30']],
  ['a repeated time runs once', '30 2,14 * * *', ['10-30T12:30', '10-31T00:30', '10-31T13:30']],
  ['an hourly job runs in both repeated hours', '30 * * * *', ['10-31T00:30', '10-31T01:30', '10-31T02:30']],
])('daylight saving time: %s', (_, cron, times) => {
  const schedule = parseSchedule(cron, 'Europe/Berlin');
  const ticks = times.map(at);
  expect(ticks.slice(0, -1).map((tick) => nextTick(schedule, tick))).toEqual(ticks.slice(1));
  expect(ticks.map((tick) => lastTick(schedule, tick))).toEqual(ticks);
  expect(ticks.slice(1).map((tick) => lastTick(schedule, tick - 1))).toEqual(ticks.slice(0, -1));
});

test.each(['America/New_York', 'Pacific/Chatham'])('a host in %s computes the same ticks', (zone) => {
  vi.stubEnv('TZ', zone);
  expect(nextTick(parseSchedule('30 2 * * *'), at('03-14T00:00'))).toBe(at('03-14T02:30'));
  expect(lastTick(parseSchedule('30 2 * * *'), at('03-14T09:00'))).toBe(at('03-14T02:30'));
  expect(nextTick(parseSchedule('@daily', 'Asia/Kolkata'), at('03-14T00:00'))).toBe(at('03-14T18:30'));
});

test('the latest tick is due until it is too late, and earlier ones are missed', () => {
  const [hourly, after, first] = [parseSchedule('@hourly'), at('01-01T00:00'), at('01-01T01:00')];
  expect(dueTicks(hourly, after, first - 1)).toEqual({ due: null, missed: null });
  expect(dueTicks(hourly, after, first)).toEqual({ due: first, missed: null });
  expect(dueTicks(hourly, after, first + 2, 1)).toEqual({ due: null, missed: { first, last: first } });
  expect(dueTicks(hourly, after, at('09-01T05:10'))).toEqual({
    due: at('09-01T05:00'),
    missed: { first, last: at('09-01T04:00') },
  });
});

test('nothing is due in 1970, and nothing was missed since then', () => {
  expect(dueTicks(parseSchedule('* * * * *'), 0, 600_000).due).toBeNull();
  expect(dueTicks(parseSchedule('* * * * *'), 0, at('01-01T00:00')).missed).toBeNull();
});

test.each(['', '0 3 * *', '61 * * * *', '0 0 30 2 *', '@reboot', '@often', '2030-01-01T00:00:00'])(
  'rejects the schedule "%s"',
  (cron) => {
    expect(() => parseSchedule(cron)).toThrow('Invalid schedule');
  },
);

test('rejects an unknown zone, and finds no ticks in it', () => {
  expect(() => parseSchedule('@daily', 'Berlin')).toThrow('Unknown time zone "Berlin"');
  expect(nextTick({ cron: '@daily', zone: 'Berlin' }, at('01-01T00:00'))).toBeNull();
});
