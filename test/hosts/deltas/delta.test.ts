import { encode } from '@ipld/dag-cbor';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { applyDelta, deltaBetween, sharingWith } from '../../../src/hosts/deltas/delta.ts';
import { joinPieces, PAGE_BYTES, pagesOf, wireBytes } from '../../../src/hosts/deltas/pages.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import { FACTS_READERS } from '../../../src/peer/parsing/parse-deltas.ts';
import { Bench } from '../../peer/builders.ts';
import { blobIds } from '../../peer/wires.ts';
import { contentsOf } from '../../sim/fact-copies.ts';
import { dynoFact } from './builders.ts';

const { own } = new Bench(1).state;
const anyFacts = fc
  .record(
    {
      dynos: fc
        .uniqueArray(fc.tuple(fc.nat(5), fc.nat(1)), { selector: ([n]) => n })
        .map((all) => all.map(([n, crashes]) => dynoFact(n, { crashes }))),
      blobs: fc.shuffledSubarray(blobIds(6)),
      ends: fc.dictionary(fc.constantFrom('a', 'b', 'dyno'), fc.string({ unit: 'grapheme' })),
      runtimeDown: fc.string(),
      fromTheFuture: fc.array(fc.nat()),
    },
    { requiredKeys: [] },
  )
  .map((some): PeerFacts => ({ ...own, ...some }));

function sorted(facts: PeerFacts): PeerFacts {
  return { ...contentsOf(facts), dynos: facts.dynos.toSorted((a, b) => a.index - b.index) };
}

test('a delta turns any facts into any others, and is no larger than estimated', () => {
  fc.assert(
    fc.property(fc.option(anyFacts), anyFacts, (before, after) => {
      const { delta } = FACTS_READERS['facts-delta']({ delta: deltaBetween(before, after) });
      expect(sorted(applyDelta(before, delta))).toEqual(sorted(after));
      expect(encode(delta).length).toBeLessThanOrEqual(wireBytes(delta));
    }),
    { seed: 1 },
  );
});

test('unchanged dynos and lists keep their identity', () => {
  const before = { ...own, dynos: [dynoFact(0), dynoFact(1)], blobs: blobIds(3) };
  const after = sharingWith(before, {
    ...structuredClone(before),
    dynos: [dynoFact(0, { port: 1 }), dynoFact(1)],
  });
  expect(after.dynos[0]?.port).toBe(1);
  expect(after.dynos[1]).toBe(before.dynos[1]);
  expect(after.blobs).toBe(before.blobs);
  expect(sharingWith(before, { ...structuredClone(before), load: 9 }).dynos).toBe(before.dynos);
});

test('thousands of dynos and blobs travel in bounded pages, and take effect with the last', () => {
  const facts = {
    ...own,
    dynos: Array.from({ length: 5_000 }, (_, n) => dynoFact(n)),
    blobs: blobIds(20_000),
  };
  const pages = pagesOf([deltaBetween(null, facts)]);
  for (const page of pages) expect(encode(page).length).toBeLessThanOrEqual(PAGE_BYTES);
  expect(joinPieces(pages.slice(0, -1).flat()).deltas).toEqual([]);
  expect(joinPieces(pages.flat()).deltas.map((delta) => applyDelta(null, delta))).toEqual([facts]);
});
