import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { DynoFact, PeerFacts } from '../../../src/facts.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import {
  createPlacement,
  handovers,
  nextPlacementWake,
  planPlacement,
} from '../../../src/dynos/placement/plan.ts';
import type { PlacementPeer } from '../../../src/dynos/placement/types.ts';
import { dynoFact, peerAt, planFor, short, summary, wantedSlot, wantedSlots } from './builders.ts';

const web1 = wantedSlot('blog/web.1');
const newWeb1 = wantedSlot('blog/web.1', { generation: 'g2' });

test('three free slots go to three peers at once, one each', () => {
  const wanted = wantedSlots('blog', 'web', 3);
  const peers = ['a', 'b', 'c'].map((name) => peerAt(name));
  const started = ['a', 'b', 'c'].flatMap((me) => summary(planFor(me, wanted, peers)));
  expect([...started].sort()).toEqual(['start web.1', 'start web.2', 'start web.3']);
});

test('a slot that a live peer runs stays where it is', () => {
  const peers = [peerAt('a', { dynos: [dynoFact(web1)] }), peerAt('b')];
  expect(planFor('a', [web1], peers).actions).toEqual([]);
  expect(planFor('b', [web1], peers).actions).toEqual([]);
});

test('the second-ranked peer claims a slot that is still free after 250 ms', () => {
  const peers = [peerAt('a'), peerAt('b')];
  const first = planFor('a', [web1], peers).actions.length > 0 ? 'a' : 'b';
  const second = first === 'a' ? 'b' : 'a';
  const waiting = planFor(second, [web1], peers, { at: 1_000 });
  expect(waiting.actions).toEqual([]);
  expect(nextPlacementWake(waiting.state)).toBe(1_250);
  const claimed = planFor(second, [web1], peers, { at: 1_250, state: waiting.state });
  expect(summary(claimed)).toEqual(['start web.1']);
  const taken = peers.map((peer) =>
    peer.facts.peer === first ? peerAt(first, { dynos: [dynoFact(web1, { phase: 'fetching' })] }) : peer,
  );
  expect(planFor(second, [web1], taken, { at: 1_250, state: waiting.state }).actions).toEqual([]);
});

test('ranks peers by fewest dynos of the type, then by most free memory', () => {
  const web2 = wantedSlot('blog/web.2');
  const busy = peerAt('a', { dynos: [dynoFact(web1)], capacity: { memoryMiB: 64_000, cpus: 8 } });
  const small = peerAt('b', { capacity: { memoryMiB: 1_024, cpus: 1 } });
  const large = peerAt('c', { capacity: { memoryMiB: 4_096, cpus: 1 } });
  expect(summary(planFor('c', [web1, web2], [busy, small, large]))).toEqual(['start web.2']);
  expect(planFor('a', [web1, web2], [busy, small, large]).actions).toEqual([]);
});

test('explains why no peer can take a slot', () => {
  const big = wantedSlot('blog/web.1', { memoryMiB: 14_336, size: 'Performance-L' });
  const peers = [
    peerAt('pi', { capacity: { memoryMiB: 100, cpus: 1 } }),
    peerAt('nas', { draining: true }),
    peerAt('old', {}, 'down', -100_000),
  ];
  const plan = planFor('pi', [big], peers);
  expect(plan.actions).toEqual([]);
  expect(plan.unplaced).toEqual([
    {
      slot: big.slot,
      tag: 'no-host',
      peers: expect.arrayContaining(['pi']),
      reason:
        'No host can run it: 1 has less than 14336 MiB of free memory (at most 100 MiB is free, on "pi"), 1 is draining, 1 is not reachable',
    },
  ]);
  const arm = wantedSlot('blog/web.1', { arch: 'arm64' });
  expect(planFor('a', [arm], [peerAt('a')]).unplaced[0]?.reason).toBe(
    'No host can run it: 1 is x64 while the slug is arm64',
  );
});

test('stops dynos that are no longer wanted', () => {
  const extra = dynoFact(wantedSlot('blog/web.2'));
  const peers = [peerAt('a', { dynos: [dynoFact(web1), extra] })];
  expect(summary(planFor('a', [web1], peers))).toEqual([`stop ${extra.dyno} unwanted`]);
  const leaving = peerAt('a', { dynos: [{ ...extra, phase: 'stopping' }] });
  expect(planFor('a', [], [leaving]).actions).toEqual([]);
});

test('a new generation starts first; the old dyno stops once the new one is up', () => {
  const old = dynoFact(web1);
  const begin = planFor('a', [newWeb1], [peerAt('a', { dynos: [old] })]);
  expect(begin.actions).toEqual([{ tag: 'start', slot: newWeb1, replaces: old.dyno }]);
  const booting = dynoFact(newWeb1, { phase: 'starting' });
  expect(planFor('a', [newWeb1], [peerAt('a', { dynos: [old, booting] })]).actions).toEqual([]);
  const ready = { ...booting, phase: 'up' } as const;
  expect(summary(planFor('a', [newWeb1], [peerAt('a', { dynos: [old, ready] })]))).toEqual([
    `stop ${old.dyno} replaced`,
  ]);
});

test('stops a replacement that is superseded before it is up, and keeps the serving dyno', () => {
  const old = dynoFact(web1, { generation: 'g0' });
  const overtaken = dynoFact(web1, { phase: 'starting' });
  const plan = planFor('a', [newWeb1], [peerAt('a', { dynos: [old, overtaken] })]);
  expect(plan.actions[0]).toEqual({ tag: 'start', slot: newWeb1, replaces: old.dyno });
  expect(summary(plan)).toEqual(['start web.1', `stop ${overtaken.dyno} replaced`]);
});

test('replaces a crashed dyno at once only if its generation is outdated', () => {
  const crashed = dynoFact(web1, { phase: 'crashed' });
  const peers = [peerAt('a', { dynos: [crashed] }), peerAt('b')];
  expect(summary(planFor('a', [newWeb1], peers))).toEqual(['start web.1', `stop ${crashed.dyno} replaced`]);
  expect(planFor('a', [web1], peers).actions).toEqual([]);
  expect(planFor('b', [web1], peers).actions).toEqual([]);
});

test('keeps the old dynos and tries at most two slots when a release fails to start', () => {
  const wanted = wantedSlots('blog', 'web', 5, { generation: 'g2' });
  const olds = wantedSlots('blog', 'web', 5).map((slot) => dynoFact(slot));
  expect(summary(planFor('a', wanted, [peerAt('a', { dynos: olds })]))).toEqual([
    'start web.1',
    'start web.2',
  ]);
  const failing = wanted.slice(0, 2).map((slot) => dynoFact(slot, { phase: 'crashed' }));
  expect(planFor('a', wanted, [peerAt('a', { dynos: [...olds, ...failing] })]).actions).toEqual([]);
});

test('replaces a dyno when its size changes', () => {
  const larger = wantedSlot('blog/web.1', { size: 'Standard-2X', memoryMiB: 1_024 });
  expect(summary(planFor('a', [larger], [peerAt('a', { dynos: [dynoFact(web1)] })]))).toEqual([
    'start web.1',
  ]);
});

test('takes over from a down peer after 2 s (web) or 10 s (other types), and from a gone peer at once', () => {
  const worker = wantedSlot('blog/worker.1');
  const dead = (verdict: 'down' | 'gone' | 'unreachable' | 'restarting') => [
    peerAt('a'),
    peerAt('b', { dynos: [dynoFact(web1), dynoFact(worker)] }, verdict, 1_000),
  ];
  const down = planFor('a', [web1, worker], dead('down'), { at: 2_999 });
  expect(down.actions).toEqual([]);
  expect(down.unplaced).toHaveLength(2);
  expect(nextPlacementWake(down.state)).toBe(3_000);
  expect(summary(planFor('a', [web1, worker], dead('down'), { at: 3_000 }))).toEqual(['start web.1']);
  expect(summary(planFor('a', [web1, worker], dead('down'), { at: 11_000 }))).toHaveLength(2);
  expect(summary(planFor('a', [web1, worker], dead('gone'), { at: 1_000 }))).toHaveLength(2);
  expect(planFor('a', [web1, worker], dead('unreachable'), { at: 900_000 }).actions).toEqual([]);
  expect(planFor('a', [web1, worker], dead('restarting'), { at: 900_000 }).actions).toEqual([]);
});

test('triples the delay and takes over a quarter at a time when half of the members go down at once', () => {
  const wanted = wantedSlots('blog', 'web', 8);
  const facts = wanted.map((slot) => dynoFact(slot));
  const peers = (dynos: readonly DynoFact[]) => [
    peerAt('a', { dynos }),
    peerAt('b', { dynos: facts.slice(0, 4) }, 'down', 1_000),
    peerAt('c', { dynos: facts.slice(4) }, 'down', 1_000),
  ];
  const early = planFor('a', wanted, peers([]), { at: 1_000 });
  expect(early.actions).toEqual([]);
  const first = planFor('a', wanted, peers([]), { at: 7_000, state: early.state });
  expect(summary(first)).toEqual(['start web.1', 'start web.2']);
  expect(first.unplaced).toHaveLength(6);
  expect(nextPlacementWake(first.state)).toBe(31_000);
  const mine = wanted.slice(0, 2).map((slot) => dynoFact(slot));
  const between = planFor('a', wanted, peers(mine), { at: 20_000, state: first.state });
  expect(between.actions).toEqual([]);
  const later = planFor('a', wanted, peers(mine), { at: 31_000, state: between.state });
  expect(summary(later)).toEqual(['start web.3', 'start web.4']);
  const proof = peers([]).map((peer) =>
    peer.verdict === 'down' ? { ...peer, verdict: 'gone' as const } : peer,
  );
  expect(summary(planFor('a', wanted, proof, { at: 1_000 }))).toHaveLength(8);
});

test('keeps the older of two claims on a slot, and stops the newer once the older is up', () => {
  const older = dynoFact(web1, { claimedAt: { ms: 5, n: 0 } });
  const younger = dynoFact(web1, { claimedAt: { ms: 5, n: 1 } });
  const both = [peerAt('a', { dynos: [younger] }), peerAt('b', { dynos: [older] })];
  expect(summary(planFor('a', [web1], both))).toEqual([`stop ${younger.dyno} duplicate`]);
  expect(planFor('b', [web1], both).actions).toEqual([]);
  const booting = [
    peerAt('a', { dynos: [younger] }),
    peerAt('b', { dynos: [{ ...older, phase: 'starting' }] }),
  ];
  expect(planFor('a', [web1], booting).actions).toEqual([]);
  expect(summary(planFor('b', [web1], booting))).toEqual([`stop ${older.dyno} duplicate`]);
  const neither = both.map(({ facts }) => {
    return peerAt(facts.peer, {
      dynos: facts.dynos.map((fact) => ({ ...fact, phase: 'starting' as const })),
    });
  });
  expect(planFor('a', [web1], neither).actions).toEqual([]);
  expect(planFor('b', [web1], neither).actions).toEqual([]);
});

test('ignores a duplicate on an unreachable peer', () => {
  const older = dynoFact(web1, { claimedAt: { ms: 5, n: 0 } });
  const peers = [peerAt('a', { dynos: [dynoFact(web1)] }), peerAt('b', { dynos: [older] }, 'unreachable')];
  expect(planFor('a', [web1], peers).actions).toEqual([]);
});

test('a draining peer hands over start-first', () => {
  const mine = dynoFact(web1);
  const drainer = peerAt('a', { draining: true, dynos: [mine] });
  expect(planFor('a', [web1], [drainer, peerAt('b')]).actions).toEqual([]);
  expect(summary(planFor('b', [web1], [drainer, peerAt('b')]))).toEqual(['start web.1']);
  const taking = (phase: 'starting' | 'up') => [
    drainer,
    peerAt('b', { dynos: [dynoFact(web1, { phase, claimedAt: { ms: 9_000, n: 0 } })] }),
  ];
  expect(planFor('a', [web1], taking('starting')).actions).toEqual([]);
  expect(planFor('b', [web1], taking('starting')).actions).toEqual([]);
  expect(summary(planFor('a', [web1], taking('up')))).toEqual([`stop ${mine.dyno} moved`]);
  expect(planFor('b', [web1], taking('up')).actions).toEqual([]);
});

test('a draining peer keeps serving, even new releases, if no other peer can take over', () => {
  const drainer = peerAt('a', { draining: true, dynos: [dynoFact(web1)] });
  expect(summary(planFor('a', [newWeb1], [drainer]))).toEqual(['start web.1']);
  expect(planFor('a', [newWeb1], [drainer, peerAt('b')]).actions).toEqual([]);
});

test('a slot that keeps crashing on one peer is tried on another, and not passed back', () => {
  const crashed = dynoFact(web1, { phase: 'crashed', crashes: 3 });
  const shy = peerAt('a', { dynos: [crashed], shy: [web1.slot] });
  expect(summary(planFor('b', [web1], [shy, peerAt('b')]))).toEqual(['start web.1']);
  expect(planFor('a', [web1], [shy, peerAt('b')]).actions).toEqual([]);
  const taken = planFor('a', [web1], [shy, peerAt('b', { dynos: [dynoFact(web1, { phase: 'fetching' })] })]);
  expect(summary(taken)).toEqual([`stop ${crashed.dyno} moved`]);
  expect(handovers(taken.state)).toEqual([web1.slot]);
  const crashedThere = peerAt('b', {
    dynos: [{ ...crashed, claimedAt: { ms: 2_000, n: 0 } }],
    shy: [web1.slot],
  });
  const rested = planFor('a', [web1], [peerAt('a'), crashedThere], { at: 60_000, state: taken.state });
  expect(rested.actions).toEqual([]);
  expect(
    handovers(planFor('a', [newWeb1], [peerAt('a'), crashedThere], { state: rested.state }).state),
  ).toEqual([]);
});

test('only the two best-ranked peers prefetch the slug', () => {
  const slot = wantedSlot('blog/web.1', { slug: 'slug-2' as BlobId });
  const names = ['a', 'b', 'c', 'd', 'e'];
  const peers = names.map((name) => peerAt(name, name === 'a' ? { dynos: [dynoFact(slot)] } : {}));
  const warming = names.filter((me) => summary(planFor(me, [slot], peers)).includes('warm slug-2'));
  expect(warming).toHaveLength(2);
  expect(warming).not.toContain('a');
  const me = warming[0] ?? '';
  const first = planFor(me, [slot], peers);
  expect(planFor(me, [slot], peers, { at: 5_000, state: first.state }).actions).toEqual([]);
  expect(summary(planFor(me, [slot], peers, { at: 30_000, state: first.state }))).toEqual(['warm slug-2']);
});

test('a standby with Docker makes the image of a slug that it already holds, once', () => {
  const slot = wantedSlot('blog/web.1', { slug: 'slug-2' as BlobId });
  const standby = (runtime: string) => [
    peerAt('a', { dynos: [dynoFact(slot)] }),
    peerAt('b', { runtime, blobs: [slot.slug, ...slot.layers] }),
  ];
  expect(planFor('b', [slot], standby('process')).actions).toEqual([]);
  const first = planFor('b', [slot], standby('docker'));
  expect(summary(first)).toEqual(['warm slug-2']);
  expect(planFor('b', [slot], standby('docker'), { at: 60_000, state: first.state }).actions).toEqual([]);
});

test('an overloaded peer offers one slot after a minute, and the next 30 s later', () => {
  const wanted = wantedSlots('blog', 'web', 6);
  const peers = [peerAt('a', { dynos: wanted.map((slot) => dynoFact(slot)) }), peerAt('b')];
  const start = planFor('a', wanted, peers);
  expect(handovers(start.state)).toEqual([]);
  expect(nextPlacementWake(start.state)).toBe(60_000);
  const offering = planFor('a', wanted, peers, { at: 60_000, state: start.state });
  const [offered] = handovers(offering.state);
  expect(handovers(offering.state)).toHaveLength(1);
  const shown = [peerAt('a', { ...peers[0]?.facts, shy: handovers(offering.state) }), peerAt('b')];
  expect(summary(planFor('b', wanted, shown))).toEqual([`start ${short(offered ?? web1.slot)}`]);
  const full = peerAt('b', { dynos: wantedSlots('shop', 'web', 5).map((slot) => dynoFact(slot)) });
  expect(
    planFor('b', [...wanted, ...wantedSlots('shop', 'web', 5)], [shown[0] as PlacementPeer, full]).actions,
  ).toEqual([]);
  const moved = [peerAt('a', { dynos: wanted.slice(1).map((slot) => dynoFact(slot)) }), peerAt('b')];
  const after = planFor('a', wanted.slice(1), moved, { at: 62_000, state: offering.state });
  expect(handovers(after.state)).toEqual([]);
  expect(
    handovers(planFor('a', wanted.slice(1), moved, { at: 90_000, state: after.state }).state),
  ).toHaveLength(1);
});

test('a small imbalance moves nothing', () => {
  const wanted = wantedSlots('blog', 'web', 3);
  const peers = [
    peerAt('a', { dynos: wanted.slice(0, 2).map((slot) => dynoFact(slot)) }),
    peerAt('b', { dynos: wanted.slice(2).map((slot) => dynoFact(slot)) }),
  ];
  const start = planFor('a', wanted, peers);
  expect(handovers(planFor('a', wanted, peers, { at: 600_000, state: start.state }).state)).toEqual([]);
});

const cluster = fc
  .record({
    slots: fc.integer({ min: 0, max: 12 }),
    memories: fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1, maxLength: 6 }),
    holders: fc.array(fc.nat(9), { minLength: 12, maxLength: 12 }),
  })
  .map(({ slots, memories, holders }) => {
    const wanted = wantedSlots('blog', 'web', slots);
    const peers = memories.map((units, at) =>
      peerAt(`p${at}`, {
        capacity: { memoryMiB: units * 512, cpus: 1 },
        dynos: wanted.filter((_, index) => holders[index] === at).map((slot) => dynoFact(slot)),
      }),
    );
    return { wanted, peers };
  });

function assignment(
  wanted: Parameters<typeof planFor>[1],
  peers: readonly PlacementPeer[],
): readonly string[] {
  return peers
    .flatMap(({ facts }) =>
      summary(planFor(facts.peer, wanted, peers)).map((line) => `${facts.peer} ${line}`),
    )
    .sort();
}

test('the same facts in any order give the same assignments, with no slot assigned twice', () => {
  fc.assert(
    fc.property(cluster, fc.nat(), ({ wanted, peers }, turn) => {
      const straight = assignment(wanted, peers);
      const rotate = <T>(items: readonly T[]) => {
        const at = items.length === 0 ? 0 : turn % items.length;
        return [...items.slice(at), ...items.slice(0, at)].reverse();
      };
      expect(assignment(rotate(wanted), rotate(peers))).toEqual(straight);
      const started = straight.map((line) => line.slice(line.indexOf(' ') + 1));
      expect(new Set(started).size).toBe(started.length);
    }),
    { seed: 1 },
  );
});

test('starts every free slot that fits, without overcommitting any peer’s memory', () => {
  fc.assert(
    fc.property(cluster, ({ wanted, peers }) => {
      const held = peers.reduce((sum, { facts }) => sum + facts.dynos.length, 0);
      const room = peers.map(({ facts }) => Math.max(0, facts.capacity.memoryMiB / 512 - facts.dynos.length));
      const started = peers.map(({ facts }) => planFor(facts.peer, wanted, peers).actions.length);
      const free = wanted.length - held;
      const total = room.reduce((a, b) => a + b, 0);
      expect(started.reduce((a, b) => a + b, 0)).toBe(Math.min(free, total));
      for (const [at, count] of started.entries()) expect(count).toBeLessThanOrEqual(room[at] ?? 0);
    }),
    { seed: 1 },
  );
});

test('a peer that joins moves nothing, and one that leaves moves only its own dynos', () => {
  fc.assert(
    fc.property(cluster, ({ wanted, peers }) => {
      const placed = wanted.filter(({ slot }) =>
        peers.some(({ facts }) => facts.dynos.some((d) => d.slot === slot)),
      );
      expect(assignment(placed, [...peers, peerAt('joiner')])).toEqual([]);
      const [leaver, ...rest] = peers;
      if (leaver === undefined || rest.length === 0) return;
      const after = [{ ...leaver, verdict: 'gone' as const }, ...rest];
      const lost = new Set(leaver.facts.dynos.map(({ slot }) => short(slot)));
      for (const { facts } of rest) {
        for (const line of summary(planFor(facts.peer, placed, after))) {
          expect(line.startsWith('start ')).toBe(true);
          expect(lost).toContain(line.slice('start '.length));
        }
      }
    }),
    { seed: 1 },
  );
});

test('never schedules a wake-up in the past', () => {
  fc.assert(
    fc.property(cluster, fc.nat(200_000), ({ wanted, peers }, at) => {
      for (const { facts } of peers) {
        let state = createPlacement();
        for (const moment of [0, at, at + 70_000])
          state = planFor(facts.peer, wanted, peers, { at: moment, state }).state;
        expect(nextPlacementWake(state)).toBeGreaterThan(at + 70_000);
      }
    }),
    { seed: 1 },
  );
});

test('a peer whose runtime is down claims no slots, and hands over its own after the grace period', () => {
  const slot = wantedSlot('blog/web.1');
  const own = dynoFact(slot);
  const away = { runtimeDown: 'the Engine does not answer' };
  const kept = [peerAt('a', { ...away, dynos: [own] }), peerAt('b')];
  expect(summary(planFor('b', [slot], kept))).toEqual([]);
  const free = [peerAt('a', away), peerAt('b', { draining: true })];
  const { unplaced } = planFor('b', [slot], free);
  expect(unplaced[0]?.reason).toBe(
    'No host can run it: "a" cannot start dynos: the Engine does not answer, 1 is draining',
  );
  const lost = [peerAt('a', { ...away, dynosLost: true, dynos: [own] }), peerAt('b')];
  expect(summary(planFor('b', [slot], lost))).toEqual(['start web.1']);
  // The old dyno serves until its replacement is up.
  expect(summary(planFor('a', [slot], lost))).toEqual([]);
  const taken = [
    peerAt('a', { ...away, dynosLost: true, dynos: [own] }),
    peerAt('b', { dynos: [dynoFact(slot, { claimedAt: { ms: 2_000, n: 0 } })] }),
  ];
  expect(summary(planFor('a', [slot], taken))).toEqual([`stop ${own.dyno} moved`]);
});

test('a peer whose runtime is down does not start a new generation', () => {
  const slot = wantedSlot('blog/web.1', { generation: 'g2' });
  const old = dynoFact(wantedSlot('blog/web.1'));
  expect(summary(planFor('a', [slot], [peerAt('a', { runtimeDown: 'away', dynos: [old] })]))).toEqual([]);
  expect(summary(planFor('a', [slot], [peerAt('a', { dynos: [old] })]))).toEqual(['start web.1']);
});

test('replaces a cycling dyno start-first with one of the same generation', () => {
  const slot = wantedSlot('blog/web.1');
  const old = dynoFact(slot, { cycling: true });
  expect(summary(planFor('a', [slot], [peerAt('a', { dynos: [old] })]))).toEqual(['start web.1']);
  const next = dynoFact(slot, { phase: 'starting' });
  expect(summary(planFor('a', [slot], [peerAt('a', { dynos: [old, next] })]))).toEqual([]);
  const both = [old, { ...next, phase: 'up' as const }];
  expect(summary(planFor('a', [slot], [peerAt('a', { dynos: both })]))).toEqual([
    `stop ${old.dyno} replaced`,
  ]);
});

test('moves a container image release start-first to a peer with Docker, or reports that there is none', () => {
  const slot = wantedSlot('blog/web.1', { generation: 'g2', format: 'image' });
  const old = dynoFact(wantedSlot('blog/web.1'));
  const peers = [peerAt('a', { dynos: [old] }), peerAt('b'), peerAt('c', { runtime: 'docker' })];
  expect(['a', 'b', 'c'].map((me) => summary(planFor(me, [slot], peers)))).toEqual([[], [], ['start web.1']]);
  const taken = [peers[0], peerAt('c', { runtime: 'docker', dynos: [dynoFact(slot)] })].flatMap(
    (p) => p ?? [],
  );
  expect(summary(planFor('a', [slot], taken))).toEqual([`stop ${old.dyno} moved`]);
  const { unplaced } = planFor('b', [slot], [peerAt('b')]);
  expect(unplaced[0]?.reason).toBe('No host can run it: 1 cannot run a container image without Docker');
});

test('places a release only on peers that support its stack', () => {
  const slot = wantedSlot('blog/web.1', { stack: 'debian-13' });
  const peers = [
    peerAt('a', { runtime: 'docker' }),
    peerAt('b', { stacks: [] }),
    peerAt('c', { stacks: ['debian-13'] }),
  ];
  expect(['a', 'b', 'c'].map((me) => summary(planFor(me, [slot], peers)))).toEqual([[], [], ['start web.1']]);
  const { unplaced } = planFor('b', [slot], peers.slice(0, 2));
  expect(unplaced[0]?.reason).toBe('No host can run it: 2 cannot run the stack debian-13');
});

test('gives a host without a stack only images', () => {
  const early = peerAt('a', { runtime: 'docker', docker: { state: 'usable', detail: '', lacksStack: true } });
  const { unplaced } = planFor('a', [wantedSlot('blog/web.1')], [early]);
  expect(unplaced[0]?.reason).toBe('No host can run it: 1 cannot run the stack heroku-24');
  expect(summary(planFor('a', [wantedSlot('blog/web.1', { format: 'image' })], [early]))).toEqual([
    'start web.1',
  ]);
});

test('skips a peer without disk space for the slug, unless it already has the slug', () => {
  const slot = wantedSlot('blog/web.1', { diskMiB: 700 });
  const small = peerAt('a', { disk: { freeMiB: 600, totalMiB: 8_000 }, blobs: [] });
  const alone = planFor('a', [slot], [small]);
  expect(alone.actions).toEqual([]);
  expect(alone.unplaced[0]?.reason).toBe(
    'No host can run it: the disk of "a" has 600 MiB free, and 700 MiB are needed',
  );
  const holder = peerAt('a', { disk: { freeMiB: 600, totalMiB: 8_000 }, blobs: [slot.slug] });
  expect(planFor('a', [slot], [holder]).actions).toHaveLength(1);
});

test('moves dynos off a peer with an unwritable disk only if another peer can run them', () => {
  const slot = wantedSlot('blog/web.1');
  const broken = peerAt('a', {
    dynos: [dynoFact(slot)],
    disk: { freeMiB: 9_000, totalMiB: 9_000, trouble: 'read-only' },
  });
  expect(planFor('a', [slot], [broken]).actions).toEqual([]);
  const taken = planFor('b', [slot], [broken, peerAt('b')]);
  expect(taken.actions).toMatchObject([{ tag: 'start', slot: { slot: slot.slot } }]);
});

test('a dyno that gains a need which no host meets keeps running, and the plan says why', () => {
  const privileges = [{ kind: 'gpus', which: 'all' }] as const;
  const slot = wantedSlot('tv/web.1', { container: { isPulled: true, mayBeRoot: false, privileges } });
  const dynos = [dynoFact(slot, { generation: 'g0' })];
  const plan = planFor('a', [slot], [peerAt('a', { runtime: 'docker', dynos })]);
  expect(summary(plan)).toEqual([]);
  expect(plan.unplaced[0]?.reason).toMatch(/^The old dyno keeps running.*no NVIDIA GPU/);
});

describe("the host of an app's database", () => {
  const slot = wantedSlot('blog/web.1');
  const capacity = (memoryMiB: number) => ({ memoryMiB, cpus: 4 });
  const winner = (database: Partial<PeerFacts>, other: Partial<PeerFacts> = {}, wanted = slot) => {
    const peers = [peerAt('database', { capacity: capacity(4_096), ...database }), peerAt('roomy', other)];
    const databaseHosts = () => ['database' as PeerId];
    return peers.flatMap(({ facts: { peer: me } }) => {
      const input = { me, wanted: [wanted], peers, members: 2, databaseHosts };
      const plan = planPlacement(createPlacement(), input, { mono: 0, wall: 0 });
      return summary(plan).includes('start web.1') ? me : [];
    });
  };

  test('ranks before a roomier one', () => {
    expect(winner({})).toEqual(['database']);
  });

  test('yields to a pin, a failed start, a drain and the memory that the server needs', () => {
    const pin = { peer: 'roomy' as PeerId, devices: [], name: 'roomy', isRemoved: false };
    expect(winner({}, {}, { ...slot, pin })).toEqual(['roomy']);
    expect(winner({ shy: [slot.slot] })).toEqual(['roomy']);
    expect(winner({ draining: true })).toEqual(['roomy']);
    expect(winner({ capacity: capacity(600) })).toEqual(['roomy']);
  });
});

test('gives a busy peer two more seconds before it doubles up, except in a takeover', () => {
  const [one, two] = [wantedSlot('blog/web.1'), wantedSlot('blog/web.2')];
  const peers = [peerAt('a', { dynos: [dynoFact(one)] }), peerAt('b')];
  const { state } = planFor('a', [one, two], peers);
  expect(nextPlacementWake(state)).toBe(2_250);
  expect(summary(planFor('a', [one, two], peers, { at: 2_250, state }))).toContain('start web.2');
  const lost = peerAt('c', { dynos: [dynoFact(two)] }, 'gone');
  expect(nextPlacementWake(planFor('a', [one, two], [...peers, lost]).state)).toBe(250);
});

test('gives a peer that has missed a probe those two seconds too, but not one that is down', () => {
  const [one, two] = [wantedSlot('blog/web.1'), wantedSlot('blog/web.2')];
  const planBeside = (verdict: 'unreachable' | 'down') =>
    planFor('a', [one, two], [peerAt('a', { dynos: [dynoFact(one)] }), peerAt('b', {}, verdict)]);
  expect(nextPlacementWake(planBeside('unreachable').state)).toBe(2_000);
  expect(summary(planBeside('down'))).toContain('start web.2');
});
