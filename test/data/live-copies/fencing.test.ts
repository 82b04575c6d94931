import { expect, test, vi } from 'vitest';
import { MirrorKeepers } from '../../../agent/data/live-copies/mirror-keepers.ts';
import { RouterWatch } from '../../../agent/data/live-copies/router-watch.ts';
import { WAIT_MS } from '../../../src/data/live-copies/failover-wait.ts';
import { Bench } from '../../peer/builders.ts';
import { A, B, IN_SYNC, mirrorWith, volumeStage } from '../volumes/volume-stage.ts';

const USUAL = {
  self: 'fourth',
  isOn: false,
  isInSync: true,
  isRemoved: false,
  waitMs: WAIT_MS.patient,
  silentMs: 20_000,
};

test.each([
  ['does not wait for a silent host', {}, 0],
  ['waits for the rest of the lease while the router answers', { isOn: true }, 280_000],
  ["waits for the rest of a fast volume's lease", { waitMs: WAIT_MS.fast }, 10_000],
  ['does not wait once that has ended', { waitMs: WAIT_MS.fast, silentMs: 40_000 }, 0],
  ['waits for its own pledge on a voter', { isOn: true, self: B }, 300_000],
  ['is refused while the app needs no lease', { isOn: true, isInSync: false }, Infinity],
  ['is not refused because of a removed host', { isOn: true, isInSync: false, isRemoved: true }, 0],
])('a recovery by command %s', async (_name, change, expectedMs) => {
  const { self, isOn, isInSync, isRemoved, waitMs, silentMs } = { ...USUAL, ...change };
  const { ledger, parts, volume } = volumeStage();
  const members = new Map([[A, { state: isRemoved ? 'removed' : 'member' }]]);
  const state = {
    ...new Bench(1).state,
    self,
    fold: { view: { ...ledger.view, members } },
    membership: { members: new Map([[A, { verdict: 'down', verdictAt: 0 }]]) },
  };
  using spies = new DisposableStack();
  spies.use(vi.spyOn(RouterWatch.prototype, 'ask').mockResolvedValue(isOn));
  spies.use(vi.spyOn(performance, 'now').mockReturnValue(silentMs));
  const keepers = new MirrorKeepers(
    { ...parts, state: () => state, uptime: () => 0 } as never,
    {} as never,
    {} as never,
  );
  const mirror = mirrorWith({ ...IN_SYNC, isInSync, waitMs });
  expect(await keepers.forcedWaitMs({ app: ledger.app(), volume: { ...volume(), mirror } })).toBe(expectedMs);
});
