import { expect, test } from 'vitest';
import { Proxies } from '../../../agent/network/router/clients/proxies.ts';
import { clientOf, plainAddress } from '../../../src/network/routing/client-of.ts';
import { tellOfClient, type Caller, type ClientStory } from '../../../src/network/routing/client-story.ts';

const PROXIES = new Proxies(['10.0.0.0/8', '2001:db8::/32', '203.0.113.5']);

function told(
  address: string,
  headers: Readonly<Record<string, string>>,
  { proxies = PROXIES, host = 'hello.localhost' }: { proxies?: Proxies; host?: string } = {},
): ClientStory {
  const caller: Caller = { address, client: clientOf(address), protocol: 'http', port: 8001 };
  const lines = Object.entries(headers).map(([name, value]) => ({ name, key: name, value }));
  return tellOfClient(
    { headers: lines, host },
    caller,
    proxies.trustIn(address),
    proxies,
    (name) => name !== 'other.example',
  );
}

test('strips the IPv4-mapped prefix and interface suffix from addresses', () => {
  expect(plainAddress('::ffff:192.0.2.1')).toBe('192.0.2.1');
  expect(plainAddress('fe80::1%eth0')).toBe('fe80::1');
  expect(plainAddress('2001:db8::1')).toBe('2001:db8::1');
});

const FORWARDED = {
  'x-forwarded-for': '198.51.100.1, 192.0.2.9, 10.0.0.7',
  'x-forwarded-proto': 'https',
  'x-forwarded-host': 'www.example.com',
};

test('takes the client details from a trusted proxy', () => {
  const story = {
    client: '192.0.2.9',
    forwardedFor: '198.51.100.1, 192.0.2.9',
    protocol: 'https',
    port: 443,
    host: 'www.example.com',
  };
  expect(told('10.0.0.1', FORWARDED)).toEqual(story);
  expect(told('2001:db8::7', FORWARDED)).toEqual(story);
  expect(told('203.0.113.5', FORWARDED)).toEqual(story);
});

test('trusts loopback only for the scheme, and other addresses not at all', () => {
  const host = 'hello.localhost';
  const before = FORWARDED['x-forwarded-for'];
  const local = {
    client: '127.0.0.1',
    forwardedFor: `${before}, 127.0.0.1`,
    protocol: 'https',
    port: 443,
    host,
  };
  expect(told('127.0.0.1', FORWARDED)).toEqual(local);
  expect(told('::1', FORWARDED)).toEqual({ ...local, client: '0:0:0:0', forwardedFor: `${before}, ::1` });
  const stranger = {
    client: '203.0.113.6',
    forwardedFor: `${before}, 203.0.113.6`,
    protocol: 'http',
    port: 8001,
    host,
  };
  expect(told('203.0.113.6', FORWARDED)).toEqual(stranger);
  const none = { proxies: new Proxies(null) };
  expect(told('127.0.0.1', FORWARDED, none)).toMatchObject({ protocol: 'http', port: 8001 });
});

test.for([
  ['uses the forwarded port', { 'x-forwarded-proto': 'https', 'x-forwarded-port': '8443' }, { port: 8443 }],
  [
    'uses the port of the forwarded hostname',
    { 'x-forwarded-proto': 'http', 'x-forwarded-host': 'a.example:81' },
    { port: 81 },
  ],
  ['maps wss to https', { 'x-forwarded-proto': 'wss' }, { protocol: 'https', port: 443 }],
  ['uses the first of several schemes', { 'x-forwarded-proto': 'https, http' }, { protocol: 'https' }],
  [
    'uses the last of several hostnames',
    { 'x-forwarded-host': 'evil.example, a.example' },
    { host: 'a.example' },
  ],
  [
    "ignores a hostname that is not the app's",
    { 'x-forwarded-host': 'other.example' },
    { host: 'hello.localhost' },
  ],
  [
    'ignores invalid values',
    { 'x-forwarded-proto': 'gopher', 'x-forwarded-port': '0', 'x-forwarded-host': 'a b' },
    { protocol: 'http', port: 8001, host: 'hello.localhost' },
  ],
  ['uses the proxy address if no client is named', {}, { forwardedFor: '10.0.0.1', protocol: 'http' }],
  [
    'accepts a client that is itself a proxy',
    { 'x-forwarded-for': '10.0.0.2' },
    { forwardedFor: '10.0.0.2' },
  ],
] as const)('behind a trusted proxy, %s', ([, headers, story]) => {
  expect(told('10.0.0.1', headers)).toMatchObject(story);
});

test.for([
  ['192.0.2.9', '192.0.2.9'],
  ['2001:db8:1:2:3:4:5:6', '2001:db8:1:2'],
  ['2001:db8:1:2::6', '2001:db8:1:2'],
  ['2001:db8::3:4:5:6', '2001:db8:0:0'],
  ['2001:db8::2:3:4:5:6', '2001:db8:0:2'],
  ['::1', '0:0:0:0'],
  ['::ffff:192.0.2.9', '192.0.2.9'],
  ['192.0.2.9:51234', '192.0.2.9'],
] as const)('counts requests from %s against client %s', ([address, client]) =>
  expect(clientOf(address)).toBe(client),
);

test('strips ports from forwarded addresses', () => {
  const headers = { 'x-forwarded-for': '198.51.100.1:51234, [2001:db8::1]:443' };
  expect(told('10.0.0.1', headers)).toMatchObject({ client: '198.51.100.1', forwardedFor: '198.51.100.1' });
});
