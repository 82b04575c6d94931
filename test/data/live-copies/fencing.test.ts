import { expect, test } from 'vitest';
import { WAIT_MS } from '../../../src/data/live-copies/failover-wait.ts';
import { Bench } from '../../peer/builders.ts';
import { A, B, IN_SYNC, mirrorWith, volumeStage } from '../volumes/volume-stage.ts';
import { forcedWaitMs } from '../../../src/peer/leases/forced-wait.ts';

const USUAL = {
  self: 'fourth',
  stop: 'silent',
  failover: 'auto',
  isInSync: true,
  isRemoved: false,
  waitMs: WAIT_MS.patient,
  silentMs: 20_000,
};

test.each([
  ['does not wait for a silent host', {}, 0],
  ['waits for the rest of the lease if the router does not stop the dynos', { stop: 'running' }, 280_000],
  ["waits for the rest of a fast volume's lease", { waitMs: WAIT_MS.fast }, 10_000],
  ['does not wait once that has ended', { waitMs: WAIT_MS.fast, silentMs: 40_000 }, 0],
  ['waits for its own pledge on a voter', { stop: 'running', self: B }, 300_000],
  ['is refused while the app needs no lease', { stop: 'running', isInSync: false }, Infinity],
  [
    'is refused while the app runs on with manual failover',
    { stop: 'running', failover: 'manual' },
    Infinity,
  ],
  ['does not wait once the dynos have stopped', { stop: 'stopped', self: B }, 0],
  ['is not refused because of a removed host', { stop: 'running', isInSync: false, isRemoved: true }, 0],
])('a recovery by command %s', (_name, change, expectedMs) => {
  const { self, stop, failover, isInSync, isRemoved, waitMs, silentMs } = { ...USUAL, ...change };
  const { ledger, volume } = volumeStage();
  const members = new Map([[A, { state: isRemoved ? 'removed' : 'member' }]]);
  const state = {
    ...new Bench(1).state,
    self,
    fold: { view: { ...ledger.view, members } },
    membership: { members: new Map([[A, { verdict: 'down', verdictAt: 0 }]]) },
  };
  const mirror = { ...mirrorWith({ ...IN_SYNC, isInSync, waitMs }), failover };
  const owned = { app: ledger.app(), volume: { ...volume(), mirror } };
  expect(forcedWaitMs(state as never, owned as never, { stop, now: silentMs, uptime: 0 } as never)).toBe(
    expectedMs,
  );
});
