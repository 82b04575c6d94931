import { expect, test } from 'vitest';
import { hasHeardOf } from '../../../agent/dynos/one-offs/has-heard-of.ts';
import type { OneOff, PeerStatus } from '../../../src/interfaces/local-peer.ts';

const started = { dyno: 'd', peer: 'ash', factsVersion: { incarnation: 2, counter: 7 } } as OneOff;
const status = (peer: string, counter: number, ...dynos: string[]) =>
  ({
    peer,
    facts: { incarnation: 2, counter, oneOffs: dynos.map((dyno) => ({ dyno })) },
  }) as unknown as PeerStatus;

test("waits for facts that list a one-off dyno, or that are newer than the dyno's start", () => {
  expect(hasHeardOf([status('birch', 9), status('ash', 7, 'other')], started)).toBe(false);
  expect(hasHeardOf([status('ash', 7, 'd')], started)).toBe(true);
  expect(hasHeardOf([status('ash', 8)], started)).toBe(true);
});

test("ignores a higher counter from before the peer's restart", () => {
  expect(hasHeardOf([status('ash', 900)], { ...started, factsVersion: { incarnation: 3, counter: 1 } })).toBe(
    false,
  );
});

test('waits for an older peer to list the dyno', () => {
  const { factsVersion: _, ...fromOlder } = started;
  expect(hasHeardOf([status('ash', 8)], fromOlder)).toBe(false);
  expect(hasHeardOf([status('ash', 8, 'd')], fromOlder)).toBe(true);
});
