import { expect, test } from 'vitest';
import {
  judge,
  longestGapMs,
  slowestWriterMs,
  violations,
  type Ack,
} from '../../scripts/netlab/databases/verdict.ts';

function ack(server: string, sentAt: number, endedAt = sentAt + 1, writer = 'host1'): Ack {
  return { writer, id: `${server}@${sentAt}`, server, sentAt, endedAt };
}

const rowsOf = (acks: readonly Ack[]): ReadonlySet<string> => new Set(acks.map(({ id }) => id));

test('reports a single missing row, and ignores rows that were never acknowledged', () => {
  const verdict = judge([ack('a', 0), ack('a', 100)], new Set(['a@0', 'a@200']));
  expect(violations(verdict, null)).toEqual([expect.stringContaining('a@100')]);
});

test('allows a loss up to the limit, without counting the time for which a server was paused', () => {
  const verdict = judge(
    [0, 500, 20_000, 20_500].map((at) => ack('a', at)),
    new Set(),
  );
  expect(violations(verdict, 1_000)).toEqual([]);
  expect(violations(verdict, 999)).toHaveLength(1);
});

test('reports an old primary that takes a write after the new one, even if no row is missing', () => {
  const acks = [ack('a', 0), ack('b', 100), ack('a', 200)];
  expect(violations(judge(acks, rowsOf(acks)), null)).toEqual([expect.stringMatching(/^Two servers.*a@200/)]);
});

test('accepts a late answer from the old primary', () => {
  const acks = [ack('a', 0), ack('a', 50, 900), ack('b', 100), ack('b', 1_000)];
  expect(judge(acks, rowsOf(acks)).rivals).toEqual([]);
});

test('measures the gap for all writers together, and for the slowest one', () => {
  const acks = [ack('a', 0, 400), ack('a', 450, 500), ack('a', 0, 700, 'host2')];
  expect([longestGapMs(acks, 0), slowestWriterMs(acks, 0)]).toEqual([400, 700]);
});
