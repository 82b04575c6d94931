import { expect, test } from 'vitest';
import type { BlobId } from '../../src/ids.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { awaitedByBuild, awaitedStack } from '../../src/deploys/stack/host-runtimes.ts';
import { planHelpers } from '../../src/deploys/stack/plan-helpers.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

const ORDER = { id: 'first', stacks: ['debian-13'], replaces: [], base: 'debian' };
const EARLY = { state: 'usable', detail: '', lacksStack: true };
const FAILED = { ...EARLY, state: 'failed', order: ORDER.id };

/** Three hosts that run containers, and have ordered their first stack. */
function early(): Stage {
  const stage = new Stage(3);
  stage.do(stage.peer(0), { type: 'stack.order', order: ORDER });
  for (const peer of stage.peers) {
    peer.crash('power-off');
    peer.runtimeKind = 'docker';
    peer.start();
    stage.run(10_000);
    peer.dispatch({ tag: 'docker', fact: EARLY });
  }
  stage.run(10_000);
  return stage;
}

function seenBy({ state, peer }: SimPeer) {
  const [{ view }, peers] = [state.fold, peerStatusesIn(state)];
  return {
    plan: planHelpers(view, peers, peers.find((each) => each.peer === peer)!.facts!),
    holdsBuilds: awaitedByBuild(view, peers, peer) !== null,
    holdsDatabases: awaitedStack(view, peers) !== null,
  };
}

test('a build waits for the stack on its own host, and a database for that on all live hosts', () => {
  const stage = early();
  const [ash, birch, cedar] = [stage.peer(0), stage.peer(1), stage.peer(2)];
  const blob = 'a'.repeat(64) as BlobId;
  stage.do(ash, { type: 'stack.set', name: 'kith/stack:trixie', arch: 'x64/trixie', blob, bytes: 1 });
  for (const peer of [ash, birch]) peer.dispatch({ tag: 'docker', fact: { state: 'usable', detail: '' } });
  stage.run(10_000);
  expect(seenBy(ash)).toEqual({ plan: 'none', holdsBuilds: false, holdsDatabases: true });
  expect(seenBy(cedar)).toEqual({ plan: 'stay', holdsBuilds: true, holdsDatabases: true });
  cedar.crash('power-off');
  stage.until('databases may start', () => !seenBy(ash).holdsDatabases, 120_000);
});

test('no host leaves containers until the last one has given up the build', () => {
  const stage = early();
  for (const peer of stage.peers) {
    expect(stage.peers.map((each) => seenBy(each).plan)).toEqual(['stay', 'stay', 'stay']);
    peer.dispatch({ tag: 'docker', fact: FAILED });
    stage.run(10_000);
  }
  expect(stage.peers.map((each) => seenBy(each).plan)).toEqual(['leave', 'leave', 'leave']);
});
