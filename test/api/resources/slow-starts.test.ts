import { expect, test } from 'vitest';
import { emptyFold } from '../../../src/ledger/fold.ts';
import { dynoFact, peerAt, wantedSlot } from '../../dynos/placement/builders.ts';
import { slowStarts } from '../../../src/monitoring/problems/checks/apps.ts';

test('doctor reports only dynos that have not come up for over a minute', () => {
  const dynos = [
    dynoFact(wantedSlot('blog/web.1'), { phase: 'fetching', since: 0 }),
    dynoFact(wantedSlot('blog/web.2'), { phase: 'starting', since: 60_000 }),
    dynoFact(wantedSlot('blog/web.3'), { phase: 'up', since: 0 }),
  ];
  const { facts } = peerAt('attic', { name: 'attic', dynos });
  expect(slowStarts(emptyFold().view, facts, 90_000)).toMatchObject([
    { id: 'dyno_slow_start', message: 'web.1 of "blog" has been waiting to start on "attic" for 90 seconds' },
  ]);
});
