import { describe, expect, test } from 'vitest';
import { FailoverStage, playDisks } from './failover-stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 10) }, (_, i) => i + 1);

test.each(SEEDS)(
  'destroys no acknowledged commit, and recovers, under the disk faults of seed %i',
  (seed) => {
    expect(() => playDisks(seed)).not.toThrow();
  },
);

/** The house loses power, and one disk goes back by `lostMs`. The other copy's host stays off. */
function afterPowerCut(role: 'primary' | 'follower', lostMs: number) {
  const stage = new FailoverStage(3);
  const cast = stage.cast();
  const sound = role === 'primary' ? cast.follower : cast.primary;
  stage.run(3_000);
  const revert = stage.snapshot(cast[role]);
  stage.run(lostMs);
  for (const peer of stage.peers) peer.crash('power-off');
  revert();
  for (const peer of stage.peers) if (peer !== sound) peer.start();
  return { stage, sound };
}

describe.each(['primary', 'follower'] as const)('a %s whose disk went back', (role) => {
  test('never leads below the confirmed position', () => {
    const { stage, sound } = afterPowerCut(role, 70_000);
    stage.run(240_000);
    expect(stage.servers.leaders()).toHaveLength(0);
    sound.start();
    stage.untilSafe();
    expect(stage.roles.primary.peer).toBe(sound.peer);
  });

  test.each([
    ['is rewound', 10_000],
    ['has been replaced', 120_000],
  ])('by too little to notice leaves the missing commits in a copy that %s', (_, awayMs) => {
    const { stage, sound } = afterPowerCut(role, 10_000);
    const last = stage.servers.acknowledged.at(-1);
    stage.servers.isLossExpected = true;
    stage.run(1_000);
    stage.until('writes work', () => stage.isServing, 200_000);
    stage.run(awayMs);
    sound.start();
    stage.untilSafe();
    expect(stage.servers.kept.flat()).toContain(last);
  });

  test('by too little to notice loses nothing if the other host boots two minutes later', () => {
    const { stage, sound } = afterPowerCut(role, 10_000);
    stage.run(120_000);
    sound.start();
    stage.untilSafe();
    expect([stage.roles.primary.peer, stage.roles.epoch]).toEqual([sound.peer, role === 'primary' ? 2 : 1]);
  });
});

test("a restarted primary's wait ends although its link to the witness keeps breaking", () => {
  const { stage } = afterPowerCut('primary', 0);
  stage.servers.isLossExpected = true;
  for (let round = 0; round < 3; round += 1) {
    stage.split([stage.cast().witness]);
    stage.run(10_000);
    stage.heal();
    stage.run(80_000);
  }
  expect(stage.isServing).toBe(true);
});

test('a primary that has not restarted does not wait for its follower to boot', () => {
  const stage = new FailoverStage(3);
  const { follower, witness } = stage.cast();
  for (const peer of [follower, witness]) peer.crash('power-off');
  stage.run(30_000);
  witness.start();
  expect(() => stage.until('writes work', () => stage.isServing, 20_000)).not.toThrow();
});

test('a witness that falls silent now and then does not prolong the wait for a dead primary for ever', () => {
  const stage = new FailoverStage(3);
  const { follower, witness } = stage.cast();
  for (const peer of stage.peers) peer.crash('power-off');
  for (const peer of [follower, witness]) peer.start();
  for (let minute = 0; minute < 4; minute += 1) {
    stage.run(60_000);
    witness.stall(3_000);
  }
  expect(stage.roles.primary.peer).toBe(follower.peer);
});

test('the simulator finds a rewind that keeps nothing', () => {
  const { stage, sound } = afterPowerCut('follower', 10_000);
  Object.assign(stage.servers, { flaw: 'keeps nothing', isLossExpected: true });
  stage.run(200_000);
  sound.start();
  expect(() => stage.untilSafe()).toThrow('destroyed the acknowledged commit');
});

test.each([20_000, 120_000])('an ordinary failover keeps no data of a host that is off for %i ms', (ms) => {
  const stage = new FailoverStage(3);
  const { primary } = stage.cast();
  primary.crash('power-off');
  stage.run(ms);
  primary.start();
  stage.untilSafe();
  expect(stage.servers.kept).toEqual([]);
});

describe('a follower whose successor is not complete', () => {
  function replaced() {
    const stage = new FailoverStage(3);
    const [cast, seat] = [stage.cast(), stage.roles.follower];
    stage.servers.broken.add(cast.witness);
    cast.follower.crash('power-off');
    stage.run(70_000);
    expect(stage.roles.follower?.peer).toBe(cast.witness.peer);
    return { stage, seat, ...cast };
  }

  test('follows again with its old copy', () => {
    const { stage, seat, follower } = replaced();
    follower.start();
    stage.untilSafe(20_000);
    expect([stage.roles.follower, stage.roles.former]).toEqual([seat, undefined]);
  });

  test('can be promoted by force after the primary has died', () => {
    const { stage, seat, follower, primary } = replaced();
    primary.crash('power-off');
    follower.start();
    stage.run(20_000);
    stage.servers.isLossExpected = true;
    stage.keepers.dispatch(follower, { tag: 'force' });
    stage.until('writes work', () => stage.isServing, 20_000);
    expect(stage.roles.primary).toEqual(seat);
  });
});

describe('a primary that cannot write', () => {
  test.each(['full', 'read-only', 'failing', 'hung'])('is replaced if its disk is %s', (trouble) => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    stage.setDisk(primary, trouble);
    expect(stage.pauseIn(30_000)).toBeLessThan(10_000);
    stage.setDisk(primary, null);
    stage.untilSafe();
    expect([stage.roles.primary.peer, stage.roles.epoch]).toEqual([follower.peer, 2]);
  });

  test("stays if the follower's disk is almost as full", () => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    stage.setDisk(follower, null, 40);
    stage.run(2_000);
    stage.setDisk(primary, 'full');
    stage.run(60_000);
    expect(stage.roles.epoch).toBe(1);
  });

  test("stays if the follower's host notices its full disk a little later", () => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    stage.setDisk(primary, 'full');
    stage.keepers.full = null;
    stage.run(3_000);
    stage.setDisk(follower, 'full');
    stage.run(30_000);
    expect(stage.roles.epoch).toBe(1);
  });

  test('hands over only once if the fault follows the role', () => {
    const stage = new FailoverStage(3);
    for (const peer of stage.peers) stage.servers.refusing.add(peer);
    stage.run(120_000);
    expect(stage.roles).toMatchObject({ epoch: 2, isInSync: true });
  });
});

test('a damaged primary keeps its absent follower, and is copied again after a switch', () => {
  const stage = new FailoverStage(3);
  const { primary, follower } = stage.cast();
  const seat = stage.roles.follower;
  stage.servers.damaged.add(primary);
  follower.crash('power-off');
  stage.run(90_000);
  expect(stage.roles.follower).toEqual(seat);
  follower.start();
  stage.untilSafe();
  stage.keepers.dispatch(primary, { tag: 'target', peer: follower.peer });
  stage.run(20_000);
  expect([stage.roles.primary, stage.roles.isInSync, stage.servers.damaged.size]).toEqual([seat, true, 0]);
});
