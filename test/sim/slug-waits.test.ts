import { expect, test } from 'vitest';
import type { ProcessType } from '../../src/ids.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { OutcomeStage } from './outcome-stage.ts';
import { SingletonStage } from './singleton-stage.ts';
import { dynoProblems } from '../../src/monitoring/problems/checks/apps.ts';

/** A dyno that stops first, on a host that cannot download its second release. */
function awaitSecondRelease() {
  const stage = new OutcomeStage(3);
  const [at, host, app] = [stage.peer(0), stage.peer(1), stage.id];
  const pin = { peer: host.peer, devices: [] };
  stage.do(at, { type: 'formation.pin', app, process: 'web' as ProcessType, pin });
  stage.do(at, { type: 'formation.singleton', app, process: 'web' as ProcessType, on: true });
  stage.run(60_000);
  stage.reach('live', 60_000);
  const first = stage.release(at).slug?.id;
  host.runtime.faults.failsFetches = true;
  stage.deploy(at, app, 'two');
  stage.run(30_000);
  const running = () => [...host.runtime.processes.values()].map(({ life }) => life.slot.slug);
  const problems = () =>
    dynoProblems(at.state.fold.view, peerStatusesIn(at.state), [], 0).map(({ id }) => id);
  return { stage, at, host, first, running, problems };
}

test('the last live release runs until the next one arrives, also after a crash and a reboot', () => {
  const { stage, at, host, first, running, problems } = awaitSecondRelease();
  expect([running(), problems()]).toEqual([[first], ['release_not_fetched']]);
  for (const dyno of host.runtime.processes.keys()) host.runtime.crash(dyno);
  stage.run(30_000);
  expect(running()).toEqual([first]);
  host.crash('power-off');
  host.start();
  stage.run(90_000);
  expect(running()).toEqual([first]);
  host.runtime.faults.failsFetches = false;
  stage.run(120_000);
  expect([running(), problems()]).toEqual([[stage.release(at).slug?.id], []]);
});

test('a return to the running slug ends the wait', () => {
  const { stage, at, first, running, problems } = awaitSecondRelease();
  stage.deploy(at, stage.id, 'one');
  stage.run(60_000);
  expect([running(), problems()]).toEqual([[first], []]);
});

test('a drained singleton runs until another host has its slug', () => {
  const stage = new SingletonStage(3);
  const drained = stage.holder();
  for (const peer of stage.peers.filter((each) => each !== drained)) {
    Object.assign(peer.runtime.faults, { failsFetches: true, slowFetchMs: 3_000 });
    peer.disk.blobs.clear();
  }
  drained.dispatch({ tag: 'draining', on: true });
  stage.run(60_000);
  expect([stage.holder().name, stage.tokens.length]).toEqual([drained.name, 1]);
  for (const { runtime } of stage.peers) runtime.faults.failsFetches = false;
  stage.until('it has moved', () => stage.tokens.length === 2, 400_000);
  expect(stage.holder().name).not.toBe(drained.name);
});
