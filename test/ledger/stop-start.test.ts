import { expect, test } from 'vitest';
import { formationResource, processTypes } from '../../src/api/dynos/formation.ts';
import { jobResource } from '../../src/api/dynos/job.ts';
import { scaleAtStart } from '../../src/api/dynos/stop-start.ts';
import type { Command } from '../../src/ledger/command.ts';
import { toJobSpec } from '../../src/dynos/schedule/job-fields.ts';
import { jobIdOf, jobsOf } from '../../src/ledger/jobs/jobs-of.ts';
import { appId, clusterWithApp, deploy, sync, type TestPeer } from './builders.ts';

function scale(quantities: Record<string, number>): Command {
  const updates = Object.entries(quantities).map(([type, quantity]) => ({ type, quantity }));
  return { type: 'formation.scale', app: appId(1), updates };
}

function declare(...types: readonly string[]): Command {
  return deploy(types.join(), 1, Object.fromEntries(types.map((type) => [type, 'run'])));
}

function atStart(peer: TestPeer): Record<string, number> {
  const formation = processTypes(peer.app()).map((type) => formationResource(peer.app(), type));
  return Object.fromEntries(scaleAtStart(formation).map(({ type, quantity }) => [type, quantity]));
}

const RUN = [declare('web', 'worker'), scale({ web: 3, worker: 2 })];
const STOP = scale({ web: 0, worker: 0 });
const RESIZE: Command = {
  type: 'formation.scale',
  app: appId(1),
  updates: [{ type: 'web', size: 'standard-2x' }],
};

test.each<[string, Command[], object]>([
  ['restores the scale', [...RUN, STOP], { web: 3, worker: 2 }],
  [
    'restores the scale after a second stop and a resize',
    [...RUN, STOP, STOP, RESIZE],
    { web: 3, worker: 2 },
  ],
  ['leaves a running app alone', [...RUN, STOP, scale({ web: 1 })], {}],
  ['leaves out a type that was off before the stop', [...RUN, scale({ worker: 0 }), STOP], { web: 3 }],
  ['forgets an earlier stop', [...RUN, STOP, scale({ web: 1 }), scale({ web: 0 })], { web: 1 }],
  ['leaves out a type that a deploy has removed', [...RUN, STOP, declare('web')], { web: 3 }],
  ['runs the only type of an app that never ran', [declare('worker')], { worker: 1 }],
  ['does not choose among several workers', [declare('worker', 'clock')], {}],
])('a start %s', (_, commands, expected) => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  for (const command of commands) peer.run(command);
  expect(atStart(peer)).toEqual(expected);
});

test('peers agree on the scale after stops on both sides of a split', () => {
  const [a, b] = clusterWithApp(2) as [TestPeer, TestPeer];
  for (const command of RUN) a.run(command);
  sync(a, b);
  b.run(scale({ web: 5 }));
  for (const peer of [a, b]) peer.run(STOP);
  sync(a, b);
  expect(atStart(a)).toEqual(atStart(b));
  expect([3, 5]).toContain(atStart(a)['web']);
});

const pause = (isPaused: boolean): Command => ({ type: 'job.pause', app: appId(1), isPaused });
const BY_STOP = { type: 'job.pause', app: appId(1), isPaused: true, byStop: true } as const;
const BY_START = { ...BY_STOP, isPaused: false };
const JOB: Command = {
  type: 'job.add',
  app: appId(1),
  job: jobIdOf('mail'),
  spec: toJobSpec({ schedule: '@daily', command: 'mail' }, 'forbid'),
};

test.each<[string, Command[], boolean]>([
  ['pause at a stop', [JOB, BY_STOP, STOP], true],
  ['pause if they are added to a stopped app', [BY_STOP, STOP, JOB], true],
  ['resume at a start', [JOB, BY_STOP, BY_STOP, BY_START], false],
  ["keep a user's earlier pause", [JOB, pause(true), BY_STOP, BY_START], true],
  ["keep a user's later pause", [JOB, BY_STOP, pause(true), BY_START], true],
  ['resume by hand in a stopped app', [JOB, BY_STOP, STOP, pause(false)], false],
  ['run in an app that is scaled to zero', [JOB, STOP], false],
  ['stay paused in an app that is only scaled up', [JOB, BY_STOP, STOP, scale({ web: 1 })], true],
  ['run if they are added after that', [BY_STOP, STOP, scale({ web: 1 }), JOB], false],
])('jobs %s', (_, commands, isPaused) => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  for (const command of [...RUN, ...commands]) peer.run(command);
  expect(jobsOf(peer.app()).map((job) => job.pause?.isPaused === true)).toEqual([isPaused]);
});

test.each<[string, Command[]]>([
  ['click Start', [BY_STOP, STOP]],
  ['kith schedule:resume', [BY_STOP, STOP, scale({ web: 1 })]],
  ['kith schedule:resume', [pause(true), BY_STOP, STOP]],
])('a paused job advises "%s" where that is the next step', (advice, commands) => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  for (const command of [...RUN, JOB, ...commands]) peer.run(command);
  const status = { runs: [], problem: null, now: 0 };
  const problems = jobsOf(peer.app()).map(
    (job) => jobResource(peer.view, [], peer.app(), job, status).problem,
  );
  expect(problems).toEqual([expect.stringContaining(advice)]);
});

test("a user's pause outlasts a stop and a start on the other side of a split", () => {
  const [a, b] = clusterWithApp(2) as [TestPeer, TestPeer];
  a.run(pause(true));
  for (const command of [BY_STOP, BY_START]) b.run(command);
  sync(a, b);
  expect([a, b].map((peer) => peer.app().jobPause?.isPaused)).toEqual([true, true]);
});
