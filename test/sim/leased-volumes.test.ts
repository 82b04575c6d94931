import { expect, test, vi } from 'vitest';
import type { DynoId, VolumeId } from '../../src/ids.ts';
import type { PeerMessage } from '../../src/peer/messages.ts';
import { LeasedVolumeStage, playLeasedVolume, VOLUME } from './leased-volume-stage.ts';
import { restartAgents } from './singleton-stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 4) }, (_, i) => i + 1);

test.each(SEEDS)('dynos run on one copy at a time under the faults and moves of seed %i', (seed) => {
  expect(playLeasedVolume(seed)).toBeGreaterThan(1);
});

test('the simulator finds dynos on two copies of a volume that has no lease', () => {
  const stage = new LeasedVolumeStage(3);
  stage.split([stage.peer(0)]);
  stage.seize(stage.peer(1));
  expect(() => stage.run(60_000)).toThrow('two copies');
});

test('after a power cut, the new copy serves as soon as the promises end', () => {
  const stage = new LeasedVolumeStage(3).leased();
  stage.peer(0).crash('power-off');
  stage.run(22_000);
  stage.seize(stage.peer(1));
  stage.run(3_000);
  expect(stage.peer(2).state.unplaced[0]?.reason).toContain("The volume's previous host");
  stage.until('it serves', () => stage.serves(stage.peer(1)), 8_000);
});

test('a planned move does not wait for the lease', () => {
  const stage = new LeasedVolumeStage(3).leased();
  const [from, to] = [stage.peer(0), stage.peer(1)];
  stage.do(from, { type: 'volume.hold', ...stage.ref, by: from.peer, why: 'move' });
  stage.until('the dynos exit', () => from.runtime.processes.size === 0, 40_000);
  stage.seize(to);
  stage.until('the lease has moved', () => to.state.leases.values().some(({ until }) => until !== null), 300);
});

test('dynos keep running until the first lease is granted', () => {
  const stage = new LeasedVolumeStage(3);
  restartAgents(stage.peers);
  stage.wish('auto');
  stage.run(25_000);
  expect([stage.serves(stage.peer(0)), stage.areLeased(stage.peer(0))]).toEqual([true, false]);
  stage.leased();
});

test('dynos outlive a restart of all agents, and a deploy right after it needs no vote', () => {
  const stage = new LeasedVolumeStage(3).leased();
  const starts = stage.starts();
  for (const peer of stage.peers) peer.crash('agent-down');
  stage.run(15_000);
  for (const peer of stage.peers) peer.start();
  stage.run(12_000);
  expect([stage.serves(stage.peer(0)), stage.starts()]).toEqual([true, starts]);
  stage.deploy(stage.peer(0), stage.ref.app, 'two');
  stage.until('a new dyno starts', () => stage.starts() > starts, 4_000);
});

test('without a majority, the dynos stop and name the command that starts them', () => {
  const stage = new LeasedVolumeStage(3).leased();
  const at = stage.peer(0);
  for (const peer of stage.peers.slice(1)) peer.crash('power-off');
  stage.run(40_000);
  expect(at.runtime.processes.size).toBe(0);
  expect(at.state.unplaced.map(({ reason }) => reason)).toEqual(
    Array(3).fill(expect.stringContaining('`kith volumes:replicate data --failover manual -a notes`')),
  );
  stage.wish('manual');
  stage.until('it serves', () => stage.serves(at), 5_000);
});

test('a one-off dyno counts as a writer, and keeps the lease until it exits', () => {
  const stage = new LeasedVolumeStage(3).leased();
  const [at, to, dyno] = [stage.peer(0), stage.peer(1), 'one-off' as DynoId];
  const mount = { volume: VOLUME, copy: stage.volume(at)?.place.copy ?? '' };
  at.dispatch({ tag: 'mounted', dyno, mounts: [mount] });
  expect(stage.areLeased(at)).toBe(false);
  at.dispatch({ tag: 'mounted', dyno, mounts: [{ ...mount, isLeased: true }] });
  stage.seize(to);
  stage.run(15_000);
  expect([to.runtime.processes.size, at.state.guards.get(dyno)?.isEnding]).toEqual([0, true]);
  at.dispatch({ tag: 'unmounted', dyno, hasExited: true });
  stage.until('it serves', () => stage.serves(to), 20_000);
});

test('the messages of an idle cluster do not grow with its leased volumes', () => {
  const stage = new LeasedVolumeStage(3).leased();
  const writer = stage.peer(0);
  const send = vi.spyOn(stage.sim.network, 'send');
  const leaseMessages = (): number => {
    stage.run(30_000);
    send.mockClear();
    stage.run(60_000);
    return send.mock.calls.filter(([, , message]) => /^(lease|renewals)/.test((message as PeerMessage).t))
      .length;
  };
  const withOne = leaseMessages();
  for (let at = 2; at <= 8; at += 1) {
    const ref = { app: stage.ref.app, volume: VOLUME.replace('1', `${at}`) as VolumeId };
    const copy = `${at}`.repeat(16);
    stage.do(writer, {
      type: 'volume.create',
      ...ref,
      name: `data${at}`,
      place: { peer: writer.peer, copy },
    });
    stage.do(writer, { type: 'volume.ready', ...ref, by: writer.peer, copy });
    stage.do(writer, { type: 'volume.mirror', ...ref, wish: { isOn: true, peer: null, failover: 'auto' } });
    stage.run(700);
  }
  expect([withOne, leaseMessages()]).toEqual([80, 80]);
  expect([...writer.state.leases.values()].filter(({ until }) => until !== null)).toHaveLength(8);
});
