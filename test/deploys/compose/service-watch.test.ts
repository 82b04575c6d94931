import { expect, test } from 'vitest';
import { isRepeating, type ServiceWatch } from '../../../cli/lib/deploys/compose/apply/service-watch.ts';
import { dynoOf, releaseOf } from '../../cli/resources.ts';

const SUCCESS = 'exited with status 0';

const watchOf = (type: string, end: string, hasBeenUp: boolean): ServiceWatch => ({
  app: 'sync',
  mayEnd: false,
  hasBeenUp,
  dynos: [
    dynoOf({
      type,
      name: `${type}.1`,
      state: 'crashed',
      last_end: end,
      ...(type !== 'web' && end === SUCCESS && { ended: true }),
    }),
  ],
  wanted: 1,
  state: 'starting',
  release: releaseOf(7),
  look: () => Promise.reject(new Error('No further look is needed')),
});

test.each([
  ['worker', SUCCESS, true, true],
  ['worker', SUCCESS, false, false],
  ['worker', 'exited with status 1', true, false],
  ['web', SUCCESS, true, false],
])('a %s dyno that %s (seen up: %s) repeats a job: %s', (type, end, hasBeenUp, expected) => {
  expect(isRepeating(watchOf(type, end, hasBeenUp))).toBe(expected);
});

test('a worker that ends does not end the wait while its release may go back', () => {
  const release = {
    ...releaseOf(7),
    outcome: { state: 'pending', cause: null, reason: null },
    fallback: { id: 'r6', version: 6, label: 'v6', state: 'ready' },
  } as const;
  expect(isRepeating({ ...watchOf('worker', SUCCESS, true), release })).toBe(false);
});
