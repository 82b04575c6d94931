import { expect, test } from 'vitest';
import type { PeerFacts } from '../../../src/facts.ts';
import type { PeerId, SlotKey } from '../../../src/ids.ts';
import { emptyFold } from '../../../src/ledger/fold.ts';
import type { View } from '../../../src/ledger/view.ts';
import { STOPPED_REUSE } from '../../../src/ledger/traffic/stopped-reuse.ts';
import { routePolicy } from '../../../src/peer/routes/route-policy.ts';
import { APP_ID, app } from './builders.ts';
import { dynoFact, peerFacts, wantedSlot } from '../../dynos/placement/builders.ts';
import type { Unplaced } from '../../../src/dynos/placement/types.ts';
import { brokenRules } from '../../../src/monitoring/problems/checks/network.ts';
import { diagnose } from '../../../src/monitoring/problems/diagnose.ts';
import type { Examination, Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { markEffects } from '../../../src/monitoring/problems/silent-hosts.ts';
import { foldEffects } from '../../../src/api/monitoring/fold-effects.ts';
import { IMPORTING_STACK, NO_STACK } from '../../../src/deploys/stack/stack-order.ts';
import { EXPECTED_MS } from '../../../src/monitoring/problems/alarm-rules.ts';
import { sightOf } from '../../monitoring/problems/sights.ts';
import { reserveMiB } from '../../../src/lib/limits/disk-reserve.ts';

const [attic, barn, cellar] = ['attic', 'barn', 'cellar'] as PeerId[] as [PeerId, PeerId, PeerId];
const blog = app();
const member = (name: string) => ({ peer: name, name, state: 'member', since: { ms: 0, n: 0 } });
const view = {
  ...emptyFold().view,
  members: new Map([attic, barn, cellar].map((peer) => [peer, member(peer)])),
  apps: new Map([[APP_ID, blog]]),
} as unknown as View;

/** The problems reported for a cluster that is healthy except for these facts, examinations and unplaced slots. */
function found(
  patches: Partial<Record<string, Partial<PeerFacts>>> = {},
  examinations: readonly Examination[] = [],
  unplaced: readonly Unplaced[] = [],
  format = view.format,
): readonly Problem[] {
  const statuses = [attic, barn, cellar].map((peer) => ({
    peer,
    verdict: 'alive' as const,
    facts: peerFacts(peer, {
      name: peer,
      disk: { freeMiB: 9_000, totalMiB: 30_000 },
      memoryUsedMiB: 1_000,
      ...patches[peer],
    }),
  }));
  const all = statuses.map(({ peer }) => examinations.find((each) => each.peer === peer) ?? examined(peer));
  return diagnose(sightOf({ ...view, format }, statuses, { self: attic, unplaced }), all);
}

const examined = (peer: PeerId, aheadMs = 0, problems: readonly Problem[] = []): Examination => ({
  peer,
  aheadMs,
  problems,
});

test('finds nothing wrong with a healthy cluster', () => {
  const clocks = [examined(attic), examined(barn, 900), examined(cellar, -700)];
  const web = dynoFact(wantedSlot(`${APP_ID}/web.1`));
  expect(found({ barn: { dynos: [web] } }, clocks)).toEqual([]);
  // A single crash that a restart fixed is ignored.
  expect(found({ barn: { dynos: [{ ...web, crashes: 1 }] } })).toEqual([]);
  // Repeated crashes are ignored once the dyno has been up for long enough.
  expect(found({ barn: { dynos: [{ ...web, crashes: 5, since: -60_000 }] } })).toHaveLength(1);
  expect(found({ barn: { dynos: [{ ...web, crashes: 5, since: -3_600_000 }] } })).toEqual([]);
});

test('reports a crashing dyno with its last exit, and not also as unplaced', () => {
  const slot = `${APP_ID}/web.1` as SlotKey;
  const web = dynoFact(wantedSlot(slot), { phase: 'crashed', crashes: 7 });
  const problems = found(
    {
      barn: {
        dynos: [web],
        ends: { [slot]: 'exited with status 1' } as PeerFacts['ends'],
      } as Partial<PeerFacts>,
    },
    [],
    [{ slot, tag: 'no-host', peers: [], reason: 'It keeps crashing' }],
  );
  expect(problems.map(({ message }) => message)).toEqual([
    'web.1 of "blog" is crashing on "barn": it exited with status 1, 7 times in a row',
  ]);
  expect(problems[0]?.hint).toContain('kith logs -a blog --dyno web.1');
});

test('keeps reporting a crashing dyno after its move, but not one that is offered to balance the load', () => {
  const slot = `${APP_ID}/web.1` as SlotKey;
  const dynos = [dynoFact(wantedSlot(slot))];
  expect(found({ barn: { shy: [slot] }, cellar: { dynos } })).toMatchObject([
    { id: 'dyno_crashing', about: `${APP_ID}/web` },
  ]);
  expect(found({ barn: { shy: [slot], dynos } })).toEqual([]);
});

test('reports full, read-only and nearly full disks', () => {
  const problems = found({
    attic: { disk: { freeMiB: 0, totalMiB: 30_000, trouble: 'full' } },
    barn: { disk: { freeMiB: 9_000, totalMiB: 30_000, trouble: 'read-only' } },
    cellar: { disk: { freeMiB: 300, totalMiB: 30_000 } },
  });
  expect(problems.map(({ id, severity, message }) => [id, severity, message])).toEqual([
    ['disk_full', 'error', 'The disk of "attic" is full: nothing can be written or started there'],
    ['disk_read_only', 'error', 'The disk of "barn" is read-only: nothing can be written or started there'],
    ['disk_nearly_full', 'warning', 'The disk of "cellar" has 300 MiB free, too little for new slugs'],
  ]);
  // The full disk may not be the system disk.
  expect(problems[0]?.hint).toContain('`df -h` on "attic"');
});

test.each([
  ['a card of 16 GB', 15_000, 2_400, 3_000],
  ['100 GiB', 102_400, 7_000, 10_000],
  ['2 TB', 1.9e6, 57_000, 150_000],
  ['20 TB', 19e6, 90_000, 500_000],
])('warns before %s is down to its reserve, but not while it has plenty', (_, totalMiB, little, plenty) => {
  expect(little).toBeGreaterThan(1.3 * reserveMiB(totalMiB));
  expect(found({ barn: { disk: { totalMiB, freeMiB: little } } })).toMatchObject([
    { id: 'disk_filling', severity: 'warning' },
  ]);
  expect(found({ barn: { disk: { totalMiB, freeMiB: plenty } } })).toEqual([]);
});

test('names what fills a separate disk of volumes', () => {
  const uses = [{ disk: 'volumes', kind: 'backups', name: 'the trash', mib: 92_160 }];
  const disk = { freeMiB: 9_000, totalMiB: 30_000, volumesFreeMiB: 3_072, volumesTotalMiB: 102_400, uses };
  expect(found({ barn: { disk } })).toMatchObject([
    {
      message:
        'The disk with the volumes of "barn" is filling up: 3 GiB of 100 GiB is free. Most space goes to the trash (90 GiB)',
      hint: expect.stringContaining('kith backups:destroy'),
    },
  ]);
});

test('reports a relayed link once, although both peers announce it', () => {
  const problems = found({ attic: { relayed: { [barn]: cellar } }, barn: { relayed: { [attic]: cellar } } });
  expect(problems.map(({ message }) => message)).toEqual([
    '"attic" and "barn" reach each other only through "cellar"',
  ]);
});

test('reports hosts that run older versions', () => {
  const problems = found({
    attic: { version: '0.10.0' },
    barn: { version: '0.9.1' },
    cellar: { version: '0.10.0' },
  });
  expect(problems.map(({ message }) => message)).toEqual(['"barn" runs Kith 0.9.1, others run 0.10.0']);
});

test('reports older data formats under the same version number', () => {
  const version = '0.1.0';
  const problems = found({
    attic: { version, format: 3 },
    barn: { version, format: 1 },
    cellar: { version, format: 2 },
  });
  expect(problems.map(({ message }) => message)).toEqual([
    '"barn" runs an older build of Kith 0.1.0: it has data format 1, others have 3',
    '"cellar" runs an older build of Kith 0.1.0: it has data format 2, others have 3',
  ]);
});

test("a host that has gone back below the cluster's format ignores its protections", () => {
  const hosts = { barn: { version: '0.0.1', format: 23 } };
  expect(found(hosts)).toMatchObject([{ severity: 'warning' }]);
  const problems = found(hosts, [], [], 24);
  expect(problems).toMatchObject([{ severity: 'error', hint: expect.stringContaining('limits for ports') }]);
});

test('reports the clock that differs from the others', () => {
  const hour = 3_600_000;
  const problems = found({}, [examined(attic), examined(barn, 200), examined(cellar, -5 * hour)]);
  expect(problems.map(({ message }) => message)).toEqual([
    'The clock of "cellar" is 5 hours behind the others',
  ]);
  // The responding peer's own clock is wrong.
  const own = found({}, [examined(attic), examined(barn, 3 * hour), examined(cellar, 3 * hour + 90)]);
  expect(own.map(({ message }) => message)).toEqual(['The clock of "attic" is 3 hours behind the others']);
});

test('includes problems that hosts report about themselves', () => {
  const slow: Problem = {
    id: 'disk_slow',
    severity: 'warning',
    what: 'slow',
    message: 'slow',
    hint: 'another disk',
  };
  expect(found({}, [examined(barn, 0, [slow])])).toEqual([
    { ...slow, host: barn, clue: { host: barn }, involves: { hosts: ['barn'] } },
  ]);
});

test('reports an unsent message once, from facts or from an examination', () => {
  const facts = { barn: { unsent: { to: attic, kind: 'facts', reason: 'too_large', bytes: 2e6 } } } as const;
  const problems = found(facts);
  expect(problems).toMatchObject([{ id: 'message_unsent' }]);
  expect(found(facts, [examined(barn, 0, problems)])).toMatchObject(problems);
});

test('names an app whose stray bytes have turned off reuse, until its owner sets the rule', () => {
  const withRule = (value: string) => ({ ...blog, routing: new Map([['keepalive', value]]) });
  expect(routePolicy(withRule(STOPPED_REUSE), [], null).policy?.keepalive).toBe('off');
  expect([...brokenRules(view, withRule(STOPPED_REUSE))]).toMatchObject([
    { id: 'stray_bytes', hint: expect.stringContaining(`routing:set keepalive=safe -a ${blog.name}`) },
  ]);
  expect([...brokenRules(view, withRule('off'))]).toEqual([]);
});

test('lists a cause before its graver effect, but not a problem of another host', () => {
  const slot = `${APP_ID}/web.1` as SlotKey;
  const problems = found(
    { attic: { draining: true }, barn: { draining: true } },
    [],
    [{ slot, tag: 'no-host', reason: '', peers: [barn] }],
  );
  expect(problems).toMatchObject([
    { remedy: { peer: barn } },
    { id: 'dyno_unplaced' },
    { remedy: { peer: attic } },
  ]);
});

test.each([
  ['pinned', 'error', 'unpin'],
  ['backup', 'info', undefined],
  ['no-host', 'error', undefined],
] as const)('judges an unplaced dyno by the tag %s, whatever its reason says', (tag, severity, button) => {
  const slot = `${APP_ID}/web.1` as SlotKey;
  const [first] = found({}, [], [{ slot, tag, reason: 'Pinned, and is being backed up', peers: [] }]);
  expect([first?.severity, first?.remedy?.type]).toEqual([severity, button]);
});

test.each([
  ['down', [{ id: 'peer_not_alive', effects: [{ remedy: { type: 'unpin' } }] }]],
  ['alive', [{ id: 'dyno_unplaced', effects: [] }]],
] as const)('folds a pinned dyno under its host only if that is dead (%s)', (verdict, errors) => {
  const statuses = [attic, barn, cellar].map((peer) => ({
    peer,
    verdict: peer === barn ? verdict : ('alive' as const),
    facts: peerFacts(peer, { name: peer }),
  }));
  const unplaced = [
    { slot: `${APP_ID}/web.1` as SlotKey, tag: 'pinned', reason: '', peers: [barn] },
  ] as const;
  const sight = sightOf(view, statuses, { self: attic, unplaced, now: 3_600_000 });
  const rows = foldEffects(markEffects(sight, diagnose(sight, [])));
  expect(rows.filter(({ severity }) => severity === 'error')).toMatchObject(errors);
});

test.each([
  [NO_STACK, EXPECTED_MS],
  [IMPORTING_STACK, EXPECTED_MS],
  ['Docker does not answer', undefined],
])('gives a host more time only while it waits for its stack: %s', (runtimeDown, holdMs) => {
  const down = found({ barn: { runtimeDown } }).filter(({ id }) => id === 'runtime_down');
  expect(down.map((each) => each.holdMs)).toEqual([holdMs]);
});
