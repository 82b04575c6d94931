import { expect, test } from 'vitest';
import { AckDelays } from '../../../src/network/routing/ack-delays.ts';

function after(...gapsMs: number[]): AckDelays {
  const delays = new AckDelays();
  for (const ms of gapsMs) delays.note(0, ms);
  return delays;
}

test('pauses reuse after three bodies in a row waited for an acknowledgement', () => {
  expect(after(41, 44, 40).allowsReuse(1_000)).toBe(false);
  expect(after(41, 44, 40).allowsReuse(31_000)).toBe(true);
});

test('ignores occasional delays and long downloads', () => {
  expect(after(41, 44, 0, 40, 900, 900, 900).allowsReuse(1_000)).toBe(true);
});
