import type { NetworkInterfaceInfo } from 'node:os';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { HelperHolder } from '../../../agent/network/address-holder/helper-holder.ts';
import { HelperError } from '../../../agent/network/lib/network-helper/client.ts';
import { ForwardKeeper } from '../../../agent/network/published-ports/forward-keeper.ts';
import type { PortReport } from '../../../src/interfaces/router.ts';
import type { PublishedReport } from '../../../src/network/routing/published/report-types.ts';
import type { RouteTable } from '../../../src/network/routing/table.ts';
import { testChores } from '../../helpers/chores.ts';

const ADDRESS = '10.0.9.50';

/** A helper that answers each request with the same result. */
function helperWith(result: Promise<unknown>) {
  return {
    ask: () => result as Promise<never>,
    isListening: async () => true,
    mayHaveRules: async () => true,
    onDropped() {},
    onLost() {},
  };
}

test('an address that expires under a silent helper counts as dropped, but one that is restored does not', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const own = { address: ADDRESS, internal: false } as NetworkInterfaceInfo;
  let eth0 = [own];
  const helper = helperWith(Promise.resolve([ADDRESS]));
  await using holder = new HelperHolder(helper, { host: '::', port: 8001 }, () => ({ eth0 }));
  const drops: (readonly string[])[] = [];
  holder.onDropped((held) => drops.push(held));
  await holder.hold([ADDRESS]);
  for (eth0 of [[own], [], [own], []]) vi.advanceTimersToNextTimer();
  expect(drops).toEqual([]);
  vi.advanceTimersToNextTimer();
  expect(drops).toEqual([[]]);
  expect(vi.getTimerCount()).toBe(0);
});

test('a stopping dyno waits for the helper to change the forwards, but not forever', async () => {
  const answer = Promise.withResolvers<null>();
  using keeper = new ForwardKeeper({
    helper: helperWith(answer.promise),
    router: { published: { ranges: {} }, onPublished() {}, onPorts() {} },
    wantsShortcuts: true,
    admitted: () => Promise.resolve({}),
    chores: testChores(),
    sharesNetwork: false,
    log: pino({ level: 'silent' }),
  });
  keeper.follow({} as RouteTable);
  const order: string[] = [];
  const patient = keeper.applied(new AbortController().signal).then(() => order.push('applied'));
  await keeper.applied(AbortSignal.timeout(300));
  order.push('gave up');
  answer.resolve(null);
  await patient;
  expect(order).toEqual(['gave up', 'applied']);
});

const SHORTCUT = { address: '127.9.9.9', port: 62_000, to: '127.0.0.1', toPort: 5432, isOpen: true };
const LISTENING = { listening: [SHORTCUT.port], failed: [] };

/** A keeper that has asked for one shortcut, and its requests so far. */
async function keeperWith(
  answer: (body: object) => Promise<null>,
  ports: PortReport = LISTENING,
  published: PublishedReport | null = null,
) {
  const handlers: ((report: PortReport) => void)[] = [];
  const asked: object[] = [];
  const ask = (_name: string, body: object) => (asked.push(body), answer(body) as Promise<never>);
  const keeper = new ForwardKeeper({
    helper: { ...helperWith(Promise.resolve(null)), ask },
    router: { published, onPublished() {}, onPorts: (tell) => void handlers.push(tell) },
    sharesNetwork: true,
    wantsShortcuts: true,
    admitted: () => Promise.resolve({}),
    chores: testChores(),
    log: pino({ level: 'silent' }),
  });
  onTestFinished(() => keeper[Symbol.dispose]());
  const report = (news: PortReport): Promise<void> => (
    handlers.forEach((tell) => tell(news)),
    keeper.settled
  );
  await report(ports);
  keeper.follow({} as RouteTable, [SHORTCUT]);
  await keeper.settled;
  return { keeper, asked, report };
}

test('a new dyno waits until the helper has ended the shortcut to a former one', async () => {
  const ending = Promise.withResolvers<null>();
  const { keeper } = await keeperWith(async (body) => ('shortcuts' in body ? null : ending.promise));
  keeper.follow({} as RouteTable, []);
  const order: string[] = [];
  const patient = keeper.withdrawn(new AbortController().signal).then(() => order.push('withdrawn'));
  await keeper.withdrawn(AbortSignal.timeout(100));
  order.push('gave up');
  ending.resolve(null);
  await patient;
  expect(order).toEqual(['gave up', 'withdrawn']);
});

test("a helper that cannot leave out a copy's dyno closes the shortcut, and cuts no connection", async () => {
  const { keeper, asked } = await keeperWith(async (body) => {
    if (JSON.stringify(body).includes('except')) throw new HelperError('old-helper', 'Unrecognized key');
    return null;
  });
  keeper.follow({} as RouteTable, [{ ...SHORTCUT, except: ['172.30.0.3'] }]);
  await keeper.settled;
  expect(asked.at(-1)).toMatchObject({ shortcuts: [{ ...SHORTCUT, isOpen: false }] });
});

test("a helper that knows no shortcuts still opens published ports in the host's firewall", async () => {
  const range = { protocol: 'tcp', first: 2222, count: 1 } as const;
  const ranges = { ssh: { ...range, open: ['::'], failures: [], detours: [] } };
  const taken: object[] = [];
  const answer = async (body: object): Promise<null> => {
    if ('shortcuts' in body) throw new HelperError('old-helper', 'Unrecognized key');
    taken.push(body);
    return null;
  };
  const { keeper } = await keeperWith(answer, LISTENING, { ranges });
  const published = { ssh: { ...range, up: [], addresses: [] } };
  keeper.follow({ published } as unknown as RouteTable, [SHORTCUT]);
  await keeper.settled;
  expect(taken.at(-1)).toEqual({ forwards: [], openings: [{ ...range, address: null }] });
  expect(keeper.problem).toBeNull();
});

test('a helper that knows no shortcuts holds up no dyno', async () => {
  const { keeper, asked } = await keeperWith(async (body) => {
    if ('shortcuts' in body) throw new HelperError('old-helper', 'Unrecognized key');
    return null;
  });
  expect(asked.map((body) => 'shortcuts' in body)).toEqual([true, false]);
  keeper.follow({} as RouteTable, []);
  await keeper.withdrawn(new AbortController().signal);
  expect(keeper.problem).toBeNull();
});

test('a port that another program has taken gets no shortcut', async () => {
  const { asked } = await keeperWith(async () => null, {
    listening: [],
    failed: [{ number: SHORTCUT.port, reason: 'another program uses this port' }],
  });
  expect(asked).toEqual([{ forwards: [], openings: [] }]);
});

test('a shortcut keeps its connections while a new router does not listen yet', async () => {
  const { asked, report } = await keeperWith(async () => null);
  await report({ listening: [], failed: [] });
  await report(LISTENING);
  expect(asked).toMatchObject(
    [true, false, true].map((isOpen) => ({ shortcuts: [{ ...SHORTCUT, isOpen }] })),
  );
});

test('a shortcut ends even if the router never reports on published ports', async () => {
  const { keeper, asked } = await keeperWith(async () => null);
  keeper.follow({ published: { 'tcp/25': {} } } as unknown as RouteTable, []);
  await keeper.settled;
  expect(asked.slice(1)).toEqual([{ forwards: [], openings: [] }]);
});
