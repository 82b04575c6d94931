import { expect, test } from 'vitest';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import { misrouted, unsettled } from './invariants.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

/** Blocks traffic between two peers until the network heals. */
function cutLink(stage: Stage, a: SimPeer, b: SimPeer): void {
  stage.sim.network.cut(a.peer, b.peer);
  stage.sim.network.cut(b.peer, a.peer);
}

function problems({ sim, peers }: Stage): string[] {
  return [...unsettled(peers, sim.workload, sim.provider), ...misrouted(peers)];
}

test.each([1, 2, 3, 4])('a cut link has no effect while a third peer can relay (%d)', (seed) => {
  const stage = new Stage(4, seed);
  const app = stage.deployed('blog', 4);
  const [a, b, c, d] = stage.peers as [SimPeer, SimPeer, SimPeer, SimPeer];
  const starts = stage.starts();
  cutLink(stage, a, b);
  cutLink(stage, a, c);
  const isSettled = (): boolean => isRelayed(a, b) && isRelayed(a, c) && problems(stage).length === 0;
  stage.until('all are linked through others', isSettled, 60_000);
  stage.set(a, app, 'FROM', 1);
  stage.until('b has heard of it', () => stage.value(b, app, 'FROM') === 1, 5_000);
  stage.until('all runs the new release', () => problems(stage).length === 0, 60_000);
  // The cluster stays stable, with no recurring suspicions.
  const settled = stage.starts();
  for (let waited = 0; waited < 60_000; waited += 100) {
    stage.run(100);
    for (const peer of stage.peers)
      for (const other of stage.peers)
        expect(verdictOf(peer.state.membership, other.peer), `${other.name} at ${peer.name}`).toBe('alive');
  }
  expect(stage.starts()).toBe(settled);
  expect(settled - starts).toBeLessThanOrEqual(8);

  // Peer a loses its only relay, then all links heal.
  d.crash('agent-down');
  stage.until('a is alone', () => verdictOf(a.state.membership, b.peer) !== 'alive', 60_000);
  d.start();
  stage.until('all are linked again', () => problems(stage).length === 0, 120_000);
  stage.heal();
  stage.until('every link is direct', () => !stage.peers.some((peer) => isRelayed(peer)), 10_000);
  expect(problems(stage)).toEqual([]);
});

function isRelayed({ state }: SimPeer, to?: SimPeer): boolean {
  return to === undefined ? Object.keys(state.relayed).length > 0 : to.peer in state.relayed;
}
