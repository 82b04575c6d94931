import { expect, test } from 'vitest';
import { outcomeOf } from '../../../src/ledger/outcomes/outcome-of.ts';
import { slugOf } from '../../api/resources/builders.ts';
import { clusterWithApp } from '../../ledger/builders.ts';

test.each([
  ['worker', 'idle'],
  ['web', 'superseded'],
])('a replaced release with only a %s process is %s', (type, state) => {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  for (const description of ['first', 'second'])
    peer.run({
      type: 'release.deploy',
      app: peer.app().id,
      slug: slugOf({ [type]: description }),
      description,
    });
  const first = peer
    .app()
    .releases.values()
    .find(({ description }) => description === 'first');
  expect(first && outcomeOf(peer.app(), first)?.state).toBe(state);
});
