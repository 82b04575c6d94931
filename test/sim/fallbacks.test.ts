import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { fallbackFields } from '../../src/api/deploys/fallback.ts';
import type { BlobId, ProcessType } from '../../src/ids.ts';
import { holdOf } from '../../src/ledger/outcomes/standing.ts';
import { isTestDyno } from '../../src/lib/names/test-dyno.ts';
import { sleepsHere } from '../../src/peer/dynos/sleep-part.ts';
import { FallbackStage, FLAWS, KINDS } from './fallback-stage.ts';
import { Random } from './random.ts';
import { isUndeployed } from '../../src/ledger/outcomes/is-undeployed.ts';
import { FEATURES } from './features.ts';
import { hasNewestAddonVars, runningConfig } from '../../src/ledger/traffic/addon-changes.ts';
import { currentRelease } from '../../src/ledger/releases/current-release.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 4) }, (_, at) => at + 1);
const FIRST = ['web.1 good 1', 'worker.1 good 1'];
const WORKER = 'worker' as ProcessType;

test('a good release gets the visitors at once, and the old dyno stands by until it is live', () => {
  const stage = new FallbackStage(2);
  stage.ship('good');
  stage.until('the new dyno is up', () => stage.running().includes('web.1 good 2'), 5_000);
  stage.run(500);
  expect(stage.peers.map((peer) => stage.routed(peer))).toEqual([['good 2'], ['good 2']]);
  stage.run(5_000);
  expect(stage.running()).toEqual(['web.1 good 1', 'web.1 good 2', 'worker.1 good 2']);
  stage.reach('live');
  expect([stage.running(), stage.gapMsMax]).toEqual([['web.1 good 2', 'worker.1 good 2'], 0]);
});

test.each(FLAWS)(
  'the last live release outlasts the flaw "%s", a lost host, a power cut and a scale-up',
  (flaw) => {
    const stage = new FallbackStage(3);
    const bad = stage.ship(flaw);
    stage.reach('held');
    expect(stage.running()).toEqual(FIRST);
    expect(stage.visited.has(bad)).toBe(flaw === 'late' || flaw === 'worker');
    expect(stage.gapMsMax).toBeLessThanOrEqual(flaw === 'late' ? 500 : 0);
    stage.visited.clear();
    stage.hostOfWeb().crash('host-down');
    stage.run(30_000);
    expect(stage.running()).toEqual(FIRST);
    for (const peer of stage.peers) peer.crash('power-off');
    for (const peer of stage.peers) peer.start();
    stage.run(30_000);
    stage.scale({ web: 2 });
    stage.run(10_000);
    expect([stage.running(), [...stage.visited]]).toEqual([
      FIRST.toSpliced(1, 0, 'web.2 good 1'),
      ['good 1'],
    ]);
  },
);

test.each(['deaf', 'silent'] as const)(
  'a takeover or reboot before the outcome of a %s release starts the old one',
  (flaw) => {
    const stage = new FallbackStage(3);
    stage.ship(flaw);
    stage.run(3_000);
    stage.hostOfWeb().crash('host-down');
    stage.run(15_000);
    expect(stage.routed()).toEqual(['good 1']);
    for (const peer of stage.peers) peer.crash('power-off');
    for (const peer of stage.peers) peer.start();
    stage.run(30_000);
    expect([stage.routed(), [...stage.visited], stage.shop.heldBack]).toEqual([
      ['good 1'],
      ['good 1'],
      undefined,
    ]);
  },
);

test('more bad releases than the slugs that are kept do not push out the last live one', () => {
  const stage = new FallbackStage(1);
  for (let count = 0; count < 25; count += 1) {
    stage.ship('errors');
    stage.run(2_000);
  }
  stage.reach('held');
  expect([stage.running(), [...stage.visited], stage.gapMsMax]).toEqual([FIRST, ['good 1'], 0]);
});

test('errors stop a rolling replacement, and still fail the release', () => {
  const stage = new FallbackStage(1, { web: 5 });
  const bad = stage.ship('errors');
  stage.run(10_000);
  expect(stage.running().filter((each) => each.startsWith('web') && each.endsWith(bad))).toHaveLength(2);
  stage.reach('held', 30_000);
  expect([...stage.visited]).toEqual(['good 1']);
});

test.each(['crash', 'deaf', 'errors', 'worker'] as const)(
  'a release goes live once the cause of its flaw "%s" has gone',
  (flaw) => {
    const stage = new FallbackStage(2);
    const next = stage.ship(flaw);
    stage.reach('held');
    stage.run(120_000);
    stage.isMended = true;
    stage.reach('live');
    expect([stage.running(), stage.gapMsMax]).toEqual([[`web.1 ${next}`, `worker.1 ${next}`], 0]);
  },
);

test('Kith stops trying after an hour, and has written two ops', () => {
  const stage = new FallbackStage(1);
  stage.ship('late');
  stage.run(3_700_000);
  expect(stage.newest.launches?.map(({ hold }) => hold?.stage)).toEqual(['held', 'ended']);
  expect([stage.lives().length, stage.at.duties]).toEqual([2, []]);
});

test('a release that passes only as a test dyno is not tried again', () => {
  const stage = new FallbackStage(1);
  stage.at.runtime.onStart = ({ slot, dyno }) => {
    if (slot.command === 'late 2' && slot.type === 'web' && !isTestDyno(slot))
      stage.sim.clock.after(2_000, () => stage.at.runtime.crash(dyno));
  };
  stage.ship('late');
  stage.reach('ended');
  expect([holdOf(stage.newest)?.round, stage.running()]).toEqual([0, FIRST]);
});

test('an app sleeps after a bad release, and wakes with the last live one', () => {
  const stage = new FallbackStage(1);
  stage.do(stage.at, { type: 'formation.autosleep', app: stage.id, after: 5 });
  stage.run(60_000);
  stage.ship('errors');
  stage.reach('held');
  stage.run(120_000);
  expect([sleepsHere(stage.at.state, stage.id), stage.running()]).toEqual([true, []]);
  stage.at.dispatch({ tag: 'activity', apps: [stage.id] });
  stage.run(3_000);
  expect([stage.running(), [...stage.visited]]).toEqual([FIRST, ['good 1']]);
});

test('the daily restart keeps the last live release', () => {
  const stage = new FallbackStage(1);
  stage.ship('crash');
  stage.reach('held');
  const old = stage
    .lives()
    .filter(({ slot }) => !isTestDyno(slot))
    .map(({ dyno }) => dyno);
  for (const dyno of old) stage.at.dispatch({ tag: 'dyno', dyno, event: { tag: 'cycle' } });
  stage.run(40_000);
  expect([stage.running(), stage.lives().filter(({ dyno }) => old.includes(dyno))]).toEqual([FIRST, []]);
});

test('a singleton goes back without a twin, and gets another attempt only after a fault', () => {
  const stage = new FallbackStage(3);
  stage.do(stage.at, { type: 'formation.singleton', app: stage.id, process: WORKER, on: true });
  stage.run(60_000);
  const workers = () =>
    stage.peers.flatMap(({ runtime }) =>
      [...runtime.processes.values()]
        .filter(({ life }) => life.slot.type === WORKER)
        .map(({ life }) => ({ runtime, life })),
    );
  for (const { runtime } of stage.peers) {
    const { onStart } = runtime;
    runtime.onStart = (life) => {
      if (life.slot.type === WORKER) expect(workers()).toEqual([]);
      onStart(life);
    };
  }
  stage.ship('worker');
  stage.run(300_000);
  stage.isMended = true;
  stage.run(300_000);
  expect([stage.running(), holdOf(stage.newest)?.round]).toEqual([FIRST, 0]);
  for (let crashes = 0; crashes < 2; crashes += 1) {
    for (const { runtime, life } of workers()) runtime.crash(life.dyno);
    stage.run(3_000);
  }
  stage.reach('live');
});

test('a process type that the failed release dropped comes back', () => {
  const stage = new FallbackStage(1);
  assert(stage.newest.slug !== null);
  const slug = { ...stage.newest.slug, processTypes: { web: 'crash 2' } };
  stage.do(stage.at, { type: 'release.deploy', app: stage.id, slug, description: 'No worker' });
  stage.reach('held');
  expect(stage.running()).toEqual(FIRST);
  stage.isMended = true;
  stage.reach('live');
  expect([stage.running(), stage.shop.formation.get(WORKER)?.quantity]).toEqual([['web.1 crash 2'], 0]);
});

test('a release that no host can run is held back', () => {
  const stage = new FallbackStage(1);
  assert(stage.newest.slug !== null);
  const slug = { ...stage.newest.slug, id: 'f'.repeat(64) as BlobId, arch: 'arm64' };
  stage.do(stage.at, { type: 'release.deploy', app: stage.id, slug, description: 'For a Pi' });
  stage.run(1_000);
  stage.at.crash('power-off');
  stage.at.start();
  stage.reach('held', 90_000);
  expect(stage.running()).toEqual(FIRST);
});

test('a full cluster keeps no old dyno, and a lack of room holds no release back', () => {
  const stage = new FallbackStage(1);
  stage.scale({ web: 100 }, 'Standard-2X');
  stage.run(60_000);
  const count = stage.running().length;
  stage.ship('good');
  stage.run(30_000);
  expect(stage.running().filter((each) => each.endsWith('good 1'))).toEqual([]);
  stage.reach('accepted');
  expect(stage.running()).toHaveLength(count);
});

test.each(['errors', 'crash'] as const)(
  'a forced release replaces the old one in spite of its flaw "%s"',
  (flaw) => {
    const stage = new FallbackStage(1);
    const bad = stage.ship(flaw);
    stage.reach('held');
    const { slug } = stage.newest;
    assert(slug !== null);
    stage.do(stage.at, { type: 'release.deploy', app: stage.id, slug, description: 'Again', isForced: true });
    stage.reach('failed');
    expect(stage.running()).toEqual([...(flaw === 'errors' ? [`web.1 ${bad}`] : []), `worker.1 ${bad}`]);
    expect(fallbackFields(stage.shop, stage.newest)).toEqual({});
    stage.ship('crash');
    stage.reach('held');
    expect(stage.routed()).toEqual([flaw === 'errors' ? bad : 'good 1']);
  },
);

test('a canary that begins after a failure does not take the failed release', () => {
  const stage = new FallbackStage(1);
  stage.ship('errors');
  stage.reach('held');
  stage.do(stage.at, { type: 'canary.set', app: stage.id, release: null, percent: 50 });
  stage.run(10_000);
  expect(stage.running()).toEqual(FIRST);
  stage.ship('worker');
  stage.reach('live');
  stage.do(stage.at, { type: 'canary.promote', app: stage.id });
  stage.reach('held');
  expect(stage.running()).toEqual(FIRST);
});

test('a host that was cut off does not overrule the others, who saw a singleton crash', () => {
  const stage = new FallbackStage(3);
  stage.do(stage.at, { type: 'formation.singleton', app: stage.id, process: WORKER, on: true });
  stage.run(60_000);
  const lone = stage.peers.findLast(({ state }) =>
    state.dynos.values().every(({ slot }) => slot.type !== WORKER),
  );
  stage.ship('worker');
  stage.run(500);
  stage.split([lone!]);
  stage.run(90_000);
  stage.heal();
  stage.run(300_000);
  expect(stage.running()).toEqual(FIRST);
});

test('a worker whose host was away during the deploy can still fail the release', () => {
  const stage = new FallbackStage(3);
  const pin = { peer: stage.peer(2).peer, devices: [] };
  stage.do(stage.at, { type: 'formation.pin', app: stage.id, process: WORKER, pin });
  stage.peer(2).crash('power-off');
  stage.run(30_000);
  stage.ship('worker');
  stage.reach('accepted');
  stage.peer(2).start();
  stage.reach('held');
  expect(stage.running()).toEqual(FIRST);
});

test.each(['crash', 'worker'])(
  'a failing worker holds nothing back if the old release has the flaw "%s"',
  (flaw) => {
    const stage = new FallbackStage(1);
    stage.flawOf = ({ command }) => (command === 'good 1' ? flaw : undefined);
    for (const { dyno } of stage.lives()) stage.at.runtime.crash(dyno);
    stage.ship('worker');
    stage.reach('accepted', 120_000);
    stage.ship('worker');
    stage.reach('failed');
    expect([stage.routed(), isUndeployed(stage.shop, stage.newest)]).toEqual([['worker 3'], false]);
  },
);

test('a bad release right after a rollback does not undo it', () => {
  const stage = new FallbackStage(1);
  const to = stage.newest.id;
  stage.ship('good');
  stage.reach('live');
  stage.do(stage.at, { type: 'release.rollback', app: stage.id, to });
  stage.run(3_000);
  stage.ship('crash');
  stage.reach('held');
  expect([stage.running(), stage.gapMsMax]).toEqual([FIRST, 0]);
});

test.each([1, 2, 3])('no host avoids the last live release for the crashes of another (seed %i)', (seed) => {
  const stage = new FallbackStage(2, { seed });
  stage.ship('late');
  stage.reach('held');
  const avoided = stage.peers.flatMap(({ state }) => [...state.placement.resting.keys()]);
  expect(avoided.filter((slot) => slot.endsWith('/web.1'))).toEqual([]);
});

test.each(['deaf', 'silent'] as const)('a drain ends without a gap while a %s release is pending', (flaw) => {
  const stage = new FallbackStage(3);
  const host = stage.hostOfWeb();
  stage.ship(flaw);
  stage.run(3_000);
  host.dispatch({ tag: 'draining', on: true });
  stage.run(45_000);
  expect([host.state.dynos.size, stage.routed(), stage.gapMsMax]).toEqual([0, ['good 1'], 0]);
});

test('new vars of an add-on reach the last live release, and leave the failed code held back', () => {
  const stage = new FallbackStage(1);
  const [create] = FEATURES['addon']?.(stage, stage.id).on ?? [];
  assert(typeof create === 'object' && create.type === 'addon.create');
  stage.do(stage.at, create);
  stage.run(30_000);
  stage.ship('late');
  stage.reach('held');
  stage.visited.clear();
  stage.do(stage.at, {
    type: 'addon.config',
    app: stage.id,
    addon: create.addon,
    config: { REDIS_URL: Uint8Array.of(3, 9) },
  });
  stage.run(40_000);
  expect([stage.newest.cause, stage.running(), [...stage.visited]]).toEqual(['addon', FIRST, ['good 1']]);
  expect(runningConfig(stage.shop, currentRelease(stage.shop)!)).toEqual(new Map(stage.newest.config));
  for (const { slot } of stage.lives()) expect(hasNewestAddonVars(stage.shop, slot)).toBe(true);
});

test('a failing worker does not undo a rollback', () => {
  const stage = new FallbackStage(1);
  const to = stage.newest.id;
  stage.ship('good');
  stage.reach('live');
  stage.flawOf = ({ command }) => (command === 'good 1' ? 'worker' : undefined);
  stage.do(stage.at, { type: 'release.rollback', app: stage.id, to });
  stage.reach('failed');
  expect(stage.routed()).toEqual(['good 1']);
});

test('a forced release whose web dynos work is the fallback of the next', () => {
  const stage = new FallbackStage(1);
  stage.ship('worker');
  stage.do(stage.at, {
    type: 'release.deploy',
    app: stage.id,
    slug: stage.newest.slug!,
    description: 'Again',
    isForced: true,
  });
  stage.reach('accepted');
  stage.ship('crash');
  stage.reach('held');
  expect(stage.routed()).toEqual(['worker 2']);
});

test.each(SEEDS)('an app ends with a good release after any bad releases and faults (seed %i)', (seed) => {
  const random = new Random(seed);
  const kinds = KINDS.filter(() => random.chance(0.25));
  const web = random.int(1, 3);
  const stage = new FallbackStage(random.int(1, 4), { seed, web, kinds });
  assert(stage.newest.slug !== null);
  const { slug } = stage.newest;
  stage.sim.faults.run(10_000);
  for (let count = 2; count < 8; count += 1) {
    const command = `${random.pick([...FLAWS, 'good'])} ${count}`;
    const at = random.pick(stage.peers.filter((peer) => peer.isRunning()));
    const next = { ...slug, processTypes: { web: command, worker: command } };
    if (at !== undefined)
      stage.ask(at, { type: 'release.deploy', app: stage.id, slug: next, description: command });
    stage.run(random.between(500, 60_000));
  }
  stage.sim.faults.end();
  stage.run(60_000);
  const isGood = (): boolean =>
    stage.running().length === web + 1 && stage.running().every((each) => each.includes('good'));
  stage.until(`only a good release runs (${kinds.join()})`, isGood, 1_200_000);
  stage.run(2_000);
  for (const peer of stage.peers)
    expect(stage.routed(peer)).toEqual(Array(web).fill(expect.stringContaining('good')));
});
