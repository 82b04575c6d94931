import { expect, test } from 'vitest';
import { ALL_ROUTES } from '../../../agent/api/resources/all-routes.ts';
import { NOTED_ACTIONS } from '../../../agent/api/resources/noted-actions.ts';
import type { EventResource } from '../../../src/api/monitoring/event.ts';
import { listEvents } from '../../../src/api/events/list-events.ts';
import { EVENTS_PER_LANE_MAX } from '../../../src/ledger/events/event-types.ts';
import type { Role } from '../../../src/rights.ts';
import {
  addLogDrain,
  appId,
  clusterWithApp,
  createApp,
  deploy,
  NOON,
  setConfig,
  sync,
  type TestPeer,
} from '../../ledger/builders.ts';

const pair = () => clusterWithApp(2) as [TestPeer, TestPeer];

function read({ view }: TestPeer, role: Role = 'admin'): readonly EventResource[] {
  return listEvents(view, { away: [], reports: [] }, { user: 'bo@example.com', role }, { limit: 999 }, NOON);
}

test('names who changed what, and keeps no values', () => {
  const [a, b] = pair();
  a.run(setConfig({ PASSWORD: 'hunter2' }));
  a.run(addLogDrain(1, 'hunter2'), { user: 'cy@example.com' });
  sync(a, b);
  expect(read(b).slice(0, 2)).toMatchObject([
    { message: 'Added a log drain', user: 'cy@example.com', app: { name: 'blog' } },
    { message: expect.stringContaining('Set PASSWORD config vars'), user: 'ada@example.com' },
  ]);
  expect(JSON.stringify(b.view.timeline)).not.toContain('hunter2');
});

test("tells the policy's changes from a user's", () => {
  const [a] = pair();
  const schedule = {
    id: 'abcd1234',
    subject: { type: 'cluster' },
    target: { type: 'peer', peer: a.id },
    cron: '@daily',
    zone: 'UTC',
    keep: 1,
    passphrase: null,
  } as const;
  a.run({ type: 'backup.schedule', schedule: { ...schedule, isEnded: false, isInherited: true } });
  expect(read(a)[0]?.message).toMatch(/^Scheduled .* the protection policy$/);
  a.run({ type: 'backup.schedule', schedule: { ...schedule, isEnded: true } });
  expect(read(a)[0]?.message).toMatch(/^Ended (?!.*policy)/);
});

test("follows the reader's rights", () => {
  const [a] = pair();
  a.run(createApp(2, 'shop'), { user: 'bo@example.com' });
  a.write({ kind: 'network.allow', network: '10.0.0.0/8', isAllowed: true });
  expect(read(a, 'collaborator').map(({ message }) => message)).toEqual(['Created the app shop']);
  expect(read(a)[0]?.message).toContain('10.0.0.0/8');
  expect(read(a, 'member')).toEqual(read(a).slice(1));
});

test("shows a server's failover to the apps that had a database on it", () => {
  const [a] = pair();
  a.run(createApp(2, 'shop'), { user: 'bo@example.com' });
  const latest = a.view.timeline.change[0] ?? expect.unreachable();
  const failover = [{ ...latest, type: 'failover', app: appId(1), words: ['It failed over'] }] as const;
  const seen = (createdAt: number) =>
    listEvents(
      { ...a.view, timeline: { ...a.view.timeline, failover } },
      { away: [], reports: [] },
      { user: 'bo@example.com', role: 'collaborator' },
      { app: appId(2), limit: 9 },
      NOON,
      new Map([[appId(1), [{ app: appId(2), createdAt }]]]),
    ).map(({ app, message }) => `${app?.name}: ${message}`);
  expect(seen(0).toSorted()).toEqual(['shop: Created the app shop', 'shop: It failed over']);
  expect(seen(latest.hlc.ms + 1)).toEqual(['shop: Created the app shop']);
});

test('a deploy is not good until it has gone live', () => {
  const [a] = pair();
  a.run(deploy('one'));
  const level = () => read(a).find(({ type }) => type === 'deploy')?.level;
  const release = a.app().current ?? expect.unreachable();
  const levels = [level()];
  for (const failure of [{ cause: 'crash', reason: 'It crashed' }, null]) {
    a.run({ type: 'release.outcome', app: appId(1), release, launch: { isCanary: false, failure } });
    levels.push(level());
  }
  expect(levels).toEqual(['info', 'error', 'good']);
});

test('keeps the same latest events in any order of arrival, and a flood spares other types', () => {
  const [a, b] = pair();
  a.run(deploy('one'));
  for (let n = 0; n < EVENTS_PER_LANE_MAX * 0.6; n += 1)
    for (const peer of [a, b]) peer.write({ kind: 'safeguard.set', name: `s${n}`, isOn: true });
  sync(a, b);
  expect(a.view.timeline).toEqual(b.view.timeline);
  expect(a.view.timeline.cluster).toHaveLength(EVENTS_PER_LANE_MAX);
  expect(a.view.timeline.deploy).toHaveLength(1);
});

test('events from a clock that was far ahead do not hide the latest ones', () => {
  const [a] = pair();
  a.run(addLogDrain(1, 'logs'));
  const { timeline } = a.view;
  const ahead = timeline.change.map((entry) => ({ ...entry, words: ['Later'], hlc: { ms: 2 * NOON, n: 0 } }));
  const view = { ...a.view, timeline: { ...timeline, change: [...ahead, ...timeline.change] } };
  const messages = (limit: number) =>
    listEvents(view, { away: [], reports: [] }, { user: 'ada', role: 'admin' }, { limit }, NOON).map(
      ({ message }) => message,
    );
  expect(messages(1)).toEqual(['Added a log drain']);
  expect(messages(99).at(-1)).toBe('Later');
});

test('every noted action is an endpoint', () => {
  const endpoints = ALL_ROUTES.map(({ endpoint }) => `${endpoint.method} ${endpoint.path}`);
  expect(endpoints).toEqual(expect.arrayContaining(Object.keys(NOTED_ACTIONS)));
});
