import { expect, test, vi } from 'vitest';
import { ErrorWatch } from '../../agent/monitoring/metrics/error-watch.ts';
import { judgeErrors } from '../../src/monitoring/metrics/error-rate.ts';
import type { Sample } from '../../src/monitoring/metrics/history.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { SimNotifications } from './sim-notifications.ts';
import { Stage } from './stage.ts';
import { vitalProblems } from '../../src/monitoring/problems/diagnose.ts';
import type { OwnSight } from '../../src/monitoring/problems/sight.ts';
import { alarmsAbout, sightOf } from '../monitoring/problems/sights.ts';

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
    { history: async () => new Map(histories.map(({ peer, samples }) => [peer, samples])) },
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
  const watch = new ErrorWatch({ self: peer.peer, view, peers }, { history });
  await watch.look(0);
  expect(history).not.toHaveBeenCalled();
  watch.report(watch.suspects(() => samples));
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
  const watch = new ErrorWatch({ self: peer.peer, view, peers }, { history });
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
