import { expect, test } from 'vitest';
import { UNSEEN } from '../../../src/outcomes/judge/steadiness.ts';
import { isRepeating, SUCCESS } from '../../../cli/lib/deploys/compose/apply/service-watch.ts';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';

test.each([
  ['worker', SUCCESS, true, true],
  ['worker', SUCCESS, false, false],
  ['worker', 'exited with status 1', true, false],
  ['web', SUCCESS, true, false],
])('a %s dyno that %s (seen up: %s) repeats a job: %s', (type, end, hasBeenUp, expected) => {
  const dynos = [{ type, name: `${type}.1`, state: 'crashed', last_end: end } as DynoResource];
  const goal = { release: '', formation: [{ type, quantity: 1 }], steadyMs: 10_000, isPatient: true };
  const steadiness = UNSEEN;
  expect(isRepeating({ app: 'sync', mayEnd: false, hasBeenUp, dynos, goal, steadiness })).toBe(expected);
});
