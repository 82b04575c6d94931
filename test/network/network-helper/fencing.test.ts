import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Orphans } from '../../../agent/network/network-helper/addresses/orphans.ts';
import { Forwards } from '../../../agent/network/network-helper/forwards/forwards.ts';
import { Shortcuts } from '../../../agent/network/network-helper/forwards/shortcuts.ts';

/** The network tools need root, so this records their calls instead. */
const host = vi.hoisted(() => ({
  calls: [] as string[],
  known: '',
  missing: '',
  bound: [] as { port: number }[],
}));
vi.mock('../../../outside/run.ts', () => ({
  async run(program: string, args: readonly string[], { input }: { input: string }) {
    if (program === host.missing) throw new Error(`${program} is not installed`);
    host.calls.push([program, ...args, input].join(' '));
    return args.at(-1) === 'known' ? host.known : '';
  },
}));
vi.mock('../../../agent/lib/processes/bound-sockets.ts', () => ({ boundSockets: async () => host.bound }));

test('keeps an address whose agent returns while its standby is probed', async () => {
  await using server = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const standby = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const abandoned = Promise.withResolvers<string>();
  const orphans = new Orphans({ held: ['returns', 'silent'], abandon: abandoned.resolve }, 0);
  orphans.setStandbys('returns', [
    {
      host: standby.host,
      // The probe reads this as it begins.
      get port() {
        orphans.setStandbys('returns', []);
        orphans.setStandbys('silent', [standby]);
        return standby.port;
      },
    },
  ]);
  expect(await abandoned.promise).toBe('silent');
});

describe("the kernel's rules", () => {
  const [address, port] = ['127.0.0.1', 5432];
  const OLD = { address, port, to: address, toPort: 7001, isOpen: true };
  const NEW = { ...OLD, toPort: 7002 };
  const CUT = /conntrack -D .* 7001/;

  async function callsOf(work: () => Promise<unknown>) {
    host.calls = [];
    await work();
    return host.calls.join('\n');
  }

  async function withOldShortcut() {
    const shortcuts = new Shortcuts('test');
    expect(await callsOf(() => shortcuts.set([OLD]))).toContain('open { 5432 timeout');
    return shortcuts;
  }

  beforeEach(() => {
    Object.assign(host, { known: '', missing: '', bound: [{ port }] });
    vi.useFakeTimers();
  });
  afterEach(() => void vi.useRealTimers());

  test('a shortcut loses its lease and its connections before one leads to the new primary', async () => {
    const shortcuts = await withOldShortcut();
    const calls = await callsOf(() => shortcuts.set([NEW]));
    expect(calls.match(/flush set .* alive|alive \{ \d.*|conntrack -D|dnat to .*/g)).toEqual([
      'flush set ip kith_shortcuts_test alive',
      'conntrack -D',
      'dnat to 127.0.0.1:7002',
      'flush set ip kith_shortcuts_test alive',
      'alive { 5432 . 127.0.0.1 . 7002 timeout 30s }',
    ]);
    expect(calls).toContain('!= @alive reject');
  });

  test('a new helper cuts the shortcuts of a dead one', async () => {
    host.known = 'elements = { 5432 . 127.0.0.1 . 7001 }';
    expect(await callsOf(() => new Shortcuts('test').set([]))).toMatch(CUT);
  });

  test('a helper cuts its shortcuts when it closes', async () => {
    const shortcuts = await withOldShortcut();
    expect(await callsOf(() => shortcuts.close())).toMatch(CUT);
  });

  test.for(['conntrack', 'perl'])(
    'a host without %s opens no shortcut, because it could not cut it',
    async (program) => {
      using _ = vi.spyOn(console, 'error').mockImplementation(() => {});
      host.missing = program;
      expect(await callsOf(() => new Shortcuts('test').set([OLD]))).not.toContain('dnat to');
    },
  );

  test('without the agent, a shortcut takes no new connections, and ends with the router', async () => {
    await withOldShortcut();
    const calls = await callsOf(() => vi.advanceTimersByTimeAsync(30_000));
    expect(calls).toContain('7001 timeout');
    expect(calls).not.toContain('open { 5432');
    host.bound = [];
    expect(await callsOf(() => vi.advanceTimersByTimeAsync(30_000))).toMatch(CUT);
  });

  test.for<[string, (forwards: Forwards) => Promise<unknown>]>([
    ['the helper closes', (forwards) => forwards.close()],
    ['the agent is silent', () => vi.advanceTimersByTimeAsync(30_000)],
  ])('a published port is forwarded under a lease, which ends when %s', async ([, end]) => {
    const forwards = new Forwards('test');
    const range = { protocol: 'tcp', address, first: port, count: 1 } as const;
    const wish = { forwards: [{ ...range, to: address, toFirst: 7001 }], openings: [range] };
    expect(await callsOf(() => forwards.set(wish))).toMatch(/!= @lease return.*dnat.*tcp timeout 30s/s);
    expect(await callsOf(() => end(forwards))).toBe('nft -f - flush set inet kith_ports_test lease\n');
  });
});
