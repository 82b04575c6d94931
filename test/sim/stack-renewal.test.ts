import { expect, test } from 'vitest';
import { awaitedStack } from '../../src/deploys/stack/host-runtimes.ts';
import { attemptOf, failedCheck, planRenewals } from '../../src/deploys/stack/plan-renewal.ts';
import type { BlobId } from '../../src/ids.ts';
import type { CheckOutcome } from '../../src/ledger/cluster/cluster-types.ts';
import type { View } from '../../src/ledger/view.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

const [HOUR, WEEK] = [3_600_000, 7 * 24 * 3_600_000];
const blobOf = (digit: string) => digit.repeat(64) as BlobId;
const IMAGE = { name: 'kith/stack:trixie', arch: 'x64/trixie', blob: blobOf('a'), bytes: 1 };
const CURRENT = { tag: 'current', held: { count: 0, first: [] } } as const;
const CHANGED = {
  ...CURRENT,
  tag: 'changed',
  blob: blobOf('b'),
  bytes: 1,
  changes: { count: 1, first: ['openssl=2'] },
} as const;
const ASK = { type: 'stack.check', ...IMAGE, event: { tag: 'asked' } } as const;

const stackOn = ({ state }: SimPeer) => state.fold.view.stacks.get(IMAGE.arch)!;

function cluster() {
  const stage = new Stage(3);
  for (const peer of stage.peers) {
    peer.crash('power-off');
    peer.runtimeKind = 'docker';
    peer.start();
    stage.run(10_000);
    peer.dispatch({ tag: 'docker', fact: { state: 'usable', detail: '' } });
  }
  stage.do(stage.peer(0), { type: 'stack.set', ...IMAGE });
  stage.run(10_000);
  const renewers = (now: number, settings: Partial<View> = {}, among = stage.peers) =>
    among.filter(({ state, peer }) => {
      const view: View = { ...state.fold.view, settings: new Set(['patch-stacks']), ...settings };
      return planRenewals(view, peerStatusesIn(state), peer, now).length > 0;
    });
  const end = (host: SimPeer, at: number, outcome?: CheckOutcome) => {
    const ended = outcome ?? failedCheck(peerStatusesIn(host.state), stackOn(host), host.peer, 'offline');
    stage.do(host, { ...ASK, event: { ...ended, peer: host.peer, at } });
    stage.run(5_000);
  };
  return { stage, renewers, end, start: stackOn(stage.peer(0)).setAt };
}

test('one host checks each week, but not without the setting or in a rehearsal', () => {
  const { stage, renewers, end, start } = cluster();
  const now = start + WEEK;
  expect(renewers(now - 1)).toHaveLength(0);
  expect(renewers(now, { settings: new Set() })).toHaveLength(0);
  expect(renewers(now, { standing: 'rehearsal' })).toHaveLength(0);
  expect(renewers(now)).toHaveLength(1);
  end(renewers(now)[0]!, now, CURRENT);
  for (const peer of stage.peers)
    expect(stackOn(peer)).toMatchObject({ ...IMAGE, setAt: start, checkedAt: now });
  expect([renewers(now + WEEK - 1).length, renewers(now + WEEK).length]).toEqual([0, 1]);
});

test('a request needs no setting, holds up nothing, and outlives its host', () => {
  const { stage, renewers, start } = cluster();
  const attempt = attemptOf(stackOn(stage.peer(0)));
  stage.do(stage.peer(0), ASK);
  stage.run(5_000);
  const first = renewers(start, { settings: new Set() })[0]!;
  expect(attemptOf(stackOn(first))).toBe(attempt);
  expect(awaitedStack(first.state.fold.view, peerStatusesIn(first.state))).toBeNull();
  first.crash('power-off');
  const others = stage.peers.filter((peer) => peer !== first);
  stage.until('another host renews', () => renewers(start, {}, others).length === 1, 120_000);
});

test('an offline cluster tries each host, ever more rarely, and never counts as checked', () => {
  const { stage, renewers, end, start } = cluster();
  let now = start;
  for (const waitMs of [WEEK, HOUR, 6 * HOUR, 24 * HOUR, 48 * HOUR, WEEK, WEEK]) {
    now += waitMs;
    expect(renewers(now - 1)).toHaveLength(0);
    const tried = new Set<SimPeer>();
    for (const _ of stage.peers) {
      const host = renewers(now)[0]!;
      tried.add(host);
      end(host, now);
    }
    expect(tried.size).toBe(3);
  }
  expect(stackOn(stage.peer(0)).checkedAt).toBeUndefined();
});

test('an image from the future is checked once, although the clocks disagree', () => {
  const { renewers, end, start } = cluster();
  const past = start - 100 * WEEK;
  const slow = renewers(past)[0]!;
  end(slow, past);
  end(renewers(start)[0]!, start, CHANGED);
  expect(stackOn(slow)).toMatchObject({ blob: CHANGED.blob, earlier: [IMAGE.blob] });
  expect([renewers(past, {}, [slow]).length, renewers(start).length]).toEqual([0, 0]);
});

test.each(['known', 'unknown'])('a renewal does not replace an import that is %s to its host', (kind) => {
  const { stage, end, start } = cluster();
  const [ash, birch, cedar] = [stage.peer(0), stage.peer(1), stage.peer(2)];
  if (kind === 'unknown') birch.crash('power-off');
  stage.do(ash, { type: 'stack.set', ...IMAGE, blob: blobOf('c') });
  stage.run(5_000);
  for (const peer of [ash, cedar]) peer.crash('power-off');
  if (kind === 'unknown') birch.start();
  stage.run(60_000);
  end(birch, start, CHANGED);
  expect(stackOn(birch).blob).toBe(kind === 'known' ? blobOf('c') : CHANGED.blob);
  for (const peer of [ash, cedar]) peer.start();
  stage.run(60_000);
  for (const peer of stage.peers) expect(stackOn(peer).blob).toBe(blobOf('c'));
});
