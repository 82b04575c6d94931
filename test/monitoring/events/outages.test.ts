import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { listEvents } from '../../../src/api/events/list-events.ts';
import { afterWrite, BURST_OPS, dueAbsences } from '../../../src/monitoring/events/outbox.ts';
import {
  startOutages,
  stepOutages,
  toSaved,
  type OutageState,
  type SavedOutages,
} from '../../../src/monitoring/events/step-outages.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import type { Moment } from '../../../src/monitoring/metrics/series-types.ts';
import { cluster, NOON, sync, type TestPeer } from '../../ledger/builders.ts';

const STEP_SECONDS = 10;
const HOUR = 3_600;

type Host = {
  peer: TestPeer;
  side: number;
  bootedAt: number;
  skewMs: number;
  state: OutageState | null;
  saved: SavedOutages | null;
};

/** Hosts with real ledgers, under a virtual clock. */
class House {
  readonly hosts: Host[];
  now = NOON;
  ops = 0;

  constructor(count: number) {
    this.hosts = cluster(count).map((peer) => ({
      peer,
      side: 0,
      bootedAt: NOON,
      skewMs: 0,
      state: null,
      saved: null,
    }));
    for (const host of this.hosts) this.start(host);
    this.pass(60);
  }

  get last(): Host {
    return this.hosts.at(-1) as Host;
  }

  start(host: Host, change: Partial<Host> = {}): void {
    Object.assign(host, change);
    host.state = startOutages(
      { host: host.peer.id, run: String(this.now) },
      host.saved,
      this.#statuses(host),
      this.#moment(host),
    );
  }

  end(host: Host, isClean = false): void {
    host.saved = host.state && toSaved(host.state, isClean);
    host.state = null;
  }

  pass(seconds: number): void {
    for (let left = seconds; left > 0; left -= STEP_SECONDS) {
      this.now += STEP_SECONDS * 1_000;
      for (const host of this.hosts) {
        if (host.state === null) continue;
        const state = stepOutages(host.state, this.#statuses(host), this.#moment(host));
        const absences = dueAbsences(state.outbox);
        if (absences.length > 0) this.ops += host.peer.run({ type: 'outage.record', absences }).length;
        host.state = { ...state, outbox: afterWrite(state.outbox, absences) };
      }
    }
  }

  told(): readonly string[] {
    this.pass(30);
    sync(...this.hosts.map(({ peer }) => peer));
    return listEvents(
      this.last.peer.view,
      { away: [], reports: [] },
      { user: 'ada', role: null },
      { type: 'outage', limit: 99 },
      this.now,
    ).map(({ message }) => message);
  }

  #moment({ bootedAt, skewMs }: Host): Moment {
    return {
      boot: String(bootedAt),
      uptimeSeconds: (this.now - bootedAt) / 1_000,
      wallMs: this.now + skewMs,
    };
  }

  #statuses(self: Host): readonly PeerStatus[] {
    return this.hosts.map(({ peer, state, side }) => ({
      peer: peer.id,
      verdict: peer === self.peer || (state !== null && side === self.side) ? 'alive' : 'down',
      facts: { run: state?.agent.run, format: FORMAT } as PeerFacts,
    }));
  }
}

test.each([
  [false, true, 'peer-2 lost power or crashed, and was down for 1h 5m'],
  [true, true, 'peer-2 was shut down cleanly, and was off for 1h 5m'],
  [false, false, 'Kith ended unexpectedly on peer-2, and was down for 1h 5m'],
  [true, false, 'Kith was stopped cleanly on peer-2, for 1h 5m'],
])('tells the cause and length once (clean: %s, reboot: %s)', (isClean, reboots, message) => {
  const house = new House(3);
  house.end(house.last, isClean);
  house.pass(HOUR + 300);
  house.start(house.last, reboots ? { bootedAt: house.now } : {});
  expect(house.told()).toEqual([message]);
  expect(house.ops).toBe(2);
});

test('tells each power cut of all hosts once, although they boot one by one', () => {
  const house = new House(3);
  for (const hours of [1, 2]) {
    for (const host of house.hosts) house.end(host);
    house.pass(hours * HOUR);
    for (const host of house.hosts) {
      house.start(host, { bootedAt: house.now });
      house.pass(20);
    }
  }
  expect(house.told()).toEqual(
    [2, 1].map((hours) => `All hosts lost power or crashed, and were down for up to ${hours}h`),
  );
});

test.each([
  ['in 1970', -NOON, 'an unknown time'],
  ['at its last saved time', -(HOUR - 20) * 1_000, 'up to 20s'],
])('a lone host that boots %s corrects the length when its clock is set', (_when, skewMs, first) => {
  const house = new House(1);
  house.end(house.last);
  house.pass(HOUR);
  house.start(house.last, { bootedAt: house.now, skewMs });
  expect(house.told()).toEqual([expect.stringContaining(first)]);
  house.last.skewMs = 0;
  expect(house.told()).toEqual([expect.stringMatching(/lost power.* up to 1h$/)]);
  house.pass(24 * HOUR);
  house.last.skewMs = HOUR * 1_000;
  expect(house.told()).toEqual([expect.stringMatching(/up to 1h$/)]);
});

test("another host's measure replaces a wrong clock", () => {
  const house = new House(2);
  house.end(house.last);
  house.pass(HOUR);
  house.start(house.last, { bootedAt: house.now, skewMs: -NOON });
  expect(house.told()).toEqual(['peer-1 lost power or crashed, and was down for 1h']);
});

test('tells any split once', () => {
  const splits = fc
    .array(fc.nat(2), { minLength: 2, maxLength: 5 })
    .filter((sides) => new Set(sides).size > 1);
  fc.assert(
    fc.property(splits, (sides) => {
      const house = new House(sides.length);
      for (const [at, host] of house.hosts.entries()) host.side = sides[at] ?? 0;
      house.pass(600);
      for (const host of house.hosts) host.side = 0;
      expect(house.told()).toEqual([expect.stringMatching(/lost contact with .* for 10m$/)]);
    }),
    { seed: 1, numRuns: 25 },
  );
});

test.each([0, 1, 2].flatMap((first) => [1, 2].map((step) => [first, (first + step) % 3])))(
  'names the right hosts if host %i is cut off, and soon afterwards host %i',
  (...order) => {
    const house = new House(3);
    for (const at of order)
      for (const side of [1, 0]) {
        (house.hosts[at] as Host).side = side;
        house.pass(300);
      }
    expect(house.told()).toEqual(
      order
        .toReversed()
        .map((at) => expect.stringContaining(`lost contact with ${at === 0 ? 'home' : `peer-${at}`} for 5m`)),
    );
  },
);

test('a link that flaps for a day makes one event and few ops', () => {
  const house = new House(3);
  for (let flap = 0; flap < 1_440; flap += 1)
    for (const side of [1, 0]) {
      house.last.side = side;
      house.pass(30);
    }
  house.pass(6 * HOUR);
  expect(house.told()).toEqual([expect.stringContaining('with peer-2 1440 times for 12h in total')]);
  expect(house.ops).toBeLessThanOrEqual(2 * (BURST_OPS + 5));
});

test('an agent that keeps crashing writes few ops, and a power cut is still reported at once', () => {
  const house = new House(1);
  for (let left = 100; left >= 0; left -= 1) {
    house.end(house.last);
    house.pass(10);
    house.start(house.last, left === 0 ? { bootedAt: house.now } : {});
    house.pass(20);
  }
  expect(house.told()[0]).toContain('lost power');
  expect(house.ops).toBe(BURST_OPS + 1);
});

test('remembers across a restart since when a host is away, and reports it at its removal', () => {
  const house = new House(2);
  const [first] = house.hosts as [Host];
  house.end(house.last);
  house.pass(HOUR);
  house.end(first, true);
  house.start(first);
  house.pass(HOUR);
  house.hosts.pop();
  expect(house.told()).toContain('peer-1 was down for 2h, and was then removed');
});

test.each([
  ['the switch to containers', 0, true, [10], 0],
  ['a second restart', 0, true, [10, 10], 1],
  ['a long stop', 0, true, [300], 1],
  ['a crash', 0, false, [10], 1],
  ['a later restart', HOUR, true, [10], 1],
])("leaves out only a new host's setup: %s", (_, after, isClean, stops, count) => {
  const house = new House(3);
  const order = { id: 'first', stacks: ['debian-13'], replaces: [], base: 'debian' };
  house.last.peer.run({ type: 'stack.order', order });
  house.pass(after);
  for (const seconds of stops) {
    house.end(house.last, isClean);
    house.pass(seconds);
    house.start(house.last);
    house.pass(60);
  }
  expect(house.told()).toHaveLength(count);
});
