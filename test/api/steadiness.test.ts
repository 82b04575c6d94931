import { expect, test } from 'vitest';
import type { DynoResource } from '../../src/api/dynos/dyno.ts';
import { stepSteadiness, UNSEEN } from '../../src/outcomes/judge/steadiness.ts';

const GOAL = { release: 'new', formation: [{ type: 'db', quantity: 1 }], steadyMs: 10, isPatient: true };
const UP = { id: 'a', name: 'db.1', type: 'db', state: 'up', release: { id: 'new' }, created_at: '1' };

/** The verdicts of looks that are `steadyMs` apart. */
function verdicts(...looks: Partial<DynoResource>[][]): string {
  let before = UNSEEN;
  const tags = looks.map((look, at) => {
    const next = stepSteadiness(
      before,
      look.map((each) => ({ ...UP, ...each }) as DynoResource),
      GOAL,
      at * GOAL.steadyMs,
    );
    before = next;
    return next.tag;
  });
  return tags.join(' ');
}

test('a dyno is steady once it has stayed up, which takes longer after a crash', () => {
  expect(verdicts([], [{ state: 'starting' }], [{}], [{}])).toBe('starting starting up steady');
  const again = [{ crashes: 9 }];
  expect(verdicts(again, again, again, again)).toBe('up up up steady');
});

test('a crash loop fails even if most looks find a dyno up', () => {
  expect(verdicts([{}], [{ id: 'b' }], [{ id: 'c' }], [{ state: 'crashed', crashes: 8 }])).toBe(
    'up up up failed',
  );
});

test('ignores one-off dynos, other releases, and a dyno that is being replaced', () => {
  expect(
    verdicts(
      [{ type: 'run' }],
      [{ release: { id: 'old', version: 1 } }],
      [{}, { id: 'b', state: 'crashed', created_at: '2' }],
    ),
  ).toBe('starting starting starting');
  expect(verdicts([{}, { id: 'b', state: 'stopping', created_at: '2' }])).toBe('up');
});

test('does not wait for a sleeping app', () => {
  expect(verdicts([{ state: 'idle' }])).toBe('steady');
});

test('does not count the time in which a host is unreachable', () => {
  expect(verdicts([{}], [{ unreachable: true }], [{}], [{}])).toBe('up starting up steady');
});
