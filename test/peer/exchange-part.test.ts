import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { deltaBetween } from '../../src/hosts/deltas/delta.ts';
import { contentsOf } from '../sim/fact-copies.ts';
import { Bench, foundingOps, only } from './builders.ts';
import { blobIds, Wires } from './wires.ts';

const ops = foundingOps(3);

/** `a` and `c` have a link only to `b`. */
function chain(blobs = 0): { a: Bench; b: Bench; c: Bench; wires: Wires } {
  const [a, b, c] = [
    new Bench(1, { ops, blobs: blobIds(blobs) }),
    new Bench(2, { ops }),
    new Bench(3, { ops }),
  ];
  const wires = new Wires([a, b, c]);
  wires.link(a, b);
  wires.link(b, c);
  wires.run(2_000);
  return { a, b, c, wires };
}

test('copies equal the whole under loss, repeats, reordering, restarts and restored disks', () => {
  const act = fc.constantFrom(
    'change',
    'change',
    'deliver',
    'deliver',
    'deliver',
    'lose',
    'repeat',
    'restart',
  );
  const play = (acts: readonly (readonly [string, number])[]): void => {
    const { a, b, c, wires } = chain();
    let owner = a;
    const published = [owner.state.own];
    for (const [i, [what, n]] of acts.entries()) {
      const at = n % wires.flying.length;
      if (what === 'change') {
        owner.step({ tag: 'blobs', held: blobIds(n === 0 ? 2_500 : n, i) });
        owner.run(100);
        wires.collect(owner);
      } else if (what === 'restart') {
        wires.link(owner, b, 'disconnected');
        owner = new Bench(
          1,
          { ops, seed: 1_000 * (i + 1), blobs: blobIds(n) },
          owner.state.own.incarnation + (n % 2),
          `run ${i}`,
        );
        wires.peers.set(owner.id, owner);
        wires.link(owner, b);
      } else {
        const [frame] = what === 'repeat' ? wires.flying.slice(at) : wires.flying.splice(at, 1);
        if (frame !== undefined && what !== 'lose') wires.deliver(frame);
      }
      published.push(owner.state.own);
      const copy = b.state.facts.get(a.id)!;
      const original = published.find(
        ({ series, counter }) => series === copy.series && counter === copy.counter,
      );
      expect(contentsOf(copy)).toEqual(contentsOf(original!));
    }
    // A version that a restored disk reuses exactly is noticed only on a new link or at the next change.
    if (acts.some(([what, n]) => what === 'restart' && n % 2 === 0)) wires.link(owner, b);
    wires.run(60_000);
    for (const { state } of [b, c])
      expect(contentsOf(state.facts.get(a.id)!)).toEqual(contentsOf(owner.state.own));
  };
  fc.assert(fc.property(fc.array(fc.tuple(act, fc.nat(9)), { maxLength: 60, size: 'max' }), play), {
    seed: 1,
    numRuns: 20,
  });
});

test('a lost delta and a new link do not cost the list of blobs', () => {
  const { a, b, wires } = chain(5_000);
  let bytes = 0;
  wires.onFrame = (frame) => {
    if (frame.from === a.id && frame.kind.startsWith('facts')) bytes += frame.bytes.length;
  };
  a.step({ tag: 'blobs', held: blobIds(5_001) });
  a.run(100);
  a.effects = [];
  a.step({ tag: 'blobs', held: blobIds(5_002) });
  wires.run(100);
  expect(b.state.facts.get(a.id)?.blobs).toHaveLength(5_002);
  wires.link(a, b, 'disconnected');
  wires.link(a, b);
  wires.run(100);
  expect(bytes).toBeLessThan(3_000);
});

test('refuses a delta that would leave invalid facts', () => {
  const { a, b } = chain();
  const held = b.state.facts.get(a.id);
  const sound = deltaBetween(a.state.own, { ...a.state.own, counter: 99 });
  const flaws = [
    { unset: ['dynos'] },
    { set: { addrs: 7 } },
    { edits: [{ field: 'dynos', put: ['x'], drop: [] }] },
  ] as const;
  for (const flaw of flaws)
    expect(only(b.hear(a, { t: 'facts-delta', delta: { ...sound, ...flaw } }), 'alarm')).toHaveLength(1);
  expect(b.state.facts.get(a.id)).toBe(held);
});
