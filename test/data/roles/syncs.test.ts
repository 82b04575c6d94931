import { pino } from 'pino';
import { expect, test } from 'vitest';
import { VotesKeeper } from '../../../agent/data/lib/roles/votes-keeper.ts';
import { openStore } from '../../../agent/hosts/store/store.ts';
import { beginBallot } from '../../../src/data/roles/ballot.ts';
import type { VoterState, VoterWorld } from '../../../src/data/roles/voting.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const log = pino({ level: 'silent' });

/** Runs a voter that begins a ballot at its first step, if it may. The disk recovers after that step. */
async function vote(disk: WatchedDisk, stepsMax: number) {
  await using store = await openStore(disk.dir, log);
  const world = { self: 'a', now: 0, published: {} } as VoterWorld;
  let count = 0;
  const keeper: VotesKeeper<VoterState, { tag: 'tick' }, VoterWorld, string> = new VotesKeeper({
    key: 'votes/data',
    log,
    store: {
      getRecord: (key) => store.getRecord(key),
      putRecord: (key, votes) =>
        store
          .putRecord(key, votes)
          .then(() => disk.note(`visible: ${keeper.state?.votes.promised?.round ?? 'no vote'}`)),
    },
    world: () => (count < stepsMax ? world : null),
    restore: (votes): VoterState => ({ votes, spans: new Map(), steppedAt: 0 }),
    step: (state, _, { canPersist, self }) =>
      canPersist
        ? { state: { ...state, votes: beginBallot(state.votes, self) }, effects: ['send the vote'] }
        : { state, effects: ['abstain'] },
    perform: (effect: string) => disk.note(effect),
    follow() {
      count += 1;
      disk.failing = null;
      keeper.dispatch({ tag: 'tick' });
      return 0;
    },
  });
  return { steps: await disk.steps(() => keeper.run()), stored: await store.getRecord('votes/data') };
}

test('a vote is synced before it is visible or sent', async () => {
  const disk = new WatchedDisk();
  const { steps, stored } = await vote(disk, 2);
  expect(steps).toEqual([
    'sync store: votes/data',
    'visible: no vote',
    'send the vote',
    'sync store: votes/data',
    'visible: 1',
    'send the vote',
  ]);
  expect(stored).toMatchObject({ promised: { round: 2, peer: 'a' } });
});

test('a vote whose sync fails is not sent, and is overwritten', async () => {
  const disk = new WatchedDisk();
  disk.failing = 'store';
  const { steps, stored } = await vote(disk, 2);
  expect(steps).toEqual(['abstain', 'sync store: votes/data', 'visible: no vote', 'abstain']);
  expect(stored).toMatchObject({ promised: null });
});
