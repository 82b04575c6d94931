import { expect, test } from 'vitest';
import { judge, type Ack } from '../../scripts/netlab/databases/verdict.ts';
import {
  dataViolations,
  findOutages,
  silences,
  STORES,
  type Diagnosis,
} from '../../scripts/netlab/mixed/checker.ts';

const NONE = new Set<string>();
const OUTAGE = [{ from: 0, to: 70_000 }];

/** Two writes a second. */
function acks(count: number, server = 'a'): readonly Ack[] {
  return Array.from({ length: count }, (_, at) => ({
    writer: 'laptop',
    id: `${server}${at}`,
    server,
    sentAt: at * 500,
    endedAt: at * 500 + 10,
  }));
}

function idsOf(list: readonly Ack[]): ReadonlySet<string> {
  return new Set(list.map(({ id }) => id));
}

/** One answer every five seconds, for a minute. */
function says(host: string, ...problems: Diagnosis['problems']): readonly Diagnosis[] {
  return Array.from({ length: 12 }, (_, at) => ({
    host,
    problems,
    askedAt: at * 5_000 + 1,
    endedAt: at * 5_000 + 2,
  }));
}

test.each(['postgresql', 'volume'] as const)('%s must serve or keep every write', (store) => {
  const verdict = judge(acks(10), idsOf(acks(5)));
  expect(dataViolations(store, verdict, idsOf(acks(10)), null)).toEqual([]);
  expect(dataViolations(store, verdict, idsOf(acks(9)), null)).toEqual([expect.stringContaining('a9')]);
});

test('Redis may lose three seconds, but no more', () => {
  expect(dataViolations('redis', judge(acks(7), NONE), NONE, null)).toEqual([]);
  expect(dataViolations('redis', judge(acks(8), NONE), NONE, null)).toHaveLength(1);
});

test("a reverted disk excuses only the volume's writes that had no copy yet", () => {
  const uncopied = { from: 2_500, to: 5_000 };
  const served = idsOf(acks(5));
  expect(dataViolations('volume', judge(acks(10), served), NONE, uncopied)).toEqual([]);
  expect(dataViolations('volume', judge(acks(10), idsOf(acks(4))), NONE, uncopied)).toHaveLength(1);
  expect(dataViolations('volume', judge(acks(11), served), NONE, uncopied)).toHaveLength(1);
  expect(dataViolations('postgresql', judge(acks(10), served), NONE, uncopied)).toHaveLength(1);
});

test.each(STORES)('two writers of %s fail a round, even if all their writes are kept', (store) => {
  const both = [...acks(4, 'a'), ...acks(4, 'b')];
  expect(dataViolations(store, judge(both, NONE), idsOf(both), null)).toEqual([
    expect.stringContaining('Two servers'),
  ]);
});

test('an outage that has not ended counts', () => {
  expect(findOutages(acks(2), 100, 9_000)).toEqual([
    { from: 100, to: 510 },
    { from: 510, to: 9_000 },
  ]);
});

test('reports each host whose doctor does not explain an outage', () => {
  const diagnoses = [
    ...says('attic'),
    ...says('cellar', { id: 'database_down', severity: 'warning' }),
    ...says('garage', { id: 'disk_full', severity: 'error' }),
    ...says('shed', { id: 'live_copy_stale', severity: 'warning' }),
  ];
  expect(silences('redis', OUTAGE, diagnoses)).toEqual([
    expect.stringContaining('attic'),
    expect.stringContaining('shed'),
  ]);
});

test('one finding does not excuse a later silence', () => {
  const first = says('attic', { id: 'peer_not_alive', severity: 'error' }).slice(0, 1);
  expect(silences('redis', OUTAGE, [...first, ...says('attic').slice(1)])).toHaveLength(1);
});

test('doctor may be silent about a short outage, and while its host is off', () => {
  expect(silences('redis', [{ from: 0, to: 30_000 }], says('attic'))).toEqual([]);
  expect(silences('redis', OUTAGE, says('attic').toSpliced(1, 10))).toEqual([]);
});
