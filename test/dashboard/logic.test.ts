import { expect, test } from 'vitest';
import { SignIns } from '../../agent/api/dashboard/sign-ins.ts';
import { changesBetween } from '../../dashboard/lib/changes.ts';
import { diff } from '../../dashboard/lib/diff.ts';
import { countDynos } from '../../dashboard/lib/health.ts';
import { filterLines, LINES_MAX, LogBuffer } from '../../dashboard/lib/log-buffer.ts';
import type { AppOverview, OverviewResource } from '../../src/api/monitoring/overview.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';

const event = (id: number, text: string): string =>
  `id: ${id}\ndata: 2026-01-01T00:00:00.000000+00:00 app[web.1]: ${text}\n\n`;

test('a log resumes after its last complete event', () => {
  const buffer = new LogBuffer();
  for (const char of `retry: 10\n\n${event(1, '\x1b[31ma[0]: b')}${event(2, 'torn').slice(0, -3)}`)
    buffer.push(char);
  expect(buffer.resume()).toBe('1');
  buffer.push(event(2, 'whole'));
  expect(buffer.lines.map(({ text }) => text)).toEqual(['a[0]: b', 'whole']);
});

test('a log keeps only its newest lines', () => {
  const buffer = new LogBuffer();
  buffer.push(event(1, 'old').repeat(LINES_MAX) + event(2, 'new'));
  expect([buffer.lines.length, buffer.lines.at(-1)?.text]).toEqual([LINES_MAX, 'new']);
});

test('a filter needs every word, ignores case, and excludes words with a minus', () => {
  const buffer = new LogBuffer();
  buffer.push(event(1, 'GET /') + event(2, 'GET /health') + event(3, 'POST /'));
  expect(filterLines(buffer.lines, 'web.1 get -health')).toMatchObject([{ text: 'GET /' }]);
});

test('a diff tells an empty value from an absent one, whatever the name', () => {
  expect(diff({ SAME: '1', EMPTY: '' }, { SAME: '1', constructor: 'x' })).toEqual([
    { key: 'EMPTY', before: '', after: null },
    { key: 'constructor', before: null, after: 'x' },
  ]);
});

test('overlapping dynos, one-offs and unreachable hosts do not make an app look healthy', () => {
  const dyno = (name: string, id: string): object => ({
    name,
    type: name.split('.')[0],
    state: 'up',
    peer: { id },
  });
  const dynos = [dyno('web.1', 'ash'), dyno('web.1', 'ash'), dyno('run.7', 'ash'), dyno('web.2', 'birch')];
  const app = { formation: [{ type: 'web', quantity: 2 }], dynos } as unknown as AppOverview;
  expect(countDynos(app, [{ id: 'birch', state: 'unreachable' } as PeerResource])).toEqual({
    up: 1,
    wanted: 2,
  });
});

test("a sign-in link works once, expires, and is displaced only by its own user's links", () => {
  const signIns = new SignIns();
  const link = (user: string): string =>
    signIns.create(user, `token of ${user}`, 0).path.split('/').at(-1) ?? '';
  const [used, late, displaced] = [link('a'), link('a'), link('b')];
  for (let count = 0; count < 10; count += 1) link('b');
  expect(signIns.use(used, 1)).toBe('token of a');
  expect(() => signIns.use(used, 1)).toThrow('already used');
  expect(() => signIns.use(displaced, 1)).toThrow('expired');
  expect(() => signIns.use(late, 300_000)).toThrow('expired');
});

const withServer = (server: object, state = 'alive') =>
  ({
    peers: [{ id: '3', name: 'birch', state }],
    apps: [
      { id: '1', name: 'db', dynos: [{ id: '2', state: 'up', peer: { id: '3', name: 'birch' }, ...server }] },
    ],
  }) as unknown as OverviewResource;

test("announces a database's failover once, when the new primary admits clients", () => {
  const closed = withServer({ role: 'primary', closed: true });
  const open = withServer({ role: 'primary' });
  expect(changesBetween(withServer({ role: 'follower' }), closed)).toEqual([]);
  expect(changesBetween(closed, open)).toEqual(['db accepts writes on birch']);
  expect(changesBetween(open, open)).toEqual([]);
});

test('does not announce the old dynos of a host that returns', () => {
  const [dead, back] = [withServer({ state: 'down' }, 'down'), withServer({ role: 'primary' })];
  expect(changesBetween(dead, back)).toEqual(['birch is back']);
});
