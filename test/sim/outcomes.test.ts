import { expect, test } from 'vitest';
import { Random } from './random.ts';
import type { ProcessType } from '../../src/ids.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { judgeAnswers, NO_ANSWERS } from '../../src/outcomes/judge/step-answers.ts';
import { releaseProblems } from '../../src/monitoring/problems/checks/work.ts';
import { warningOf } from '../../src/ledger/outcomes/outcome-of.ts';
import { OutcomeStage } from './outcome-stage.ts';
import { SILENCE } from '../../src/lib/reports/answer-status.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 2) }, (_, at) => at + 1);

test('a release is live once it has stayed up, and later crashes do not change that', () => {
  const stage = new OutcomeStage(2);
  expect(stage.outcomes()).toEqual(['pending']);
  stage.reach('live', 12_000);
  stage.crashAfterMs = 1_000;
  stage.run(60_000);
  expect(stage.outcomes()).toEqual(['live']);
});

test.each([1, 3])('crashes after five seconds fail a release until it recovers (%i hosts)', (peers) => {
  const stage = new OutcomeStage(peers);
  stage.crashAfterMs = 5_000;
  stage.reach('failed crash', 45_000);
  stage.run(60_000);
  stage.crashAfterMs = Infinity;
  stage.reach('live', 400_000);
  expect(stage.release(stage.peer(0)).launches).toHaveLength(2);
});

test("a config change whose check fails beside the old dyno is recorded without the check's output", () => {
  const stage = new OutcomeStage(1);
  const [peer, app] = [stage.peer(0), stage.id];
  const setting = {
    probe: { tag: 'command', command: 'check' },
    intervalMs: 2_000,
    startPeriodMs: 0,
  } as const;
  stage.do(peer, { type: 'check.set', app, process: 'web', setting });
  stage.reach('live', 60_000);
  const old = [...peer.state.dynos.keys()];
  peer.runtime.health.isSick = ({ dyno }) => !old.includes(dyno);
  stage.set(peer, app, 'BROKEN', 1);
  stage.reach('failed health_check', 120_000);
  expect(stage.release(peer).launches?.[0]?.failure?.reason).toBe('web.1 never passed its health check');
});

test('a release is idle without dynos, and fails while they have no room', () => {
  const stage = new OutcomeStage(1);
  const scale = (quantity: number): unknown =>
    stage.do(stage.peer(0), {
      type: 'formation.scale',
      app: stage.id,
      updates: [{ type: 'web', quantity, size: 'Performance-L' }],
    });
  scale(0);
  stage.run(20_000);
  expect(stage.outcomes()).toEqual(['idle']);
  scale(10);
  stage.reach('failed unplaced', 70_000);
  scale(1);
  stage.reach('live', 60_000);
});

test('a live canary is judged again when it is promoted', () => {
  const stage = new OutcomeStage(1);
  const [peer, app] = [stage.peer(0), stage.id];
  stage.do(peer, { type: 'canary.set', app, release: null, percent: 50 });
  stage.deploy(peer, app, 'two');
  stage.reach('live', 20_000);
  stage.do(peer, { type: 'canary.promote', app });
  expect(stage.outcomes()).toEqual(['pending']);
  stage.reach('live', 20_000);
});

test('an app in maintenance that soon sleeps becomes live', () => {
  const stage = new OutcomeStage(1);
  stage.do(stage.peer(0), { type: 'app.update', app: stage.id, maintenance: true });
  stage.do(stage.peer(0), { type: 'formation.autosleep', app: stage.id, after: 3 });
  expect(stage.reach('live', 60_000)).toBeGreaterThan(0);
});

test.each(SEEDS)(
  'all peers reach the true outcome although the judge dies, stalls or is cut off (seed %i)',
  (seed) => {
    const stage = new OutcomeStage(3, seed);
    const random = new Random(seed);
    for (const [round, fault] of ['die', 'stall', 'split'].entries()) {
      const isBroken = (seed + round) % 2 === 0;
      stage.crashAfterMs = isBroken ? random.between(500, 4_000) : Infinity;
      stage.deploy(stage.peer(0), stage.id, fault);
      stage.run(random.between(1_000, 6_000));
      const judge = stage.peers.find(({ duties }) => duties.length > 0) ?? stage.peer(0);
      if (fault === 'die') judge.crash('agent-down');
      if (fault === 'stall') judge.stall(15_000);
      if (fault === 'split') stage.split([judge]);
      stage.run(20_000);
      if (fault === 'die') judge.start();
      stage.heal();
      stage.run(15_000);
      stage.reach(isBroken ? 'failed crash' : 'live', 120_000);
      expect(stage.outcomes()).toHaveLength(1);
    }
  },
);

test('a judge whose disk is full hands over, unless all disks are', () => {
  const stage = new OutcomeStage(2);
  const judges = () => stage.peers.filter(({ duties }) => duties.some(({ kind }) => kind === 'launch'));
  const disk = { freeMiB: 0, totalMiB: 9_000, trouble: 'full' } as const;
  stage.until('a peer judges', () => judges().length === 1, 5_000);
  for (let full = 0; full < 2; full += 1) {
    const [judge] = judges();
    judge?.dispatch({ tag: 'resources', disk, memoryUsedMiB: 1 });
    stage.run(2_000);
    expect(judges().map((each) => each === judge)).toEqual([false]);
  }
});

/** An app whose first release is live. `change` makes the next one, which gives Kith this status. */
function answering(first: number | null, { peers = 1, seed = 1, isChecked = true } = {}) {
  const stage = new OutcomeStage(peers, seed);
  const peer = stage.peer(0);
  stage.status = first;
  stage.lookEveryMs = 500;
  stage.do(peer, { type: 'settings.set', changes: { 'check-releases': isChecked } });
  stage.reach('live', 15_000);
  const change = (status: number | null): void => {
    [stage.oldStatus, stage.status] = [stage.status, status];
    stage.deploy(peer, stage.id, stage.release(peer).label);
    stage.reach('pending', 5_000);
  };
  return { stage, peer, change };
}

test('a healthy release costs one request to each dyno and one op, and is then left alone', () => {
  const { stage, peer, change } = answering(200, { peers: 3 });
  stage.visit({ '/': 200 }, 3);
  stage.questions.ask = 0;
  change(200);
  stage.visit({ '/': 200 }, 12 * 60);
  expect(stage.outcomes()).toEqual(['live']);
  const { read } = stage.questions;
  stage.visit({ '/': 500 }, 60);
  expect(stage.questions).toEqual({ ask: 1, askOld: 1, read });
  expect(stage.release(peer).launches).toHaveLength(1);
});

test.each(SEEDS)('errors fail a release and a useless fix, but not a good one (seed %i)', (seed) => {
  const { stage, peer, change } = answering(401, { peers: 3, seed });
  for (const status of [500, 500]) {
    change(status);
    // The first release still serves.
    stage.oldStatus = 401;
    stage.reach('failed errors', 40_000);
    expect(stage.release(peer).launches).toMatchObject([
      { failure: { reason: expect.stringContaining('500') } },
    ]);
  }
  stage.status = null;
  stage.run(200_000);
  expect(stage.outcomes()).toEqual(['failed errors']);
  change(200);
  stage.reach('live', 70_000);
});

test.each([
  [404, 404],
  [500, 500],
  [null, null],
  [SILENCE, SILENCE],
  [200, 401],
  [200, null],
])('the status %s and then %s causes nothing', (first, second) => {
  const { stage, peer, change } = answering(first);
  change(second);
  stage.reach('live', 15_000);
  stage.run(120_000);
  expect(stage.release(peer).launches).toHaveLength(1);
});

test.each([
  [200, 'live'],
  [503, 'failed errors'],
  [SILENCE, 'failed errors'],
])('a release may say 503 for minutes, and with %i is then %s', (status, outcome) => {
  const { stage, change } = answering(200);
  change(503);
  stage.run(8 * 60_000);
  expect(stage.outcomes()).toEqual(['pending']);
  stage.status = status;
  stage.reach(outcome, 4 * 60_000);
});

test('a first release that warmed up slowly still sets the standard', () => {
  const { stage, change } = answering(503);
  stage.status = 200;
  stage.run(60_000);
  change(500);
  stage.reach('failed errors', 40_000);
});

test('a release in maintenance is asked only afterwards', () => {
  const { stage, peer, change } = answering(200);
  stage.do(peer, { type: 'app.update', app: stage.id, maintenance: true });
  stage.questions.ask = 0;
  change(500);
  stage.run(120_000);
  expect([stage.outcomes(), stage.questions.ask]).toEqual([['live'], 0]);
  stage.do(peer, { type: 'app.update', app: stage.id, maintenance: false });
  stage.reach('failed errors', 40_000);
});

test.each([true, false])(
  "visitors' errors have their own cause, and count once (checked: %s)",
  (isChecked) => {
    const { stage, peer, change } = answering(200, { peers: 2, isChecked });
    stage.visit({ '/a': 200, '/b': 200 }, 1);
    stage.questions.ask = 0;
    change(200);
    stage.run(60_000);
    stage.visit({ '/a': 500, '/b': 500, '/scan': 404 }, 30);
    expect(stage.outcomes()).toEqual(['failed visitor_errors']);
    stage.visit({ '/a': 200 }, 40);
    stage.visit({ '/a': 500, '/b': 500 }, 60);
    expect(stage.outcomes()).toEqual(['live']);
    expect(stage.release(peer).launches).toHaveLength(3);
    expect(stage.questions.ask).toBe(Number(isChecked));
  },
);

test.each<[Record<string, number>, string | undefined]>([
  [{ '/a': 500, '/a?b': 500 }, 'Visitors get 500 from /a, which worked before'],
  [{ '/': 503 }, 'Visitors get 503 from /, which worked before'],
  [{ '/a': 404, '/': 200 }, 'Visitors get 404 from /a, which worked before'],
  [{ '/reset/k3y': 500 }, 'Visitors get 500 from /reset/*, which worked before'],
  [{ '/team/jane-doe': 500 }, 'Visitors get 500 from /team/*, which worked before'],
  [{ '/a': 403, '/': 200 }, 'Visitors get 403 from /a, which worked before'],
  [{ '/new': 500, '/': 200 }, 'Many visitors get 500, which they did not before'],
  [{ '/old': 500, '/': 200 }, undefined],
  [{ '/scan': 501, '/': 200 }, undefined],
  [{ '/app.js': 404, '/reset/k3y': 404, '/scan': 404 }, undefined],
])('visits like %o fail nothing, and the warning is: %s', (pages, reason) => {
  const { stage, peer, change } = answering(200, { isChecked: false });
  const warning = () => warningOf(stage.app(peer, stage.id), stage.release(peer))?.reason;
  const before = {
    '/': 200,
    '/a': 200,
    '/a?b': 200,
    '/app.js': 200,
    '/reset/k3y': 200,
    '/team/jane-doe': 200,
  };
  stage.visit({ ...before, '/old': 500 }, 2);
  change(200);
  // The first reading of the log comes before the new dynos serve.
  stage.run(1_000);
  stage.visit(pages, 90);
  expect([stage.outcomes(), warning()]).toEqual([['live'], reason]);
  stage.visit(before, 60);
  expect([warning(), peer.duties]).toEqual([undefined, []]);
});

test('errors that begin minutes after a release are told, unless the old one had them too', () => {
  const { stage, peer, change } = answering(200);
  const warning = () => warningOf(stage.app(peer, stage.id), stage.release(peer))?.reason;
  stage.visit({ '/': 200 }, 10);
  change(200);
  stage.visit({ '/': 200 }, 240);
  stage.visit({ '/': 503 }, 90);
  expect(warning()).toBe('Many visitors get 503, which they did not before');
  change(200);
  stage.visit({ '/new': 500 }, 90);
  expect(warning()).toBeUndefined();
});

test('a few good visits before a release do not make the errors of other pages new', () => {
  const { stage, peer, change } = answering(200);
  stage.visit({ '/': 200 }, 2);
  change(200);
  stage.visit({ '/': 200, '/unseen': 500 }, 90);
  expect(warningOf(stage.app(peer, stage.id), stage.release(peer))).toBeUndefined();
});

test('a front page that turns into a 404 is told, also after a change of config, until a day has passed', () => {
  const { stage, peer, change } = answering(200);
  const problems = () => releaseProblems(stage.app(peer, stage.id));
  change(404);
  stage.reach('live', 15_000);
  expect(problems()).toMatchObject([
    { id: 'release_suspect', hint: expect.stringContaining('kith rollback') },
  ]);
  stage.oldStatus = 404;
  stage.set(peer, stage.id, 'OTHER', 1);
  stage.run(15_000);
  expect(problems()).toHaveLength(1);
  stage.lookEveryMs = 600_000;
  stage.run(25 * 3_600_000);
  expect(problems()).toEqual([]);
});

test.each([
  [500, 500, 'live'],
  [500, 503, 'live'],
  [503, 503, 'live'],
  [503, 500, 'failed errors'],
])('if the old dyno now gives %i and the new one %i, the release is %s', (old, status, outcome) => {
  const { stage, change } = answering(200);
  stage.status = old;
  change(status);
  stage.reach(outcome, 40_000);
  expect(stage.outcomes()).toEqual([outcome]);
});

test("if the old dyno has stopped first, its last visitor's answer counts", () => {
  const { stage, peer, change } = answering(200);
  stage.do(peer, { type: 'formation.singleton', app: stage.id, process: 'web' as ProcessType, on: true });
  stage.run(60_000);
  stage.visit({ '/': 500 }, 1);
  stage.status = null;
  change(500);
  expect(stage.reach('live', 15_000)).toBeGreaterThan(0);
});

test('connections that a dyno closes count as errors of visitors, after the time to warm up', () => {
  const { stage, change } = answering(200, { isChecked: false });
  stage.visit({ '/': 200 }, 1);
  change(200);
  stage.visit({ '/': 503 }, 9 * 60, 'H13');
  expect(stage.outcomes()).toEqual(['live']);
  stage.visit({ '/': 503 }, 3 * 60, 'H13');
  expect(stage.outcomes()).toEqual(['failed visitor_errors']);
});

test.each([
  [1, 'open'],
  [3, 'failing'],
])("after %i hours of 503, the verdict on a site's app with data is %s", (hours, tag) => {
  const { stage, peer } = answering(200);
  const app = {
    ...stage.app(peer, stage.id),
    ordered: {},
    attachments: new Map([['db', {}]]),
  } as unknown as App;
  const sight = { view: peer.state.fold.view, app, release: stage.release(peer), peers: [], steadyMs: 1 };
  const errors = { status: 503, firstAt: 0, lastAt: hours * 3_600_000, plain: null };
  expect(judgeAnswers({ ...NO_ANSWERS, mustAnswer: true, errors }, sight, errors.lastAt).tag).toBe(tag);
});
