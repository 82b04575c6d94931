import { expect, test } from 'vitest';
import type { PeerFacts } from '../../src/facts.ts';
import type { AppId, LogDrainId } from '../../src/ids.ts';
import { shareDuties } from '../../src/peer/duties-part.ts';
import { beginWork } from '../../src/peer/work.ts';
import { Stage } from '../sim/stage.ts';
import type { SimPeer } from '../sim/sim-peer.ts';
import { OLDEST_FORMAT } from '../../src/ledger/format.ts';

const COUNT = 12;

function drainIdOf(n: number): LogDrainId {
  return `d0000000-0000-4000-8000-${String(n).padStart(12, '0')}` as LogDrainId;
}

/** Three peers and three apps with a dozen log drains in total. Each log drain is one duty. */
function stageWithDuties(): { readonly stage: Stage; readonly app: AppId } {
  const stage = new Stage(3);
  const apps = ['blog', 'shop', 'wiki'].map((name) => stage.create(stage.peer(0), name));
  for (let n = 0; n < COUNT; n += 1) {
    const drain = drainIdOf(n);
    const app = apps[n % 3] as AppId;
    stage.do(stage.peer(n % 3), {
      type: 'drain.add',
      app,
      drain,
      token: `d.${drain}`,
      url: Uint8Array.of(n),
      addon: null,
    });
  }
  stage.run(2_000);
  return { stage, app: apps[0] as AppId };
}

function keys(peer: SimPeer): readonly string[] {
  return peer.duties.map(({ key }) => key);
}

/** Whether each duty is assigned to exactly one of these peers. */
function areShared(peers: readonly SimPeer[]): boolean {
  const all = peers.flatMap((peer) => keys(peer));
  return all.length === COUNT && new Set(all).size === COUNT;
}

test('assigns each duty to one peer and gives every peer some', () => {
  const { stage } = stageWithDuties();
  expect(areShared(stage.peers)).toBe(true);
  for (const peer of stage.peers) expect(keys(peer).length).toBeGreaterThan(0);
});

test("reassigns only a dead peer's duties, and gives them back when it returns", () => {
  const { stage } = stageWithDuties();
  const [lost, ...left] = stage.peers as [SimPeer, SimPeer, SimPeer];
  const before = left.map((peer) => keys(peer));
  const its = keys(lost);
  lost.crash('host-down');
  stage.until('the others do all', () => areShared(left), 30_000);
  left.forEach((peer, i) => expect(keys(peer)).toEqual(expect.arrayContaining([...(before[i] ?? [])])));
  lost.start();
  stage.until('it does its own again', () => areShared(stage.peers) && keys(lost).length > 0, 60_000);
  expect(new Set(keys(lost))).toEqual(new Set(its));
});

test('a draining peer hands over its duties and takes them back afterwards', () => {
  const { stage } = stageWithDuties();
  const [drained, ...left] = stage.peers as [SimPeer, SimPeer, SimPeer];
  drained.dispatch({ tag: 'draining', on: true });
  stage.until('the others do all', () => areShared(left) && keys(drained).length === 0, 5_000);
  drained.dispatch({ tag: 'draining', on: false });
  stage.until('it does some again', () => areShared(stage.peers) && keys(drained).length > 0, 5_000);
});

test('the only live peer takes all duties, even while draining', () => {
  const { stage } = stageWithDuties();
  const [alone, ...others] = stage.peers as [SimPeer, SimPeer, SimPeer];
  for (const other of others) other.crash('host-down');
  stage.until('it does all', () => areShared([alone]), 30_000);
  alone.dispatch({ tag: 'draining', on: true });
  stage.run(2_000);
  expect(areShared([alone])).toBe(true);
});

test('a stopping peer gives up its duties and the others take them over', () => {
  const { stage } = stageWithDuties();
  const [stopping, ...left] = stage.peers as [SimPeer, SimPeer, SimPeer];
  stopping.dispatch({ tag: 'stopAll' });
  stage.until('the others do all', () => areShared(left) && keys(stopping).length === 0, 5_000);
});

test('no peer keeps a duty that has ended', () => {
  const { stage, app } = stageWithDuties();
  stage.do(stage.peer(1), { type: 'app.destroy', app });
  stage.run(2_000);
  const all = stage.peers.flatMap((peer) => keys(peer));
  expect(all).toHaveLength((COUNT * 2) / 3);
  for (const n of [0, 3, 6, 9]) expect(all).not.toContain(`drain/${drainIdOf(n)}`);
});

test('never assigns a duty to an older agent that does not support it', () => {
  const { stage } = stageWithDuties();
  const [peer] = stage.peers as [SimPeer];
  const dutiesWith = (others: Partial<PeerFacts>) => {
    const facts = new Map([...peer.state.facts].map(([id, its]) => [id, { ...its, ...others }]));
    const work = beginWork({ ...peer.state, facts }, { wall: 0, mono: 0 });
    shareDuties(work);
    return work.state.duties.map(({ kind }) => kind);
  };
  expect(dutiesWith({}).length).toBeLessThan(COUNT);
  expect(dutiesWith({ format: OLDEST_FORMAT })).toEqual(dutiesWith({}));
  expect(dutiesWith({ format: OLDEST_FORMAT - 1 })).toHaveLength(COUNT);
});

test("a peer without room for slugs hands over a site's orders, and keeps its other duties", () => {
  const { stage } = stageWithDuties();
  const terms = { name: 'leeds', purpose: 'apps', side: 'site', dialler: 'site' } as const;
  stage.do(stage.peer(0), { type: 'site.set', site: drainIdOf(99), fields: { terms } });
  stage.run(2_000);
  const holders = (): SimPeer[] =>
    stage.peers.filter(({ duties }) => duties.some(({ kind }) => kind === 'orders'));
  const [first] = holders() as [SimPeer];
  const before = keys(first).length;
  first.setDisk(null, 286);
  stage.until('another has them', () => holders().length === 1 && holders()[0] !== first, 30_000);
  expect(keys(first)).toHaveLength(before - 1);
});
