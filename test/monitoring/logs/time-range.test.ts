import { expect, test } from 'vitest';
import { parseTimeRange } from '../../../src/lib/text/time-range.ts';
import { formatLogTime } from '../../../src/lib/text/log-time.ts';

const NOW = Date.parse('2026-12-26T08:00Z');

function parse(since: string, until: string): string[] {
  return Object.values(parseTimeRange({ since, until }, 'Europe/Berlin', NOW)).map((us = 0) =>
    formatLogTime(us),
  );
}

test.each([
  ['1h30m', 'now', '12-26T06:30:00.000000', '12-26T08:00'],
  ['2 days ago', 'an hour ago', '12-24T08:00', '12-26T07:00'],
  ['2d', '03:00', '12-24T08:00', '12-26T02:00'],
  ['03:00', '3:00', '12-26T02:00:00.000000', '12-26T02:00:59.999999'],
  ['23:50', '00:10', '12-25T22:50', '12-25T23:10'],
  ['08:00', '10:00 UTC', '12-26T07:00', '12-26T10:00'],
  ['yesterday 3am', '3:10 pm', '12-25T02:00', '12-25T14:10'],
  ['2026-12-20', 'yesterday', '12-19T23:00', '12-25T22:59:59.999999'],
  ['2026-12-26T01:02:03.123456+00:00', '2026-12-26T01:02:03.123Z', '03.123456', '03.123999'],
  ['2026/12/26 03:00:00 +0200', '2026-12-26 03:00:00 (UTC)', '12-26T01:00', '12-26T03:00:00.999999'],
  ['2026-10-25 02:30', '02:30', '10-25T00:30', '10-25T01:30'],
  ['2026-03-29 02:30', '02:30', '03-29T00:30', '03-29T01:30'],
  ['9999w', '9999-01-01', '1970-01-01T00:00', '2255'],
])('reads the range from %s to %s', (since, until, first, last) => {
  expect(parse(since, until)).toEqual([expect.stringContaining(first), expect.stringContaining(last)]);
});

test.each(['', '3', 'soon', '2 months', '25:00', '13pm', '2026-02-30', '2026-13-01'])(
  'rejects the time "%s"',
  (text) => {
    expect(() => parse(text, 'now')).toThrow('Invalid time');
  },
);

test('rejects a range that ends before it begins', () => {
  expect(() => parse('1h', '2h')).toThrow('before it begins');
});
