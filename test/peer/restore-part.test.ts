import { expect, test } from 'vitest';
import { Bench, foundingOps, meet, wholeFacts } from './builders.ts';

const ops = foundingOps(2);

/** Starts the founder from `stored`, and connects it to the other member. */
function restart(incarnation: number, stored = ops): readonly [Bench, Bench] {
  const pair = [new Bench(1, { ops: stored }, incarnation, 'this run'), new Bench(2, { ops })] as const;
  // The network may come up long after the agent.
  pair[0].run(60_000);
  meet(...pair);
  return pair;
}

function factsOfAnotherRun(incarnation: number) {
  return wholeFacts(new Bench(1, { ops }, incarnation, 'another run').state.own);
}

test('detects a restore from facts of a start that the disk does not know', () => {
  const [self, other] = restart(3);
  self.hear(other, factsOfAnotherRun(3));
  expect(self.state.restoredAt).toBe(self.now().wall);
});

test('detects a restore from own ops that the disk lacks', () => {
  const later = foundingOps(3);
  const [self, other] = restart(2, later.slice(0, ops.length));
  self.hear(other, { t: 'ops', ops: later.map(({ bytes }) => bytes) });
  expect(self.state.restoredAt).toBe(self.now().wall);
});

test('an ordinary restart is not a restore', () => {
  const [self, other] = restart(3);
  self.hear(other, factsOfAnotherRun(2));
  self.hear(other, wholeFacts(self.state.own));
  self.hear(other, { t: 'ops', ops: ops.map(({ bytes }) => bytes) });
  expect(self.state.restoredAt).toBeNull();
});

test('joining again is not a restore', () => {
  const [self, other] = restart(1);
  self.hear(other, factsOfAnotherRun(7));
  expect(self.state.restoredAt).toBeNull();
});

test('a copy that starts later does not make the original look restored', () => {
  const [self, other] = restart(3);
  self.run(15_000);
  self.hear(other, factsOfAnotherRun(4));
  expect(self.state.restoredAt).toBeNull();
});
