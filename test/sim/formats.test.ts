import { expect, test } from 'vitest';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import { FORMAT, OLDEST_FORMAT } from '../../src/ledger/format.ts';
import { FORMAT_WAIT_MS } from '../../src/peer/format-part.ts';
import { MirrorStage } from './mirror-stage.ts';
import type { SimPeer } from './sim-peer.ts';
import { Sim } from './sim.ts';

const SEEDS = [1, 2, 3];

function clusterOf(
  seed: number,
  formats: readonly number[],
): { sim: Sim; peers: [SimPeer, SimPeer, SimPeer] } {
  const sim = new Sim({ seed, peers: 3, kinds: [] });
  for (const [index, peer] of sim.peers.entries()) peer.format = formats[index];
  sim.found(OLDEST_FORMAT);
  sim.run(20_000);
  return { sim, peers: sim.peers as [SimPeer, SimPeer, SimPeer] };
}

function restart(sim: Sim, peer: SimPeer, format: number): void {
  peer.crash('agent-down');
  peer.format = format;
  sim.run(1_000);
  peer.start();
  sim.run(30_000);
}

/** Simulating a whole day would take minutes. */
function skipDay(sim: Sim): void {
  for (const peer of sim.peers)
    if (peer.state.formatAt !== null) peer.assume({ formatAt: peer.state.formatAt - FORMAT_WAIT_MS });
  sim.run(30_000);
}

const formatsOf = ({ peers }: Sim) => peers.map(({ state }) => state.fold.view.format);
const verdictsAt = ({ state }: SimPeer, ...others: SimPeer[]) =>
  others.map(({ peer }) => verdictOf(state.membership, peer));

test.each(SEEDS)('the format rises a day after the last host has upgraded (seed %i)', (seed) => {
  const { sim, peers } = clusterOf(seed, [FORMAT, FORMAT, OLDEST_FORMAT]);
  const unchanged = peers.map(() => OLDEST_FORMAT);
  skipDay(sim);
  expect(formatsOf(sim)).toEqual(unchanged);
  restart(sim, peers[2], FORMAT);
  expect(formatsOf(sim)).toEqual(unchanged);
  // A host that goes back ends the count.
  restart(sim, peers[2], OLDEST_FORMAT);
  skipDay(sim);
  expect(formatsOf(sim)).toEqual(unchanged);
  restart(sim, peers[2], FORMAT);
  skipDay(sim);
  expect(formatsOf(sim)).toEqual(peers.map(() => FORMAT));
});

test('a host that is off with the previous format holds the format back, even after restarts', () => {
  const { sim, peers } = clusterOf(1, [FORMAT, FORMAT, OLDEST_FORMAT]);
  peers[2].crash('agent-down');
  restart(sim, peers[0], FORMAT);
  restart(sim, peers[1], FORMAT);
  expect([peers[0].state.formatAt, peers[1].state.formatAt]).toEqual([null, null]);
});

test.each(SEEDS)('a member below the floor counts as down until it has upgraded (seed %i)', (seed) => {
  const { sim, peers } = clusterOf(seed, [FORMAT, FORMAT, OLDEST_FORMAT - 1]);
  const [a, b, old] = peers;
  sim.run(90_000);
  expect(verdictsAt(a, b)).toEqual(['alive']);
  expect(verdictsAt(a, old)).not.toEqual(['alive']);
  expect([a.state.connected.has(old.peer), a.state.facts.has(old.peer)]).toEqual([false, false]);
  restart(sim, old, OLDEST_FORMAT);
  expect([...verdictsAt(a, old), ...verdictsAt(old, a, b)]).toEqual(['alive', 'alive', 'alive']);
});

test.each(SEEDS)('hosts that all start anew link, whatever formats they remember (seed %i)', (seed) => {
  const { sim, peers } = clusterOf(seed, [FORMAT, FORMAT, FORMAT]);
  const formats = Object.fromEntries(peers.map(({ peer }) => [peer, 1]));
  for (const peer of peers) peer.crash('agent-down');
  for (const peer of peers) {
    peer.disk.write([], { formats });
    peer.start();
  }
  sim.run(10_000);
  for (const peer of peers) expect([peer.state.connected.size, peer.state.facts.size]).toEqual([2, 2]);
  expect(verdictsAt(peers[0], peers[1], peers[2])).toEqual(['alive', 'alive']);
});

/** A site with a live copy, at which one host has come back with the first format that had sites. */
function siteWithOld(role: 'writer' | 'holder' | 'witness') {
  const stage = new MirrorStage(3);
  const cast = stage.cast();
  const terms = { name: 'leeds', purpose: 'apps', side: 'site', dialler: 'site' } as const;
  stage.do(cast.writer, {
    type: 'site.set',
    site: '00000000-0000-4000-8000-000000000001',
    fields: { terms },
  });
  stage.run(5_000);
  restart(stage.sim, cast[role], 15);
  return { stage, ...cast };
}

test.each(['holder', 'witness'] as const)(
  'at a site, an old %s stays linked, and the writer goes on alone',
  (role) => {
    const { stage, ...cast } = siteWithOld(role);
    const inSync = () => stage.volumes().some(({ mirror }) => mirror?.roles?.isInSync);
    stage.run(30_000);
    expect(verdictsAt(cast.writer, cast[role])).toEqual(['alive']);
    expect([stage.serves(cast.writer), inSync()]).toEqual([true, false]);
    restart(stage.sim, cast[role], FORMAT);
    stage.untilSafe();
  },
);

test('at a site, no live copy takes over from an old writer', () => {
  const { stage, writer } = siteWithOld('writer');
  stage.untilSafe();
  writer.crash('power-off');
  stage.run(400_000);
  expect(stage.cast().writer.name).toBe(writer.name);
});
