import { expect, test } from 'vitest';
import { ReadPace } from '../../../agent/network/router/io/read-pace.ts';

const MIB = 1024 * 1024;

/** The times at which `isFast` changed. */
function changes(times: readonly number[]): readonly number[] {
  const pace = new ReadPace();
  return times.filter((now) => pace.add(MIB, now));
}

const every = (ms: number, count: number, from = 0) =>
  Array.from({ length: count }, (_, at) => from + at * ms);

test('a transfer is fast after 8 MiB at 250 MiB/s', () => {
  expect(changes(every(4, 100))).toEqual([32]);
});

test('a transfer at 125 MiB/s is never fast', () => {
  expect(changes(every(8, 100))).toEqual([]);
});

test("the burst that fills a slow client's socket is not a fast transfer", () => {
  expect(changes([...every(0, 6), ...every(500, 20, 500)])).toEqual([]);
});

test('the first read after a pause ends a fast transfer', () => {
  expect(changes([...every(1, 20), 1_000])).toEqual([8, 1_000]);
});
