import { expect, test } from 'vitest';
import { listEvents } from '../../src/api/events/list-events.ts';
import { unitOf } from '../../src/prng.ts';
import { SimIncidents } from './sim-incidents.ts';
import { Stage } from './stage.ts';
import type { ProcessType } from '../../src/ids.ts';

const MINUTE = 60_000;
/** A fortieth of the seeds of the whole simulator. */
const SEEDS = Math.ceil(Number(process.env['KITH_SIM_SEEDS'] ?? 120) / 40);

function setUp(peers = 3, seed = 1) {
  const stage = new Stage(peers, seed);
  const app = stage.deployed('blog', 1);
  const incidents = new SimIncidents(stage);
  stage.run(MINUTE);
  return {
    stage,
    app,
    incidents,
    breakApp: (): void => {
      for (const peer of stage.peers) {
        peer.runtime.faults.bootFailChance = 1;
        for (const dyno of peer.state.dynos.keys()) peer.runtime.crash(dyno);
      }
    },
    mendApp: (): void => {
      for (const peer of stage.peers) peer.runtime.faults.bootFailChance = 0;
      stage.until('the app is up', () => stage.up(app).length > 0, 10 * MINUTE);
      stage.run(1.5 * MINUTE);
    },
  };
}

test.each([30, 120])('the next host ends an incident whose recorder died after %i s', (seconds) => {
  const { stage, app, incidents, breakApp, mendApp } = setUp();
  const began = stage.peer(0).now().wall;
  breakApp();
  stage.run(seconds * 1_000);
  incidents.recorder().crash('power-off');
  stage.run(2 * MINUTE);
  mendApp();
  const found = incidents.settled();
  expect(found).toMatchObject([{ problem: 'app_down', app, process: 'web', times: 1, serial: 2 }]);
  expect(Math.abs(found[0]!.from - began)).toBeLessThan(15_000);
});

test('both sides of a split record one incident', () => {
  const { stage, incidents, breakApp, mendApp } = setUp();
  stage.split([incidents.recorder()]);
  breakApp();
  stage.run(3 * MINUTE);
  for (const peer of stage.peers) expect(peer.state.fold.view.timeline.incident).toHaveLength(1);
  stage.heal();
  mendApp();
  expect(incidents.settled()).toMatchObject([{ problem: 'app_down', times: 1 }]);
});

test('a single host records its full disk once it has room', () => {
  const { stage, incidents } = setUp(1);
  stage.peer(0).setDisk('full', 0);
  stage.run(5 * MINUTE);
  expect(stage.peer(0).state.fold.view.timeline.incident).toEqual([]);
  stage.peer(0).setDisk(null);
  stage.run(MINUTE);
  expect(
    incidents.settled().map(({ problem, from, to }) => [problem, Math.round((to! - from) / MINUTE)]),
  ).toEqual([['disk_full', 5]]);
});

test('still names what filled a disk after it has been deleted', () => {
  const { stage, incidents } = setUp();
  const uses = [{ disk: 'data', kind: 'backups', name: 'the trash', mib: 6_144 }];
  stage
    .peer(1)
    .dispatch({ tag: 'resources', disk: { freeMiB: 1_500, totalMiB: 9_000, uses }, memoryUsedMiB: 0 });
  stage.run(2 * MINUTE);
  stage.peer(1).setDisk(null);
  stage.run(MINUTE);
  expect(incidents.settled()).toMatchObject([
    {
      title: expect.stringContaining('is filling up. Most space goes to the trash (6 GiB)'),
      to: expect.any(Number),
    },
  ]);
});

test("an app that a dead host takes along is a step of that host's outage", () => {
  const { stage, app } = setUp();
  const [host, reader] = [stage.peer(1), stage.peer(0)];
  stage.do(reader, {
    type: 'formation.pin',
    app,
    process: 'web' as ProcessType,
    pin: { peer: host.peer, devices: [] },
  });
  stage.until('the dyno has moved', () => stage.up(app).join() === `${host.name} web.1`, MINUTE);
  const away = [{ host: host.peer, since: reader.now().wall }];
  host.crash('power-off');
  stage.run(2 * MINUTE);
  const filter = { limit: 9, type: 'incident', isFolded: true } as const;
  expect(
    listEvents(
      reader.state.fold.view,
      { away, reports: [] },
      { user: 'ann', role: 'admin' },
      filter,
      reader.now().wall,
    ),
  ).toMatchObject([{ type: 'outage', steps: [{ incident: { problem: 'app_down' } }] }]);
});

test('deploys and short restarts are not incidents', () => {
  const { stage, app, incidents } = setUp();
  stage.deploy(stage.peer(0), app, 'two');
  for (const peer of stage.peers) {
    peer.crash('power-off');
    stage.run(25_000);
    peer.start();
    stage.run(20_000);
  }
  expect(incidents.settled()).toEqual([]);
});

test.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'a crash loop stays one incident through splits, full disks and power cuts (seed %i)',
  (seed) => {
    const { stage, incidents, breakApp, mendApp } = setUp(3, seed);
    for (const peer of stage.peers)
      peer.wallSkewMs = Math.round(unitOf(`${seed} ${peer.name}`) * 10 * MINUTE);
    breakApp();
    for (let round = 0; round < 5; round += 1) {
      const pick = (what: string, count: number): number =>
        Math.floor(unitOf(`${seed} ${round} ${what}`) * count);
      const peer = stage.peer(pick('peer', 3));
      [() => peer.crash('power-off'), () => stage.split([peer]), () => peer.setDisk('full', 0)][
        pick('fault', 3)
      ]!();
      stage.run(pick('length', 2 * MINUTE));
      stage.heal();
      peer.setDisk(null);
      if (!peer.isRunning()) peer.start();
      stage.run(20_000);
    }
    mendApp();
    expect(incidents.settled().filter(({ problem }) => problem === 'app_down')).toMatchObject([{ times: 1 }]);
  },
);
