import { expect, test } from 'vitest';
import { chooseKeeper } from '../../../src/data/wal-history/choose-keeper.ts';
import { mergePeriods, outOfReach } from '../../../src/data/wal-history/periods.ts';
import { needsBase, pruned, recordedTime, shortcoming } from '../../../src/data/wal-history/retention.ts';
import { mustFitLoad, scratchHosts } from '../../../src/data/wal-history/rollback-room.ts';
import type { Catalogue, Span, WalHead } from '../../../src/data/wal-history/span-types.ts';
import { skewOf } from '../../../src/clock-skew.ts';
import { endingOf, segmentName } from '../../../src/data/wal-history/wal.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { parseTime } from '../../../src/lib/text/zoned-time.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';

const DAY = 86_400_000;
const MIB = 1024 ** 2;
const LIMITS = { days: 7, budgetBytes: 100 * MIB };
const FIRST = { system: '1', major: 15, timeline: 1, lineage: '' };
const HEAD: WalHead = { ...FIRST, position: 0x5000000, serverAt: DAY, askedAt: DAY, answeredAt: DAY };
const SPAN: Span = {
  ...FIRST,
  serial: 1,
  release: null,
  from: 0,
  to: DAY,
  skewMs: 0,
  start: 0x2000000,
  end: 0x3000100,
  fingerprint: '',
  walFiles: 1,
  baseBytes: MIB,
  storedBaseBytes: 40 * MIB,
  storedWalBytes: 0,
  ending: null,
};

const branch = (at: string) => ({ timeline: 2, lineage: `1\t${at}\tno recovery target specified\n` });

function catalogue(...days: number[]): Catalogue {
  return { spans: days.map((day) => ({ ...SPAN, to: day * DAY })), trash: [], nextSerial: 9, cutAt: null };
}

test('reads the segment of a promotion from the new timeline', () => {
  expect(segmentName(branch('1/3000200'), 0x102ffffff)).toBe('000000010000000100000002');
  expect(segmentName(branch('1/3000200'), 0x103000000)).toBe('000000020000000100000003');
});

test.each([
  ['a failover', {}, branch('0/3000100'), null],
  ['a promotion that lacks copied WAL', {}, branch('0/30000F8'), 'diverged'],
  ['another timeline of the same number', branch('0/2000100'), branch('0/2000200'), 'diverged'],
  ['a return to an earlier timeline', branch('0/2000100'), {}, 'diverged'],
  ['an upgrade', {}, { system: '2' }, 'replaced'],
  ['a primary with another clock', {}, { serverAt: DAY + 60_000 }, 'clock'],
  ['a slow answer', {}, { answeredAt: DAY + 90_000 }, null],
])('judges whether a span continues after %s', (_what, span, head, ending) => {
  expect(endingOf({ ...SPAN, ...span }, { ...HEAD, ...head })).toBe(ending);
});

test('a steady difference between clocks needs no base backup, but a changed one does', () => {
  const ahead = { ...HEAD, serverAt: DAY + 5_000 };
  expect(needsBase({ ...SPAN, skewMs: skewOf(ahead) }, ahead, LIMITS)).toBe(false);
  expect(needsBase(SPAN, ahead, LIMITS)).toBe(true);
});

test('drops expired spans, but never the one in use', () => {
  expect(pruned(catalogue(1, 4, 10), LIMITS, 10 * DAY).spans).toEqual(catalogue(4, 10).spans);
  expect(pruned(catalogue(1), { days: 1, budgetBytes: 1 }, 10 * DAY).spans).toHaveLength(1);
  expect(pruned(catalogue(4, 10), LIMITS, 10 * DAY).trash).toEqual([]);
  expect(pruned(catalogue(4, 5, 10), LIMITS, 10 * DAY).trash).toEqual(catalogue(4).spans);
  expect(pruned({ ...catalogue(), spans: [{ ...SPAN, ending: 'lost' }] }, LIMITS, 10 * DAY).spans).toEqual(
    [],
  );
});

test('nothing expires in a target that a restored cluster spares', () => {
  expect(pruned(catalogue(1, 4, 10), { ...LIMITS, isSpared: true }, 10 * DAY).trash).toEqual([]);
});

test('only time that the history covers expires a span', () => {
  const left = (days: number): number => {
    const spans = [SPAN, { ...SPAN, from: 400 * DAY, to: (400 + days) * DAY }];
    return pruned({ ...catalogue(), spans }, LIMITS, recordedTime(spans)).spans.length;
  };
  expect([left(0), left(6), left(8)]).toEqual([2, 2, 1]);
});

test('reports a budget that shortens the history', () => {
  const cut = pruned(catalogue(8, 9, 10), LIMITS, 10 * DAY);
  expect(cut.trash).toEqual(catalogue(8).spans);
  expect(shortcoming(cut, LIMITS, 10 * DAY)).toContain('too small for 7 days');
  expect(shortcoming(cut, LIMITS, 16 * DAY)).toBeNull();
});

test("uses the primary's host only if no other has room", () => {
  const host = (peer: string, freeMiB: number) =>
    ({ peer, verdict: 'alive', facts: { disk: { freeMiB, totalMiB: 100_000 } } }) as PeerStatus;
  const choose = (freeMiB: number) =>
    chooseKeeper(
      { target: null, stores: [] },
      { place: { peer: 'ash' as PeerId, copy: '' } },
      [host('ash', 90_000), host('pi', freeMiB)],
      3_000,
    );
  expect([choose(9_000), choose(8_000)]).toEqual(['pi', 'ash']);
});

test('a new base backup never displaces the past day, even beyond the budget', () => {
  const tight = { days: 7, budgetBytes: 50 * MIB };
  expect(shortcoming(catalogue(10), tight, 10 * DAY)).toContain('too small');
  expect(pruned(catalogue(10, 10), tight, 10 * DAY).trash).toEqual([]);
  expect(pruned(catalogue(10, 12), tight, 12 * DAY).trash).toHaveLength(1);
});

test('a scratch server runs on a host like the primary that has room', () => {
  const peers = (
    [
      ['pi', 'arm64', 90_000],
      ['big', 'x64', 9_000],
      ['ash', 'x64', 2_000],
    ] as const
  ).map(
    ([peer, arch, freeMiB]) =>
      ({ peer, verdict: 'alive', facts: { peer, arch, disk: { freeMiB } } }) as PeerStatus,
  );
  const volume = { place: { peer: 'ash' as PeerId, copy: '' } } as Volume;
  expect(scratchHosts(volume, peers, 100)).toEqual(['ash', 'big']);
  expect(scratchHosts(volume, peers, 5_000)).toEqual(['big']);
  expect(() => mustFitLoad(volume, peers, 5_000)).toThrow('second copy');
});

test('names the available periods for a time in a gap', () => {
  const periods = mergePeriods([
    { from: 9_000, to: 9_500 },
    { from: 1, to: 3_000 },
    { from: 2_000, to: 4_000 },
  ]);
  const { message, hint } = outOfReach(periods, { at: 5_000, now: DAY, createdAt: 0, zone: 'UTC' }, []);
  expect(message).toContain('has a gap');
  expect(hint).toContain('00:00:01 to 1970-01-01 00:00:04, 1970-01-01 00:00:09');
});

test.each([
  ['2026-12-26 14:03', '2026-12-26T13:03Z'],
  ['2026-07-01 14:03:30', '2026-07-01T12:03:30Z'],
  ['2026-12-26 14:03:01.25-05', '2026-12-26T19:03:01.250Z'],
  ['2026-12-26 14:03 Asia/Kolkata', '2026-12-26T08:33Z'],
  ['10 minutes ago', '1970-01-01T23:50Z'],
])('parses the time %s', (text, expected) => {
  expect(parseTime(text, 'Europe/Berlin', DAY).at).toBe(Date.parse(expected));
});

test.each([
  ['2026-10-25 02:30', 'occurs twice'],
  ['2026-03-29 02:30', 'does not exist'],
  ['2026-02-30 10:00', 'Invalid time'],
  ['yesterday', 'Invalid time'],
  ['2026-07-01 10:00 BST', 'abbreviation'],
  ['2026-07-01 10:00 Mars/Olympus', 'Unknown time zone'],
])('rejects the time %s', (text, message) => {
  expect(() => parseTime(text, 'Europe/Berlin', DAY)).toThrow(message);
});
