import { expect, test } from 'vitest';
import type { AppId, ProcessType, VolumeId } from '../../src/ids.ts';
import { formerStackImages, imagesToReturnTo } from '../../src/ledger/cluster/stack-image.ts';
import { isOverdue, isStopHour } from '../../src/peer/patches/when-to-stop.ts';
import { emptyFold } from '../../src/ledger/fold.ts';
import { FailoverStage, KINDS } from './failover-stage.ts';
import { FallbackStage } from './fallback-stage.ts';
import { Random } from './random.ts';
import { IMAGE_FLAWS, SimPatches } from './sim-patches.ts';
import { appsBehind } from '../../src/api/hosts/kith-stack.ts';
import { heldStacks } from '../../src/monitoring/problems/checks/held-stacks.ts';
import { alarmsIn } from '../../src/monitoring/problems/alarms.ts';
import { listEvents } from '../../src/api/events/list-events.ts';
import { vitalProblems } from '../../src/monitoring/problems/diagnose.ts';
import { SUSPECTED_MS } from '../../src/outcomes/limits.ts';
import { sightOf } from '../monitoring/problems/sights.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 3) }, (_, at) => at + 1);
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

type Shop = { stage: FallbackStage; patches: SimPatches; id: AppId };

function shop(peers: number, web = 1, isOn = true): Shop {
  const stage = new FallbackStage(peers, { web });
  const patches = new SimPatches(stage, isOn);
  stage.gapMsMax = 0;
  return { stage, patches, id: stage.id };
}

function restart(stage: FallbackStage): void {
  stage.do(stage.at, { type: 'formation.restart', app: stage.id, process: null, index: null });
}

function reboot(stage: FallbackStage, how: 'power-off' | 'agent-down'): void {
  for (const peer of stage.peers) peer.crash(how);
  for (const peer of stage.peers) peer.start();
  stage.run(MINUTE);
}

const pinned = ({ at, shop: app }: FallbackStage): number =>
  formerStackImages(at.state.fold.view, app).length;

test('dynos take a new image one at a time, and then release the former one', () => {
  const { stage, patches, id } = shop(2, 3);
  patches.publish('second');
  expect(pinned(stage)).toBe(1);
  patches.reach(id, 'current');
  expect(patches.starts).toEqual(['web.1 second', 'web.2 second', 'web.3 second', 'worker.1 second']);
  expect([stage.gapMsMax, patches.cyclingMax, pinned(stage)]).toEqual([0, 1, 0]);
  reboot(stage, 'agent-down');
  expect(patches.starts).toHaveLength(4);
});

test.for([true, false])(
  'a host without room for a new image restarts dynos on the former (patches: %s)',
  (isOn) => {
    const { stage, patches, id } = shop(1, 1, isOn);
    patches.cramp(stage.at, { image: 'second', former: 'first' });
    patches.publish('second');
    stage.run(10 * MINUTE);
    expect(patches.starts).toEqual([]);
    restart(stage);
    stage.run(2 * MINUTE);
    expect(patches.starts.toSorted()).toEqual(['web.1 first', 'worker.1 first']);

    patches.cramp(stage.at, null);
    if (!isOn) restart(stage);
    patches.reach(id, 'current');
    expect([stage.gapMsMax, ...patches.images()]).toEqual([0, 'second', 'second']);
  },
);

test('the apps of one host take turns', () => {
  const { stage, patches, id } = shop(1);
  const blog = stage.deployed('blog', 1);
  patches.publish('second');
  for (const app of [id, blog]) patches.reach(app, 'current');
  expect([patches.cyclingMax, ...patches.images()]).toEqual([1, 'second', 'second', 'second']);
});

test.each(IMAGE_FLAWS)('an image with the flaw %s is held back until the next one', (flaw) => {
  const { stage, patches, id } = shop(2);
  patches.publish(flaw);
  patches.reach(id, 'held');
  expect([stage.gapMsMax, patches.visited.has(flaw)]).toEqual([0, flaw === 'worker']);
  expect(patches.images()).toEqual(['first', 'first']);
  reboot(stage, 'power-off');
  expect(patches.images()).toEqual(['first', 'first']);
  patches.publish('third');
  patches.reach(id, 'current');
  expect(patches.images()).toEqual(['third', 'third']);
});

test('channels hear that an image is held back, and when that ends', () => {
  const { stage, patches, id } = shop(1);
  const alarm = () =>
    alarmsIn(sightOf(stage.at.state.fold.view, peerStatusesIn(stage.at.state)), null).find(
      ({ subject }) => subject === `held-stack/${id}`,
    );
  patches.publish('crash');
  patches.reach(id, 'held');
  expect(alarm()).toMatchObject({ state: 'bad', notice: { event: 'update.failed' } });
  patches.publish('third');
  expect(alarm()).toMatchObject({ state: 'unclear' });
  patches.reach(id, 'current');
  expect(alarm()).toMatchObject({ state: 'good', notice: { event: 'update.ok' } });
});

test('an agent that restarts during a trial keeps visitors away from the new dyno', () => {
  const { stage, patches, id } = shop(1);
  patches.publish('errors');
  stage.run(5_000);
  expect(patches.images()).toContain('errors');
  reboot(stage, 'agent-down');
  patches.reach(id, 'held');
  expect([...patches.visited]).toEqual(['first']);
});

test('without the setting only a restart brings an image, with the same protection', () => {
  const { stage, patches, id } = shop(1, 1, false);
  patches.publish('errors');
  stage.run(5 * MINUTE);
  expect(patches.starts).toEqual([]);
  restart(stage);
  patches.reach(id, 'held');
  expect([stage.gapMsMax, ...patches.visited]).toEqual([0, 'first']);
  const { view } = stage.at.state.fold;
  expect(heldStacks(view, stage.shop)).toHaveLength(1);
  expect(appsBehind(view, peerStatusesIn(stage.at.state), [stage.shop])).toEqual([
    { name: 'shop', state: 'held', reason: expect.stringMatching(/^web.1 .*500/) },
  ]);
  patches.flaw = 'none';
  restart(stage);
  patches.reach(id, 'current');
  expect(patches.images()).toEqual(['errors', 'errors']);
});

test.each(['crash', 'errors'])(
  'a deploy tries a held image again, and goes live on the former one (%s)',
  (flaw) => {
    const { stage, patches, id } = shop(1);
    patches.publish(flaw);
    patches.reach(id, 'held');
    stage.ship('good');
    expect(patches.standing(id)).toBe('waiting');
    stage.reach('live');
    patches.reach(id, 'held');
    expect([stage.gapMsMax, ...stage.running()]).toEqual([0, 'web.1 good 2', 'worker.1 good 2']);
  },
);

test('an app that can no longer start keeps its dynos, and the image is not blamed', () => {
  const { stage, patches, id } = shop(2);
  const before = stage.lives().map(({ dyno }) => dyno);
  patches.flaw = 'crash';
  patches.publish('second');
  stage.run(3 * MINUTE);
  expect([patches.standing(id), ...stage.lives().map(({ dyno }) => dyno)]).toEqual(['waiting', ...before]);
  patches.flaw = undefined;
  patches.reach(id, 'current');
});

test('a start that times out while its host stands still does not count against the image', () => {
  const { stage, patches, id } = shop(1);
  patches.flaw = 'deaf';
  patches.publish('second');
  stage.run(5_000);
  expect(patches.starts).toEqual(['web.1 second']);
  patches.flaw = undefined;
  stage.at.stall(HOUR);
  stage.run(HOUR);
  patches.reach(id, 'current');
  expect(patches.images()).toEqual(['second', 'second']);
});

test('an outage of Docker during a trial does not count against the image', () => {
  const { stage, patches, id } = shop(1);
  patches.publish('second');
  stage.run(5_000);
  stage.at.runtime.goAway(true);
  stage.run(5_000);
  stage.at.runtime.comeBack();
  patches.reach(id, 'current');
  expect(patches.images()).toEqual(['second', 'second']);
});

test('an outage that the old dyno shares does not count against the image', () => {
  const { stage, patches, id } = shop(1);
  patches.publish('second');
  stage.run(5_000);
  patches.flaw = 'errors';
  stage.run(15_000);
  patches.flaw = undefined;
  patches.reach(id, 'current');
  expect(patches.starts).toEqual(['web.1 second', 'worker.1 second']);
});

/** An app with a volume, whose only dyno has just started on the image. */
function tryWithVolume(image: string): Shop {
  const { stage, patches, id } = shop(1);
  const ref = { app: id, volume: '00000000-0000-4000-8000-0000000000aa' as VolumeId };
  const place = { peer: stage.at.peer, copy: '1'.repeat(16) };
  stage.scale({ worker: 0 });
  stage.do(stage.at, { type: 'volume.create', ...ref, name: 'data', place });
  stage.do(stage.at, { type: 'volume.ready', ...ref, by: place.peer, copy: place.copy });
  stage.do(stage.at, { type: 'volume.mount', ...ref, mount: { process: 'web', path: '/app/data' } });
  stage.run(MINUTE);
  patches.setHour(2 * MINUTE);
  patches.publish(image);
  stage.until('the trial begins', () => patches.images().includes(image), 5 * MINUTE);
  stage.run(3_000);
  return { stage, patches, id };
}

test.each([11, 60])('a trial goes on after an outage of the agent for %i minutes', (minutes) => {
  const { stage, patches } = tryWithVolume('errors');
  stage.at.crash('agent-down');
  stage.run(minutes * MINUTE);
  stage.at.start();
  stage.run(3 * MINUTE);
  expect([pinned(stage), ...patches.images()]).toEqual([1, 'first']);
});

test.each([0, 2 * MINUTE])('one error after an outage of the agent stops no dyno (%i ms in)', (ms) => {
  const { stage, patches, id } = tryWithVolume('second');
  stage.run(ms);
  patches.starts.length = 0;
  stage.at.crash('agent-down');
  stage.run(6 * MINUTE);
  patches.flaw = 'errors';
  stage.at.start();
  stage.run(3_000);
  patches.flaw = undefined;
  stage.run(2 * MINUTE);
  expect([patches.standing(id), ...patches.starts]).toEqual(['current']);
});

test('an app that answered 500 before takes the image', () => {
  const { patches, id } = shop(1);
  patches.flaw = 'errors';
  patches.publish('second');
  patches.reach(id, 'current');
  expect(patches.starts).toEqual(['web.1 second', 'worker.1 second']);
});

test('an old dyno that is only not ready excuses no 500', () => {
  const { patches, id } = shop(1);
  patches.statuses.set('first', 503);
  patches.publish('errors');
  patches.reach(id, 'held');
  expect([...patches.visited]).toEqual(['first']);
});

test('an old dyno that has recovered excuses no errors', () => {
  const { stage, patches, id } = shop(1);
  patches.statuses.set('first', 500);
  patches.publish('errors');
  stage.run(5_000);
  patches.statuses.clear();
  patches.reach(id, 'held');
  expect([...patches.visited]).toEqual(['first']);
});

test.each([
  ['second', 'current', 'second'],
  ['worker', 'held', 'first'],
])('with a worker that always ends with status 0, the image %s is %s', (image, standing, ends) => {
  const { stage, patches, id } = shop(1);
  patches.workerEndsMs = 8_000;
  stage.scale({ web: 0 });
  restart(stage);
  stage.run(2 * MINUTE);
  patches.publish(image);
  patches.reach(id, standing, 9 * MINUTE);
  stage.run(15 * MINUTE);
  expect([patches.starts.at(-1), pinned(stage)]).toEqual([`worker.1 ${ends}`, standing === 'held' ? 1 : 0]);
});

test('a worker that ends with status 0 only on the new image holds it back', () => {
  const { stage, patches, id } = shop(1);
  stage.scale({ web: 0 });
  patches.workerEndsMs = 8_000;
  patches.publish('second');
  stage.until('the trial begins', () => patches.starts.length > 0, MINUTE);
  patches.workerEndsMs = undefined;
  patches.reach(id, 'held');
  expect(patches.images()).toEqual(['first']);
});

test('an app that keeps crashing gives up its former image after two new ones', () => {
  const { stage, patches } = shop(1);
  patches.flaw = 'crash';
  reboot(stage, 'power-off');
  const counts = ['second', 'third'].map((image) => {
    patches.publish(image);
    stage.run(11 * MINUTE);
    return pinned(stage);
  });
  expect(counts).toEqual([1, 0]);
});

test('a takeover does not wait for an image that its host lacks', () => {
  const { stage, patches } = shop(3, 1, false);
  const host = stage.hostOfWeb();
  for (const peer of stage.peers) peer.runtime.faults.failsFetches = true;
  patches.publish('second', [host]);
  host.crash('power-off');
  stage.run(MINUTE);
  expect(patches.starts).toContain('web.1 first');
});

test("a dyno that has to stop waits for the policy's hour, and for a one-off dyno", () => {
  const { stage, patches, id } = shop(1);
  stage.do(stage.at, { type: 'formation.singleton', app: id, process: 'worker' as ProcessType, on: true });
  stage.run(MINUTE);
  patches.setHour(5 * MINUTE);
  patches.publish('second');
  stage.run(3 * MINUTE);
  expect(patches.images()).toEqual(['first', 'second']);
  expect(appsBehind(stage.at.state.fold.view, peerStatusesIn(stage.at.state), [stage.shop])).toMatchObject([
    { state: 'scheduled' },
  ]);
  const list = stage.at.state.own.dynos
    .slice(0, 1)
    .map((dyno) => ({ ...dyno, name: 'run.1', phase: 'up' as const }));
  stage.at.dispatch({ tag: 'oneOffs', list, took: [] });
  stage.run(5 * MINUTE);
  expect(patches.images()).toEqual(['first', 'second']);
  stage.at.dispatch({ tag: 'oneOffs', list: [], took: [] });
  patches.reach(id, 'current');
  expect(patches.images()).toEqual(['second', 'second']);
});

test('the hour lasts three hours, and a host that always misses it goes after three days', () => {
  const { view } = emptyFold();
  const noon = Date.UTC(2030, 0, 1, 12);
  expect(
    [1, 14.9, 15, 17.9, 19, 24 * 400 + 15].map((hours) => isStopHour(view, noon, noon + hours * HOUR)),
  ).toEqual([false, false, true, true, false, true]);
  expect([72, 96].map((hours) => isOverdue(view, noon, noon + hours * HOUR))).toEqual([false, true]);
});

function database(): { stage: FailoverStage; patches: SimPatches } {
  const stage = new FailoverStage(3);
  const patches = new SimPatches(stage);
  stage.untilSafe();
  patches.setHour(2 * MINUTE);
  return { stage, patches };
}

test('a database goes follower first, and then switches', () => {
  const { stage, patches } = database();
  const { follower } = stage.cast();
  patches.publish('second');
  patches.reach(stage.id, 'current');
  expect(patches.starts).toEqual(['server.2 second', 'server.2 second']);
  expect([stage.cast().primary.name, stage.roles.cause]).toEqual([follower.name, 'switch']);
});

test.each(['crash', 'late', 'deaf'])(
  'a primary never starts on an image that its follower failed on (%s)',
  (flaw) => {
    const { stage, patches } = database();
    patches.publish(flaw);
    patches.reach(stage.id, 'held');
    expect(patches.starts).toEqual([`server.2 ${flaw}`, 'server.2 first']);
    stage.restart(stage.peer(0));
    stage.run(MINUTE);
    patches.reach(stage.id, 'held');
    stage.untilSafe();
    expect(patches.starts).not.toContain(`server.1 ${flaw}`);
    expect([patches.standing(stage.id), ...patches.images()]).toEqual(['held', 'first', 'first']);
  },
);

/** An app that is proven on `second`. */
function moved(peers: number, web = 1, isOn = true): Shop {
  const { stage, patches, id } = shop(peers, web, isOn);
  patches.publish('second');
  if (!isOn) restart(stage);
  patches.reach(id, 'current');
  patches.starts.length = 0;
  return { stage, patches, id };
}

test('hosts keep one image to go back to', () => {
  const { stage, patches, id } = moved(1);
  const kept = () => new Set(imagesToReturnTo(stage.at.state.fold.view));
  const first = kept();
  patches.publish('third');
  patches.reach(id, 'current');
  expect([first.size, kept().size, first.isDisjointFrom(kept())]).toEqual([1, 1, true]);
});

test.for([true, false])("a person's hold lasts until a person ends it (patches: %s)", (isOn) => {
  const { stage, patches, id } = moved(3, 2, isOn);
  patches.hold(id);
  expect([stage.gapMsMax, ...patches.images()]).toEqual([0, 'first', 'first', 'first']);
  patches.publish('third');
  for (const step of [
    () => restart(stage),
    () => stage.ship('good'),
    () => reboot(stage, 'power-off'),
    () => stage.hostOfWeb().crash('power-off'),
  ]) {
    step();
    stage.run(2 * MINUTE);
  }
  expect(patches.starts.filter((start) => !start.endsWith('first'))).toEqual([]);
  expect(stage.running()).toEqual(['web.1 good 2', 'web.2 good 2', 'worker.1 good 2']);
  expect(heldStacks(stage.at.state.fold.view, stage.shop)).toMatchObject([
    { message: expect.stringContaining('no security fixes'), remedy: { type: 'end_stack_hold' } },
  ]);

  for (const peer of stage.peers) if (!peer.isRunning()) peer.start();
  stage.run(MINUTE);
  stage.do(stage.at, { type: 'stack.hold', app: id, isOn: false });
  if (!isOn) restart(stage);
  patches.reach(id, 'current');
  expect(patches.images()).toEqual(['third', 'third', 'third']);
});

test.each([5_000, 30_000])('a hold ends a trial that is under way (after %i ms)', (ms) => {
  const { stage, patches, id } = shop(1);
  patches.publish('second');
  stage.run(ms);
  const hadVisitors = patches.visited.has('second');
  patches.hold(id, 20_000);
  stage.run(5 * MINUTE);
  expect([stage.gapMsMax, patches.visited.has('second')]).toEqual([0, hadVisitors]);
  expect(patches.images()).toEqual(['first', 'first']);
});

test("a hold does not wait for the policy's hour", () => {
  const { patches, id } = tryWithVolume('second');
  patches.reach(id, 'current');
  patches.hold(id);
  expect(patches.images()).toEqual(['first']);
});

test('a hold does not wait while another app starts', () => {
  const { stage, patches, id } = moved(1);
  const blog = stage.deployed('blog', 1);
  stage.run(MINUTE);
  patches.flaw = 'deaf';
  stage.do(stage.at, { type: 'formation.restart', app: blog, process: null, index: null });
  stage.run(2_000);
  patches.starts.length = 0;
  stage.do(stage.at, { type: 'stack.hold', app: id, isOn: true });
  stage.run(10_000);
  expect(patches.starts).toEqual(['web.1 first']);
});

test('a database on hold goes back follower first, with one switch', () => {
  const { stage, patches } = database();
  patches.publish('second');
  patches.reach(stage.id, 'current');
  stage.untilSafe();
  patches.starts.length = 0;
  patches.hold(stage.id, 10 * MINUTE);
  stage.untilSafe();
  expect(patches.starts).toEqual(['server.2 first', 'server.2 first']);
});

test('trouble that begins soon after a move offers the hold, in the doctor, notifications and the timeline', () => {
  const { stage, patches, id } = moved(1);
  const offer = expect.stringContaining('`kith stack:hold -a shop`');
  const sight = (laterMs = 0) =>
    sightOf(stage.at.state.fold.view, peerStatusesIn(stage.at.state), {
      now: stage.at.now().wall + laterMs,
      errorRates: new Map([[id, { tag: 'failing', all: 20, errors: 20 }]]),
    });
  const remedy = (laterMs = 0) =>
    vitalProblems(sight(laterMs)).find((each) => each.id === 'app_errors')?.remedy;
  const begin = (from: number, number: number) => {
    const about = { subject: `errors/${id}`, problem: 'app_errors', title: 'Errors', isError: true };
    const where = { app: id, process: 'web', host: null, away: null };
    const incident = { ...about, ...where, number, serial: 1, from, latestFrom: from, to: null, times: 1 };
    stage.do(stage.at, { type: 'incident.record', incidents: [incident] });
  };
  const told = () =>
    listEvents(
      sight().view,
      { reports: [], away: [] },
      { user: 'ann@example.com', role: 'admin' },
      { type: 'incident', limit: 1 },
      sight().now,
    )[0]?.message;

  expect([remedy(), remedy(SUSPECTED_MS)]).toEqual([{ type: 'hold_stack', app: 'shop' }, undefined]);
  expect(alarmsIn(sight(), null).find(({ subject }) => subject === `errors/${id}`)).toMatchObject({
    notice: { text: offer },
  });
  begin(sight().now - HOUR, 1);
  expect([remedy(), told()], 'it began before the move').toEqual([undefined, 'Errors']);
  begin(sight().now, 2);
  expect([remedy(SUSPECTED_MS)?.type, told()], 'it goes on').toEqual(['hold_stack', offer]);
  stage.ship('good');
  stage.reach('live');
  begin(sight().now, 3);
  expect(remedy(), 'it began after a release').toBeUndefined();
  patches.hold(id);
  expect(told()).toBe('Errors');
});

test("a person's hold wins over a record from the other side of a split", () => {
  const { stage, patches, id } = shop(2);
  patches.publish('second', stage.peers);
  stage.run(30_000);
  stage.split([stage.peer(0)]);
  stage.run(MINUTE);
  stage.do(stage.peer(0), { type: 'stack.hold', app: id, isOn: true });
  stage.run(5 * MINUTE);
  stage.heal();
  stage.run(5 * MINUTE);
  expect([patches.standing(id), ...patches.images()]).toEqual(['held', 'first', 'first']);
});

test.each(SEEDS)('an app on hold stays on its image through new images and faults (seed %i)', (seed) => {
  const random = new Random(seed);
  const stage = new FallbackStage(random.int(1, 3), {
    seed,
    web: 2,
    kinds: KINDS.filter(() => random.chance(0.2)),
  });
  const patches = new SimPatches(stage);
  patches.publish('second');
  stage.run(random.between(1_000, 3 * MINUTE));
  stage.do(stage.at, { type: 'stack.hold', app: stage.id, isOn: true });
  stage.run(5_000);
  stage.sim.faults.run(15_000);
  for (let count = 0; count < 3; count += 1) {
    if (stage.at.isRunning()) patches.publish(`good ${count}`);
    stage.run(random.between(5_000, 2 * MINUTE));
  }
  stage.sim.faults.end();
  stage.until(
    'the dynos are back',
    () => stage.running().length === 3 && patches.images().join() === 'first,first,first',
    30 * MINUTE,
  );
  expect(patches.standing(stage.id)).toBe('held');
});

test.each(SEEDS)('an app ends on a good image after any bad images and faults (seed %i)', (seed) => {
  const random = new Random(seed);
  const stage = new FallbackStage(random.int(1, 3), {
    seed,
    web: 2,
    kinds: KINDS.filter(() => random.chance(0.2)),
  });
  const patches = new SimPatches(stage);
  stage.sim.faults.run(15_000);
  for (let count = 0; count < 4; count += 1) {
    if (stage.at.isRunning()) patches.publish(`${random.pick([...IMAGE_FLAWS, 'good'])} ${count}`);
    stage.run(random.between(5_000, 2 * MINUTE));
  }
  stage.sim.faults.end();
  const isOn = (good: RegExp): boolean =>
    stage.running().length === 3 && patches.images().every((each) => good.test(each));
  stage.until('only good images run', () => isOn(/first|good/), 30 * MINUTE);
  stage.run(MINUTE);
  patches.publish('last');
  stage.until('only the last image runs', () => isOn(/last/), 30 * MINUTE);
  expect(patches.images()).toEqual(['last', 'last', 'last']);
});
