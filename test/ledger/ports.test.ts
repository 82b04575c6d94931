import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ProcessType } from '../../src/ids.ts';
import { generationOf, listens } from '../../src/ledger/apps/generation.ts';
import { homeKey } from '../../src/ledger/home.ts';
import { freeNumber, NO_PORT_NUMBERS, numberFor } from '../../src/ledger/internal-ports/port-numbers.ts';
import { PORT_NUMBER_MAX, PORT_NUMBER_MIN } from '../../src/ledger/internal-ports/port-types.ts';
import { WEB, appId, clusterWithApp, createApp, deploy, refusal, sync } from './builders.ts';
import type { TestPeer } from './builders.ts';
import { closeInternalPort, openInternalPort } from './port-history.ts';

const DB = 'db' as ProcessType;

function numberOf(peer: TestPeer, n = 1, type = DB): number | undefined {
  return peer.app(n).ports.get(type)?.number;
}

function peers(count: number): TestPeer[] {
  const all = clusterWithApp(count);
  all[0]?.run(createApp(2, 'shop'));
  sync(...all);
  return all;
}

function onePeer(): TestPeer {
  const [peer] = peers(1);
  if (peer === undefined) throw new Error('no peer');
  return peer;
}

test('an internal port gets a unique number, and the same number when reopened', () => {
  const peer = onePeer();
  peer.run(openInternalPort('db'));
  const number = numberOf(peer) ?? NaN;
  expect(number).toBeGreaterThanOrEqual(PORT_NUMBER_MIN);
  expect(number).toBeLessThanOrEqual(PORT_NUMBER_MAX);
  expect(peer.view.ports).toEqual(new Map([[number, { app: appId(1), type: 'db' }]]));
  expect(peer.run(openInternalPort('db'))).toEqual([]);
  expect(peer.run(openInternalPort('db', number))).toEqual([]);
  peer.run(closeInternalPort('db'));
  expect(peer.view.ports.size).toBe(0);
  expect(peer.app().ports.size).toBe(0);
  peer.run(openInternalPort('db'));
  expect(numberOf(peer)).toBe(number);
});

test('a requested number is unique in the cluster, and is released when the port moves', () => {
  const peer = onePeer();
  peer.run(openInternalPort('db', 61_500));
  expect(refusal(peer.decide(openInternalPort('db', 61_500, 2)))).toMatchObject({
    code: 'conflict',
    message: 'Cannot open "db" of "shop": port 61500 is taken',
  });
  peer.run(openInternalPort('db', 61_501));
  expect([...peer.view.ports.keys()]).toEqual([61_501]);
  peer.run(openInternalPort('db', 61_500, 2));
  expect(numberOf(peer, 2)).toBe(61_500);
});

test('a reopened port gets its requested number back, unless another port took it', () => {
  const peer = onePeer();
  peer.run(openInternalPort('db', 61_500));
  peer.run(openInternalPort('db', 61_501));
  peer.run(closeInternalPort('db'));
  peer.run(openInternalPort('db'));
  expect(numberOf(peer)).toBe(61_501);
  peer.run(closeInternalPort('db'));
  peer.run(openInternalPort('db', 61_501, 2));
  peer.run(openInternalPort('db'));
  const other = numberOf(peer);
  expect([61_500, 61_501]).not.toContain(other);
  peer.run(closeInternalPort('db', 2));
  peer.run(closeInternalPort('db'));
  peer.run(openInternalPort('db'));
  expect(numberOf(peer)).toBe(other);
});

test('a port renumbered by a conflict reopens with its substitute number', () => {
  const [left, right] = peers(2);
  if (left === undefined || right === undefined) throw new Error('no peers');
  right.wall += 1_000;
  left.run(openInternalPort('db', 61_500));
  right.run(openInternalPort('db', 61_500, 2));
  sync(left, right);
  const other = numberOf(right, 2);
  left.run(closeInternalPort('db'));
  left.run(closeInternalPort('db', 2));
  sync(left, right);
  right.run(openInternalPort('db', null, 2));
  expect(numberOf(right, 2)).toBe(other);
  right.run(openInternalPort('db', null, 1));
  expect(numberOf(right)).toBe(61_500);
});

test('rejects out-of-range numbers, invalid process types and the release type', () => {
  const peer = onePeer();
  for (const number of [22, 61_000, 65_000, 61_500.5])
    expect(refusal(peer.decide(openInternalPort('db', number))).code).toBe('invalid_params');
  expect(refusal(peer.decide(openInternalPort('d b'))).message).toBe('"d b" is not a valid process type');
  expect(refusal(peer.decide(openInternalPort('release'))).code).toBe('invalid_params');
  expect(refusal(peer.decide(closeInternalPort('db')))).toMatchObject({
    code: 'not_found',
    resource: 'port',
  });
});

test('an app has at most 20 internal ports, and a destroyed app has none', () => {
  const peer = onePeer();
  for (let n = 1; n <= 20; n += 1) peer.run(openInternalPort(`db${n}`));
  expect(refusal(peer.decide(openInternalPort('db21'))).code).toBe('conflict');
  expect(peer.run(openInternalPort('db20', 64_000))).toHaveLength(1);
  peer.run({ type: 'app.destroy', app: appId(1) });
  expect(peer.view.ports.size).toBe(0);
  peer.run(openInternalPort('db', 64_000, 2));
  expect(numberOf(peer, 2)).toBe(64_000);
});

test('when two ports claim a number concurrently, the earlier wins and the later keeps a substitute', () => {
  const [left, right] = peers(2);
  if (left === undefined || right === undefined) throw new Error('no peers');
  right.wall += 1_000;
  left.run(openInternalPort('db', 61_500));
  right.run(openInternalPort('db', 61_500, 2));
  expect(numberOf(right, 2)).toBe(61_500);
  sync(left, right);
  for (const peer of [left, right]) expect(numberOf(peer)).toBe(61_500);
  const other = numberOf(left, 2);
  expect(other).not.toBe(61_500);
  expect(numberOf(right, 2)).toBe(other);
  expect(left.app(2).ports.get(DB)?.wantedNumber).toBe(61_500);
  left.run(closeInternalPort('db'));
  expect(numberOf(left, 2)).toBe(other);
  left.run(openInternalPort('db', other, 2));
  expect(left.app(2).ports.get(DB)).toMatchObject({ number: other, wantedNumber: other });
  expect(left.run(openInternalPort('db', other, 2))).toEqual([]);
  left.run({ type: 'app.destroy', app: appId(1) });
  sync(left, right);
  expect(numberOf(right, 2)).toBe(other);
});

test('when a port is closed and moved concurrently, the later write wins', () => {
  const [left, right] = peers(2);
  if (left === undefined || right === undefined) throw new Error('no peers');
  left.run(openInternalPort('db', 61_500));
  sync(left, right);
  left.run(closeInternalPort('db'));
  right.wall += 1_000;
  right.run(openInternalPort('db', 61_600));
  sync(left, right);
  for (const peer of [left, right]) expect(numberOf(peer)).toBe(61_600);
});

test('all commands that open a port share one home peer', () => {
  const { view } = onePeer();
  expect(homeKey(view, openInternalPort('db'))).toBe(homeKey(view, openInternalPort('db', null, 2)));
  expect(homeKey(view, closeInternalPort('db'))).toBe(appId(1));
});

test('opening or closing a port replaces non-web dynos; changing its number does not', () => {
  const peer = onePeer();
  peer.run(deploy('s1', 1, { web: 'serve', db: 'serve' }));
  const of = (type: ProcessType): string | null => generationOf(peer.app(), type, 1);
  const [web, closed] = [of(WEB), of(DB)];
  expect([listens(peer.app(), WEB), listens(peer.app(), DB)]).toEqual([true, false]);
  peer.run(openInternalPort('db'));
  peer.run(openInternalPort('web'));
  const open = of(DB);
  expect(listens(peer.app(), DB)).toBe(true);
  expect(open).not.toBe(closed);
  expect(of(WEB)).toBe(web);
  peer.run(openInternalPort('db', 61_500));
  expect(of(DB)).toBe(open);
  peer.run(closeInternalPort('db'));
  expect(of(DB)).toBe(closed);
});

test('a free number is found as long as there is one', () => {
  fc.assert(
    fc.property(fc.uuid(), fc.integer({ min: PORT_NUMBER_MIN, max: PORT_NUMBER_MAX }), (app, left) => {
      expect(freeNumber({ app: app as ReturnType<typeof appId>, type: DB }, (each) => each === left)).toBe(
        left,
      );
      expect(freeNumber({ app: app as ReturnType<typeof appId>, type: DB }, () => false)).toBe(null);
    }),
    { numRuns: 20 },
  );
});

const BOB = { user: 'bob@example.com' };

test.each([
  ['closed', closeInternalPort('db')],
  ['moved', openInternalPort('db', 64_999)],
  ['destroyed with its app', { type: 'app.destroy', app: appId(1) } as const],
])('the number of a port that was %s goes only to its owner or an admin', (_, end) => {
  const peer = onePeer();
  peer.run(createApp(3, 'stranger'), BOB);
  // The number that the stranger's app would get by default.
  const number = freeNumber({ app: appId(3), type: DB }, () => true) ?? NaN;
  peer.run(openInternalPort('db', number));
  peer.run(end);
  peer.wall += 10 * 365 * 86_400_000;
  expect(refusal(peer.decide(openInternalPort('db', number, 3), BOB)).message).toContain(
    "another user's app",
  );
  expect(peer.decide(openInternalPort('db', number, 2)).ok).toBe(true);
  expect(peer.decide(openInternalPort('db', number, 3), { user: 'local@attic' }).ok).toBe(true);
  peer.run(openInternalPort('db', null, 3), BOB);
  expect(numberOf(peer, 3)).not.toBe(number);
  peer.run({ type: 'user.set', user: BOB.user, role: 'admin' });
  peer.run(openInternalPort('db', number, 3), BOB);
  expect(numberOf(peer, 3)).toBe(number);
});

test('closed numbers are ordered by their closing, even if a clock is years behind', () => {
  const [left, right] = peers(2) as [TestPeer, TestPeer];
  left.wall += 1e11;
  left.run(openInternalPort('db', 61_500));
  left.run(openInternalPort('db', 61_501, 2));
  left.run(closeInternalPort('db', 2));
  sync(left, right);
  right.run(closeInternalPort('db'));
  sync(left, right);
  for (const { fold } of [left, right]) expect([...fold.state.ports.closed.keys()]).toEqual([61_501, 61_500]);
});

test("once every number was used, a port gets the requester's closed number, or else the oldest", () => {
  const all = Array.from({ length: PORT_NUMBER_MAX - PORT_NUMBER_MIN + 1 }, (_, at) => PORT_NUMBER_MAX - at);
  const closed = new Map(all.map((number) => [number, { app: appId(number === 62_000 ? 2 : 1), type: DB }]));
  const numbers = { ...NO_PORT_NUMBERS, closed };
  const port = { app: appId(3), type: DB };
  expect(numberFor(numbers, port, ({ app }) => app === appId(2))).toBe(62_000);
  expect(numberFor(numbers, port, () => false)).toBe(PORT_NUMBER_MAX);
  expect(numberFor({ ...NO_PORT_NUMBERS, holders: closed }, port, () => true)).toBe(null);
});
