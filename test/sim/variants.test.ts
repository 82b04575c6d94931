import { expect, test } from 'vitest';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import { PAUSES_MS } from '../../src/deploys/variants/plan-variants.ts';
import type { PeerFacts } from '../../src/facts.ts';
import type { ProcessType, ReleaseId } from '../../src/ids.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { unitOf } from '../../src/prng.ts';
import { variantProblems } from '../../src/monitoring/problems/checks/variants.ts';
import { VariantStage } from './variant-stage.ts';
import { lastDeployMs, whyNotRepeat } from '../../src/deploys/variants/slug-history.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 4) }, (_, at) => at + 1);

function deployed(seed?: number) {
  const stage = new VariantStage(seed);
  return { stage, pc: stage.peer(0), app: stage.deployed('blog', 1) };
}

function expectToSurvive({ stage, pc, app }: ReturnType<typeof deployed>) {
  pc.crash('power-off');
  stage.work(90);
  expect(stage.up(app)).toHaveLength(1);
}

test('one Pi builds the release, without a new release or a restart', () => {
  const { stage, pc, app } = deployed();
  const { current } = stage.app(pc, app);
  stage.work(60);
  expect([stage.builders.length, stage.starts(), stage.app(pc, app).current]).toEqual([1, 1, current]);
  expectToSurvive({ stage, pc, app });
});

test('neither load nor scaling puts a dyno on a variant, and a feature ends its use', () => {
  const { stage, pc, app } = deployed();
  stage.work(30);
  stage.do(pc, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 4 }] });
  stage.work(150);
  expect([stage.starts(pc), stage.starts()]).toEqual([4, 4]);
  stage.do(pc, { type: 'app.update', app, features: { 'one-architecture': true } });
  stage.work(2);
  pc.crash('power-off');
  stage.work(90);
  expect([stage.up(app), stage.missing(stage.peer(1))]).toEqual([[], []]);
});

test.each(['deploy', 'failed build'])(
  'a build is not repeated after a later %s, even after a rollback',
  (later) => {
    const { stage, pc, app } = deployed();
    const now = () => stage.app(pc, app);
    const old = now().recent.slugs[0]!.slug;
    expect(whyNotRepeat(now(), old)).toContain('not built for several');
    const recipe = {
      afterMs: lastDeployMs(now()),
      layout: null,
      buildpacks: [],
      request: { isFolder: true },
    };
    const slug = { ...old, deploy: 'own', recipe };
    stage.do(pc, { type: 'release.deploy', app, slug, description: '' });
    const to = now().current as ReleaseId;
    expect(whyNotRepeat(now(), slug)).toBeNull();
    const build = { build: 'next', commit: null, buildpacks: [], output: null, release: null, startedAt: 0 };
    if (later === 'deploy') stage.deploy(pc, app, 'two');
    else stage.do(pc, { type: 'build.record', app, status: 'failed', ...build });
    stage.do(pc, { type: 'release.rollback', app, to });
    expect(whyNotRepeat(now(), slug)).toContain('only the latest build');
  },
);

test('a rollback reuses its variant, which the collector keeps', () => {
  const { stage, pc, app } = deployed();
  const to = stage.app(pc, app).current as ReleaseId;
  stage.work(30);
  const first = stage.app(pc, app).recent.variants[0]?.variant.id;
  stage.deploy(pc, app, 'two');
  stage.work(30);
  expect([...blobsInReach(pc.state.fold.view)]).toContain(first);
  stage.do(pc, { type: 'release.rollback', app, to });
  expect(stage.missing(pc)).toEqual([]);
});

test('a dyno that is pinned to a Pi keeps the old release until the variant is ready', () => {
  const { stage, pc, app } = deployed();
  const pi = stage.peer(1);
  stage.do(pc, {
    type: 'formation.pin',
    app,
    process: 'web' as ProcessType,
    pin: { peer: pi.peer, devices: [] },
  });
  stage.work(60);
  stage.deploy(pc, app, 'two');
  stage.work(10);
  expect(stage.up(app)).toEqual([`${pi.name} web.1`]);
  stage.work(60);
  expect([...pi.state.dynos.values()].map(({ slot }) => slot.release)).toEqual([stage.app(pc, app).current]);
});

test.each(['fails', 'kills its host'])('a build that %s is given up until the next release', (fault) => {
  const { stage, pc, app } = deployed();
  Object.assign(stage, { failsBuilds: true, haste: 100_000 });
  for (let round = 0; round < 20; round += 1) {
    stage.work(10);
    if (fault === 'fails') continue;
    stage.builders.at(-1)?.crash('power-off');
    stage.builders.at(-1)?.start();
  }
  expect([stage.builders.length, new Set(stage.builders).size]).toEqual([PAUSES_MS.length, 2]);
  expect(variantProblems(pc.state.fold.view, peerStatusesIn(pc.state))).toMatchObject([
    { severity: 'warning' },
  ]);
  stage.failsBuilds = false;
  stage.set(pc, app, 'A', 1);
  stage.work(40);
  expect(stage.missing(pc)).toEqual([]);
});

test('peers agree on one variant after both sides of a split have built it', () => {
  const { stage, pc, app } = deployed();
  for (const peer of stage.peers) stage.split([peer]);
  stage.work(120);
  stage.heal();
  stage.work(90);
  expect(stage.builders).toHaveLength(2);
  expect(stage.app(pc, app).recent.variants).toHaveLength(1);
  for (const peer of stage.peers) expect(stage.app(peer, app).recent).toEqual(stage.app(pc, app).recent);
});

test('doctor says why no host begins', () => {
  const { pc } = deployed();
  const why = (change: Partial<PeerFacts>) => {
    const peers = peerStatusesIn(pc.state).map((each) => ({
      ...each,
      facts: each.facts && { ...each.facts, ...change },
    }));
    return variantProblems(pc.state.fold.view, peers)[0]?.message;
  };
  expect(why({ capacity: { memoryMiB: 400, cpus: 4 } })).toContain('too little memory');
  expect(why({ runtimeDown: 'Docker has no stack image yet' })).toContain('cannot start dynos');
  expect(why({ arch: 'x64' })).toBeUndefined();
});

test.each(SEEDS)('the app survives its PC after deploys, power cuts and splits (seed %i)', (seed) => {
  const { stage, pc, app } = deployed(seed);
  stage.haste = 10_000;
  for (let round = 0; round < 6; round += 1) {
    const draw = (what: string, count: number) => Math.floor(unitOf(`${seed} ${round} ${what}`) * count);
    const victim = stage.peer(draw('victim', 3));
    if (draw('deploy', 2) === 0) stage.deploy(pc, app, `round ${round}`);
    stage.work(1 + draw('calm', 25));
    if (draw('fault', 2) === 0) stage.split([victim]);
    else victim.crash('power-off');
    stage.work(draw('outage', 60));
    stage.heal();
    if (!victim.isRunning()) victim.start();
  }
  stage.work(120);
  expect(stage.peers.flatMap((peer) => stage.missing(peer))).toEqual([]);
  expectToSurvive({ stage, pc, app });
});
