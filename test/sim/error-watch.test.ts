import { expect, onTestFinished, test, vi } from 'vitest';
import { ErrorWatch } from '../../agent/monitoring/metrics/error-watch.ts';
import type { Failure } from '../../src/interfaces/endings.ts';
import { judgeErrors } from '../../src/monitoring/metrics/error-rate.ts';
import type { Sample } from '../../src/monitoring/metrics/history.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { SimNotifications } from './sim-notifications.ts';
import { SimIncidents } from './sim-incidents.ts';
import type { SimPeer } from './sim-peer.ts';
import { AppVisits } from '../../src/monitoring/metrics/visits/app-visits.ts';
import type { Visit } from '../../src/monitoring/metrics/visits/visit.ts';
import { Stage } from './stage.ts';
import { vitalProblems } from '../../src/monitoring/problems/diagnose.ts';
import type { OwnSight } from '../../src/monitoring/problems/sight.ts';
import { alarmsAbout, sightOf } from '../monitoring/problems/sights.ts';

const MINUTE = 60_000;
const SEEDS = Math.ceil(Number(process.env['KITH_SIM_SEEDS'] ?? 120) / 20);

const traffic = async () => new Map();

test.each([
  ['60/100 60/100 60/100 0/9000', 'failing'],
  ['1/1 0/0 1/1 0/0 1/1 1/1 1/1', 'failing'],
  ['1/1 1/1 1/1', 'unclear'],
  ['900/900 900/900 0/10', 'unclear'],
  ['40/100 60/100 60/100 60/100', 'unclear'],
  ['0/0 0/0', 'unclear'],
  ['0/1 50/50', 'unclear'],
  ['1/9 50/50 50/50 50/50', 'sound'],
])('an app with these errors per minute, newest first: %s, is %s', (text, tag) => {
  const minutes = text.split(' ').map((each) => each.split('/').map(Number));
  expect(judgeErrors(minutes.map(([errors = 0, all = 0]) => ({ errors, all }))).tag).toBe(tag);
});

test('sums the answers of all routers, and ignores those from maintenance mode', async () => {
  const stage = new Stage(2, 1);
  const app = stage.deployed('blog', 1);
  const sender = new SimNotifications(stage).sender();
  stage.run(5_000);
  const histories = stage.peers.map(({ peer }) => ({ peer, samples: [] as Sample[] }));
  const watch = new ErrorWatch(
    { self: sender.peer, view: () => sender.state.fold.view, peers: () => peerStatusesIn(sender.state) },
    { history: async () => new Map(histories.map(({ peer, samples }) => [peer, samples])), traffic },
  );
  let now = 0;
  const sight = (errorRates: OwnSight['errorRates']) =>
    sightOf(sender.state.fold.view, peerStatusesIn(sender.state), { errorRates });
  const listed = async () => vitalProblems(sight(await watch.freshRates(now)));
  /** One router sees only successes, and the other only errors. */
  const pass = async (minutes: number, successes: number, errors: number): Promise<string | undefined> => {
    for (let left = minutes; left > 0; left -= 1) {
      histories[0]?.samples.push({ apps: { [app]: [0, 0, 0, successes] } } as unknown as Sample);
      histories[1]?.samples.push({ apps: { [app]: [0, 0, 0, 0, 0, 0, errors] } } as unknown as Sample);
      await watch.look((now += 60_000));
    }
    return alarmsAbout(/^errors/, sight(watch.rates))[0]?.state;
  };
  expect(await pass(4, 90, 10)).toBe('good');
  stage.do(sender, { type: 'app.update', app, maintenance: true });
  expect(await pass(5, 0, 100)).toBe('unclear');
  stage.do(sender, { type: 'app.update', app, maintenance: false });
  await pass(3, 0, 0);
  expect(await listed()).toEqual([]);
  expect(await pass(3, 10, 90)).toBe('bad');
  expect(await listed()).toMatchObject([{ message: expect.stringContaining('270 of its last 300') }]);
  expect(await pass(1, 100, 0)).toBe('good');
});

test('without a channel, asks no host until one has seen errors', async () => {
  const stage = new Stage(1, 1);
  const [app, peer] = [stage.deployed('blog', 1), stage.peer(0)];
  const samples = Array.from(
    { length: 12 },
    () => ({ apps: { [app]: [0, 0, 0, 8, 0, 0, 2] } }) as unknown as Sample,
  );
  const history = vi.fn(async () => new Map([[peer.peer, samples]]));
  const [view, peers] = [() => peer.state.fold.view, () => peerStatusesIn(peer.state)];
  const watch = new ErrorWatch({ self: peer.peer, view, peers }, { history, traffic });
  await watch.look(0);
  expect(history).not.toHaveBeenCalled();
  watch.report([app]);
  await watch.look(120_000);
  const sight = sightOf(view(), peers(), { errorRates: watch.rates });
  expect(vitalProblems(sight)).toMatchObject([
    { id: 'requests_failing', why: expect.stringContaining('20%') },
  ]);
  expect(alarmsAbout(/^errors/, sight)).toMatchObject([{ state: 'good' }]);
});

test('a host that sends no notifications follows the errors that doctor has found, until they end', async () => {
  const stage = new Stage(2, 1);
  const app = stage.deployed('blog', 1);
  const peer = stage.peer(new SimNotifications(stage).sender() === stage.peer(0) ? 1 : 0);
  stage.run(5_000);
  let counts = [0, 0, 0, 37, 0, 0, 63];
  const samples = () => Array.from({ length: 12 }, () => ({ apps: { [app]: counts } }) as unknown as Sample);
  const history = vi.fn(async () => new Map([[peer.peer, samples()]]));
  const [view, peers] = [() => peer.state.fold.view, () => peerStatusesIn(peer.state)];
  const watch = new ErrorWatch({ self: peer.peer, view, peers }, { history, traffic });
  await watch.look(0);
  await watch.freshRates(240_000);
  await watch.look(255_000);
  expect(watch.knownRates.get(app)?.tag).toBe('failing');
  counts = [0, 0, 0, 100];
  await watch.look(270_000);
  history.mockClear();
  await watch.look(285_000);
  expect([watch.knownRates.size, history.mock.calls]).toEqual([0, []]);
});

/** A shop whose visitors reach the routers of `doors`. Every host watches it, and one in ten questions gets lost. */
function visitedShop(seed: number, doors: (stage: Stage, sender: SimPeer) => readonly SimPeer[]) {
  const stage = new Stage(3, seed);
  const app = stage.deployed('shop', 2);
  const [phone, incidents] = [new SimNotifications(stage), new SimIncidents(stage)];
  const { clock, random } = stage.sim;
  const routers = new Map(stage.peers.map((peer) => [peer, new AppVisits()]));
  const entries = doors(stage, phone.sender());
  const failures: Failure[] = [];
  const watches = new Map<string, ErrorWatch>();
  const answering = <Reply>(self: SimPeer, reply: (visits: AppVisits) => Reply) =>
    new Map(
      [...routers]
        .filter(([peer]) => peer === self || (peer.isRunning() && !random.chance(0.1)))
        .map(([{ peer }, visits]) => [peer, reply(visits)]),
    );
  const watchAt = (peer: SimPeer): ErrorWatch => {
    const watch =
      watches.get(`${peer.name} ${peer.run}`) ??
      new ErrorWatch(
        { self: peer.peer, view: () => peer.state.fold.view, peers: () => peerStatusesIn(peer.state) },
        {
          history: async () =>
            answering(peer, () => [{ apps: { [app]: [0, 0, 0, 99, 0, 0, 5] } } as unknown as Sample]),
          traffic: async () => answering(peer, (visits) => structuredClone(visits.read(clock.now))),
        },
        async () => failures,
      );
    watches.set(`${peer.name} ${peer.run}`, watch);
    return watch;
  };
  const wall = vi.spyOn(Date, 'now').mockImplementation(() => stage.peer(0).now().wall);
  onTestFinished(() => wall.mockRestore());
  phone.errorRatesAt = incidents.errorRatesAt = (peer) => watchAt(peer).rates;
  const pass = async (ms: number, answer: (page: string) => Partial<Visit> = () => ({})): Promise<void> => {
    for (let left = ms / 5_000; left > 0; left -= 1) {
      stage.run(5_000);
      for (const page of [
        '/',
        '/',
        '/',
        '/about',
        '/about',
        '/about',
        '/about',
        '/',
        '/',
        '/',
        '/',
        '/cart',
      ]) {
        const door = random.pick(entries)!;
        if (door.isRunning())
          routers
            .get(door)
            ?.add({ page, client: null, outcome: 'worked', ms: 5, ...answer(page) }, 1, clock.now);
      }
      if (left % 3 !== 0) continue;
      const running = stage.peers.filter((peer) => peer.isRunning());
      if (running.some((peer) => routers.get(peer)?.isSuspect(clock.now)))
        for (const peer of running) watchAt(peer).report([app]);
      for (const peer of running) await watchAt(peer).look(clock.now);
    }
  };
  return { stage, app, phone, incidents, failures, pass };
}

const brokenCart = (page: string): Partial<Visit> =>
  page === '/cart' ? { outcome: 'failed', ms: null } : {};

test.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'sends one message and one at the end, while agents restart and answers get lost (seed %i)',
  async (seed) => {
    const { stage, app, phone, incidents, pass } = visitedShop(
      seed,
      ({ peers }, sender) =>
        [peers, [sender], peers.filter((peer) => peer !== sender).slice(0, 1)][seed % 3]!,
    );
    const trouble = seed % 2 === 0 ? brokenCart : () => ({ ms: 3_000 });
    await pass(3 * MINUTE);
    stage.do(stage.peer(0), { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 3 }] });
    await pass(5 * MINUTE, trouble);
    for (const peer of stage.peers) {
      peer.crash('agent-down');
      await pass(stage.sim.random.pick([15_000, 45_000])!, trouble);
      peer.start();
      await pass(2 * MINUTE, trouble);
    }
    const ofApp = () => phone.received.filter(({ event }) => event.startsWith('app.'));
    expect(ofApp()).toMatchObject([
      { event: seed % 2 === 0 ? 'app.errors' : 'app.slow', text: expect.stringContaining('Scaled web to 3') },
    ]);
    await pass(4 * MINUTE);
    expect(ofApp().slice(1)).toMatchObject([{ event: 'app.ok' }]);
    expect(incidents.settled().filter((each) => each.app === app)).toMatchObject([{ times: 1 }]);
  },
);

test.each([
  [0, true],
  [10 * MINUTE, false],
])('a lock wait %i ms before a page breaks is named in the message: %s', async (ms, isNamed) => {
  const { phone, failures, pass } = visitedShop(1, ({ peers }) => peers);
  await pass(3 * MINUTE);
  const at = Date.now() - ms;
  failures.push({ kind: 'lock-wait', text: 'waited for a lock', firstAt: at, lastAt: at } as Failure);
  await pass(5 * MINUTE, brokenCart);
  expect(phone.received.map(({ text }) => text.includes('its database waited for a lock'))).toEqual([
    isNamed,
  ]);
});

test('a page that stays broken does not hide that the whole app fails', async () => {
  const { phone, pass } = visitedShop(1, ({ peers }) => peers);
  await pass(3 * MINUTE);
  await pass(25 * MINUTE, brokenCart);
  await pass(8 * MINUTE, () => ({ outcome: 'failed', ms: null }));
  await pass(4 * MINUTE);
  expect(phone.received.map(({ title }) => title.replace(/:.*/, ''))).toEqual([
    'Page /cart of "shop" fails',
    'App "shop" answers mostly 5xx',
    'App "shop" answers normally again',
  ]);
});
