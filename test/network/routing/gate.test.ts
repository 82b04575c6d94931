import { expect, test } from 'vitest';
import { hashPassword } from '../../../agent/lib/password-hash.ts';
import { Origins } from '../../../agent/network/router/gate/origins.ts';
import { Passwords } from '../../../agent/network/router/gate/passwords.ts';
import { providerNetwork } from '../../../agent/network/router/gate/provider-network.ts';
import { headersOf } from '../../../agent/network/router/gate/verdict.ts';
import { isBelow } from '../../../src/network/routing/gate/paths.ts';

test('a path is below a prefix only if no server could read it otherwise', () => {
  const below = ['', '/', '?a=/../b', '/a%2Fb', '/a..b/.c', '/100%25', '/%C3%A4', '/\xc3\xa4'];
  expect(below.filter((rest) => !isBelow(`/open${rest}`, '/open'))).toEqual([]);
  const climbing = [
    '/..',
    '/../a',
    '/%2e%2E/a',
    '/.%2e%2fa',
    '/%252e%252e/a',
    '/%2525252e%2525252e/a',
    '/..;x/a',
    '/a\\..\\..\\b',
  ];
  const odd = [
    'ed',
    ';x',
    '%2F',
    '/..%20/a',
    '/..%00',
    '/%c0%ae%c0%ae/a',
    '/%u002e%u002e/a',
    '/%EF%BC%8E%EF%BC%8E/a',
  ];
  expect([...climbing, ...odd].filter((rest) => isBelow(`/open${rest}`, '/open'))).toEqual([]);
  expect(['/Open', '//open', '/%6fpen', '/a/../open', '*'].filter((path) => isBelow(path, '/open'))).toEqual(
    [],
  );
});

test('the home is private ranges and VPNs, but not addresses that only embed them', () => {
  const origins = new Origins({}, []);
  const home = ['192.168.1.9', '172.31.0.1', '100.100.1.1', 'fd7a:115c:a1e0::1', 'fe80::1', '::1'];
  const outside = ['203.0.113.9', '172.32.0.1', '2001:db8::1', '2002:a00:1::1', '64:ff9b::a00:1', 'unknown'];
  expect([...home, ...outside].filter((address) => origins.isHome(address))).toEqual(home);
});

test("with its own list, the home has no neighbour on the provider's networks", () => {
  const origins = new Origins({ home: ['100.64.0.0/10'], dynoNetworks: ['172.30.0.0/16'] }, []);
  const admitted = ['127.0.0.1', '::1', '100.100.1.1', '172.30.0.2'];
  const all = [
    ...admitted,
    '10.9.0.66',
    '192.168.254.66',
    '169.254.0.66',
    'fd00::66',
    'fe80::66',
    '203.0.113.9',
  ];
  expect(all.filter((address) => !origins.isStranger(address))).toEqual(admitted);
  expect(all.filter((address) => origins.admits(['home', 'dynos'], { address, isForwarded: false }))).toEqual(
    admitted,
  );
  expect(new Origins({}, []).isStranger('203.0.113.9')).toBe(false);
});

test.for([
  {
    host: 'behind carrier NAT, with WireGuard',
    cidrs: { eth0: ['100.64.0.7/24'], wg0: ['10.8.0.1/24'] },
    provider: ['100.64.0.9', '100.70.1.1', 'fe80::9', '169.254.0.9'],
    others: ['100.64.0.7', '10.8.0.2', '192.168.1.9'],
  },
  {
    host: 'behind carrier NAT, with Tailscale',
    cidrs: { eth0: ['100.64.0.7/24'], tailscale0: ['100.100.1.1/32'] },
    provider: ['100.64.0.9'],
    others: ['100.101.2.2'],
  },
  {
    host: 'with public and private addresses, and a second card',
    cidrs: {
      eth0: ['203.0.113.7/24', '10.9.0.7/24', '2001:db8::7/64'],
      eth1: ['10.1.0.1/24', '2001:db8:1::1/64'],
    },
    provider: ['10.9.0.66', '10.20.0.66', '2001:db8::66', '100.64.0.9'],
    others: ['10.1.0.2', '2001:db8:1::2', '172.16.0.9', '192.168.1.9'],
  },
])(
  "the provider's network of a host $host is only what its uplink leads to",
  ({ cidrs, provider, others }) => {
    const own = Object.entries<readonly string[] | undefined>(cidrs).flatMap(([link, all = []]) =>
      all.map((cidr) => ({ link, cidr, address: cidr.replace(/\/.*/, '') })),
    );
    const routes = [
      { link: 'eth0', to: '0.0.0.0/0', metric: 0 },
      { link: 'wg0', to: '192.168.1.0/24', metric: 0 },
    ];
    expect([...provider, ...others].filter(providerNetwork(routes, own).includes)).toEqual(provider);
  },
);

test('a trusted proxy vouches only for its own direct client', () => {
  const origins = new Origins({ dynoHosts: ['10.0.0.7'] }, ['10.0.0.0/24']);
  const admits = (fields: Record<string, string>, from = '10.0.0.2'): boolean =>
    origins.admits(['home', '203.0.113.9'], origins.visitorOf(headersOf(fields), from));
  const xff = { 'X-Forwarded-For': '192.168.1.9' };
  expect(
    admits({ ...xff, 'X-Real-IP': '192.168.1.9', Forwarded: 'for="192.168.1.9:4000"', Via: '1.1 Caddy' }),
  ).toBe(true);
  expect(admits({ 'X-Forwarded-For': '1.2.3.4, 203.0.113.9' })).toBe(true);
  expect(admits({ 'X-Forwarded-For': '203.0.113.9, 192.168.1.9' })).toBe(false);
  expect(admits({ ...xff, 'CF-Connecting-IP': '198.51.100.1' })).toBe(false);
  expect(admits({ ...xff, 'Tailscale-Funnel-Request': '?1' })).toBe(false);
  expect(admits({ 'X-Forwarded-Proto': 'https' })).toBe(false);
  // The containers of another host arrive from that host's address.
  expect([admits({}, '10.0.0.7'), admits(xff, '10.0.0.7')]).toEqual([false, false]);
});

test('a client that guesses passwords must wait, and other clients need not', async () => {
  const passwords = new Passwords();
  const [right, wrong] = [Buffer.from('right'), Buffer.from('wrong')];
  const hash = await hashPassword(right);
  const atOnce = Array.from({ length: 40 }, async () => await passwords.check(right, hash, 'ada', 0));
  expect(new Set(await Promise.all(atOnce))).toEqual(new Set(['right']));
  // These verdicts come at once, so they took no hash.
  const guesses = Array.from({ length: 11 }, () => passwords.check(wrong, hash, 'eve', 0));
  expect(guesses.slice(9)).toEqual(['wrong', 'too-many']);
  expect(passwords.check(right, hash, 'eve', 0)).toBe('too-many');
  expect(passwords.check(right, hash, 'ada', 0)).toBe('right');
  expect(passwords.check(right, hash, 'eve', 3_000)).toBe('right');
});
