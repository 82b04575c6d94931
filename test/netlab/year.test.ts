import { expect, test } from 'vitest';
import { troubledUntil, unfairFailures } from '../../scripts/netlab/year/busy/verdict.ts';
import { downtimeMs } from '../../scripts/netlab/year/downtime.ts';
import { KINDS, nameOf, parseEvent, planYear } from '../../scripts/netlab/year/plan.ts';

const USUAL = { seed: 1, hasDocker: false };

test('the seed decides the events', () => {
  expect(planYear(USUAL)).toEqual(planYear(USUAL));
  expect(planYear(USUAL)).not.toEqual(planYear({ ...USUAL, seed: 2 }));
});

test('a year has 66 events of all kinds, and the longest leaves time to boot within three minutes', () => {
  const events = planYear(USUAL);
  expect(events).toHaveLength(66);
  expect(new Set(events.map(({ kind }) => kind))).toEqual(new Set(Object.keys(KINDS)));
  expect(Math.max(...events.map(({ seconds }) => seconds))).toBe(145);
});

test('plans any number of events of the chosen kinds', () => {
  const events = planYear({ ...USUAL, count: 3, kinds: ['upgrade'] });
  expect(events.map(nameOf)).toEqual(['upgrade', 'upgrade', 'upgrade']);
});

test("an event's name replays it", () => {
  for (const event of planYear(USUAL)) expect(parseEvent(nameOf(event))).toEqual(event);
});

test.each(['', 'flood', 'power:cellar', 'power@soon', 'spike:small1'])('rejects the event "%s"', (name) => {
  expect(parseEvent(name)).toBeNull();
});

test("downtime includes an outage that has not ended, but not the writer's pauses or a slow answer", () => {
  const acks = [2_000, 5_000, 17_000].map((at) => ({
    writer: 'pc',
    id: `${at}`,
    server: 'a',
    sentAt: at,
    endedAt: at,
  }));
  expect(downtimeMs(acks, 0, 18_000)).toBe(10_000);
  expect(downtimeMs(acks, 0, 24_000)).toBe(15_000);
});

test('a load that is named without a length gets its usual one', () => {
  expect(parseEvent('stall')).toEqual({ kind: 'stall', host: 'pc', seconds: 20 });
});

const answered = (id: string, endedAt = 10) => ({ writer: 'a', id, sentAt: 0, endedAt, server: 's' });
const failed = (id: string, endedAt = 10) => ({ writer: 'a', id, sentAt: 0, endedAt, error: '503' });

test('a failed request is excused only if its twin outside Kith failed too', () => {
  const visits = [failed('1'), failed('2'), failed('no twin'), answered('4')];
  expect(unfairFailures(visits, [failed('1'), answered('2'), failed('4')])).toEqual(['2x 503']);
});

test('unrest lasts until the last request that failed, or was a second slower than its twin', () => {
  const visits = [failed('1', 500), answered('2', 3_000)];
  expect(troubledUntil(visits, [answered('2', 2_500)])).toBe(500);
  expect(troubledUntil(visits, [answered('2', 1_500)])).toBe(3_000);
});
