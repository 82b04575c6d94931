import { describe, expect, test } from 'vitest';
import { FailoverStage, playFailover, VOLUME } from './failover-stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 12) }, (_, i) => i + 1);

test.each(SEEDS)('loses no acknowledged commit, and recovers, under the faults of seed %i', (seed) => {
  expect(() => playFailover(seed)).not.toThrow();
});

test.each(['never waits', 'claims to have caught up'] as const)(
  'the simulator finds a loss if the server %s',
  (flaw) => {
    expect(() => {
      for (let seed = 1; seed <= 40; seed += 1) playFailover(seed, flaw);
    }).toThrow(/(lacks|destroyed) the acknowledged commit/);
  },
);

describe('three hosts', () => {
  test('the follower replaces a primary that lost power, which returns as the follower', () => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    const starts = stage.starts(follower);
    primary.crash('power-off');
    expect(stage.pauseIn(20_000)).toBeLessThan(8_000);
    expect([stage.up(stage.id), stage.starts(follower)]).toEqual([[`${follower.name} server.1`], starts]);
    primary.start();
    stage.untilSafe();
    expect(stage.up(stage.id)).toContain(`${primary.name} server.2`);
  });

  test('a lost follower is built again on the third host, and its copy is discarded', () => {
    const stage = new FailoverStage(3);
    const { follower, witness } = stage.cast();
    follower.crash('power-off');
    expect(stage.pauseIn(90_000)).toBeLessThan(5_000);
    expect(stage.roles).toMatchObject({ isInSync: true, follower: { peer: witness.peer }, witness: null });
    follower.start();
    stage.untilSafe();
    expect([stage.roles.witness, stage.servers.copies.size]).toEqual([follower.peer, 2]);
  });

  test('the primary outlives the loss of the witness and then of the follower', () => {
    const stage = new FailoverStage(3);
    const { follower, witness } = stage.cast();
    witness.crash('power-off');
    expect(stage.pauseIn(40_000)).toBeLessThan(1_000);
    follower.crash('power-off');
    expect(stage.pauseIn(20_000)).toBeLessThan(5_000);
  });

  test('a primary that is cut off closes to new clients, and then stops', () => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    stage.split([primary]);
    stage.run(3_000);
    expect(stage.servers.routed(primary, 'server')).toBeUndefined();
    stage.run(12_000);
    expect(stage.servers.leaders().map(({ name }) => name)).toEqual([follower.name]);
  });

  test('a follower that has missed writes is never promoted', () => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    follower.crash('power-off');
    stage.run(10_000);
    primary.crash('power-off');
    follower.start();
    stage.run(120_000);
    expect(stage.servers.leaders()).toHaveLength(0);
    primary.start();
    stage.untilSafe();
  });

  test.each([
    ['primary', 'follower'],
    ['follower', 'primary'],
    ['primary', 'witness'],
    ['witness', 'primary'],
    ['follower', 'witness'],
    ['witness', 'follower'],
  ] as const)('after all lost power, the %s and then the %s bring the server back', (first, second) => {
    const stage = new FailoverStage(3);
    const cast = stage.cast();
    for (const peer of stage.peers) peer.crash('power-off');
    cast[first].start();
    stage.run(60_000);
    expect(stage.servers.leaders()).toHaveLength(0);
    cast[second].start();
    if (first === 'witness' || second === 'witness') {
      stage.run(170_000);
      expect(stage.servers.leaders()).toHaveLength(0);
    }
    stage.until('writes work', () => stage.isServing, 30_000);
  });

  test('a forced promotion keeps the copy of a primary that the forced host never knew', () => {
    const stage = new FailoverStage(3);
    const { primary, follower, witness } = stage.cast();
    stage.split([follower]);
    stage.run(90_000);
    stage.keepers.dispatch(primary, { tag: 'target', peer: witness.peer });
    stage.run(10_000);
    const copy = stage.servers.copies.get(stage.roles.primary.copy);
    stage.servers.isLossExpected = true;
    stage.keepers.dispatch(follower, { tag: 'force' });
    stage.run(5_000);
    stage.heal();
    stage.run(30_000);
    expect([copy?.host.name, copy?.fate]).toEqual([witness.name, 'kept']);
  });

  test('a preferred host that cannot run the follower is tried once for each request', () => {
    const stage = new FailoverStage(3);
    const { primary, follower, witness } = stage.cast();
    stage.servers.broken.add(witness);
    stage.do(primary, stage.wish(true, witness.peer));
    stage.run(90_000);
    primary.crash('agent-down');
    primary.start();
    stage.run(30_000);
    expect(stage.roles).toMatchObject({ follower: { peer: follower.peer }, isInSync: true });
    stage.servers.broken.clear();
    stage.do(primary, stage.wish(true, witness.peer));
    stage.run(30_000);
    expect(stage.roles).toMatchObject({ follower: { peer: witness.peer }, isInSync: true });
  });

  test('the follower leads if the primary cannot start after all lost power', () => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    // A restarted follower that lacks the primary's last write would wait for minutes.
    const lengths = () => new Set(stage.servers.copies.values().map(({ log }) => log?.length));
    stage.until('both copies have every write', () => lengths().size === 1, 10_000);
    for (const peer of stage.peers) peer.crash('power-off');
    stage.servers.broken.add(primary);
    for (const peer of stage.peers) peer.start();
    stage.run(40_000);
    expect([stage.isServing, stage.roles.primary.peer]).toEqual([true, follower.peer]);
  });

  test('a switch waits until the follower has applied its backlog', () => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    stage.servers.backlogBytes = 1024 ** 3;
    stage.run(1_000);
    stage.keepers.dispatch(primary, { tag: 'target', peer: follower.peer });
    stage.run(30_000);
    expect(stage.roles.epoch).toBe(1);
    stage.servers.backlogBytes = 0;
    stage.run(5_000);
    expect(stage.roles.epoch).toBe(2);
  });

  test('a switch is undone if the promotion fails', () => {
    const stage = new FailoverStage(3);
    const { primary, follower } = stage.cast();
    stage.keepers.dispatch(primary, { tag: 'target', peer: follower.peer });
    stage.servers.broken.add(follower);
    stage.run(30_000);
    expect([stage.isServing, stage.roles.primary.peer, stage.roles.epoch]).toEqual([true, primary.peer, 3]);
  });

  test('restarts of agents change no roles', () => {
    const stage = new FailoverStage(3);
    const before = stage.roles;
    for (const peer of stage.peers) {
      peer.crash('agent-down');
      stage.run(10_000);
      peer.start();
      stage.run(10_000);
    }
    expect(stage.roles).toEqual(before);
  });
});

test('a fourth host replaces a lost witness', () => {
  const stage = new FailoverStage(4);
  const { primary, witness } = stage.cast();
  witness.crash('power-off');
  stage.run(40_000);
  primary.crash('power-off');
  expect(stage.pauseIn(30_000)).toBeLessThan(12_000);
});

describe.each([2, 3])('%i hosts, planned', (hosts) => {
  test.each<[string, (stage: FailoverStage) => void]>([
    ['a drain', (stage) => stage.cast().primary.dispatch({ tag: 'draining', on: true })],
    ['a restart', (stage) => stage.restart(stage.peer(0))],
    [
      'a command',
      (stage) =>
        stage.keepers.dispatch(stage.cast().primary, { tag: 'target', peer: stage.cast().follower.peer }),
    ],
  ])('%s switches once to the follower', (_, begin) => {
    const stage = new FailoverStage(hosts);
    begin(stage);
    expect(stage.pauseIn(50_000)).toBeLessThan(2_000);
    expect(stage.roles).toMatchObject({ epoch: 2, cause: 'switch', isInSync: true });
  });

  test.each([
    ['no data', () => null],
    ['older data', (log: number[]) => log.slice(0, 3)],
  ])('a primary that returns with %s follows', (_, damage) => {
    const stage = new FailoverStage(hosts);
    const { primary, follower } = stage.roles;
    for (const peer of stage.peers) peer.crash('power-off');
    const copy = stage.servers.copies.get(primary.copy);
    if (copy?.log) copy.log = damage(copy.log);
    for (const peer of stage.peers) peer.start();
    stage.run(40_000);
    expect(stage.roles).toMatchObject({ primary: follower, isInSync: true });
  });
});

describe('two hosts', () => {
  test('the primary goes on without its follower, also after a reboot', () => {
    const stage = new FailoverStage(2);
    const { primary, follower } = stage.cast();
    follower.crash('power-off');
    expect(stage.pauseIn(20_000)).toBeLessThan(5_000);
    primary.crash('power-off');
    primary.start();
    stage.run(30_000);
    expect(stage.isServing).toBe(true);
  });

  test('only a command promotes, and the old primary never serves its stale copy', () => {
    const stage = new FailoverStage(2);
    const { primary, follower } = stage.cast();
    primary.crash('power-off');
    stage.run(90_000);
    expect(stage.isServing).toBe(false);
    stage.keepers.dispatch(follower, { tag: 'force' });
    stage.until('writes work', () => stage.isServing, 5_000);
    follower.crash('power-off');
    primary.start();
    stage.run(90_000);
    expect(stage.servers.leaders()).toHaveLength(0);
    follower.start();
    stage.untilSafe();
  });

  test('a primary that was alive during a forced promotion keeps its data', () => {
    const stage = new FailoverStage(2);
    const { primary, follower } = stage.cast();
    const copy = stage.servers.copies.get(stage.roles.primary.copy);
    stage.split([primary]);
    stage.run(20_000);
    const last = stage.servers.acknowledged.at(-1) ?? 0;
    stage.servers.isLossExpected = true;
    stage.keepers.dispatch(follower, { tag: 'force' });
    stage.run(5_000);
    stage.heal();
    stage.untilSafe();
    expect([stage.roles.primary.peer, copy?.fate, copy?.log?.includes(last)]).toEqual([
      follower.peer,
      'kept',
      true,
    ]);
  });

  test('without the wish, the volume becomes an ordinary one where its primary is', () => {
    const stage = new FailoverStage(2);
    const { primary, follower } = stage.cast();
    stage.keepers.dispatch(primary, { tag: 'target', peer: follower.peer });
    stage.run(15_000);
    stage.do(primary, stage.wish(false));
    stage.run(50_000);
    expect(stage.app(primary, stage.id).volumes.get(VOLUME)).not.toHaveProperty('roles');
    expect([stage.up(stage.id), stage.isServing]).toEqual([[`${follower.name} server.1`], true]);
  });
});
