import { expect, test } from 'vitest';
import {
  DOCKER_DNS,
  parseResolvConf,
  planResolver,
  RELAY,
  type NetworkKind,
  type Resolver,
} from '../../../src/dynos/networks/plan-resolver.ts';

const [OLD, NEW, STUB, TAILSCALE] = ['192.0.2.1', '192.0.2.2', '127.0.0.53', '100.100.100.100'];
const host = (servers: string[], reachable = servers): Resolver => ({
  servers,
  reachable,
  search: [],
  options: [],
});

test.for<[string, NetworkKind, Resolver | null, Resolver, string[], string | null]>([
  ['a new server', 'plain', host([OLD]), host([NEW]), [NEW, RELAY], 'agent'],
  ['a first server', 'plain', host([]), host([NEW]), [NEW, RELAY], 'agent'],
  ['an unknown start', 'plain', null, host([NEW]), [NEW, RELAY], 'agent'],
  ['three servers', 'plain', null, host([NEW, OLD, TAILSCALE]), [NEW, OLD, RELAY], 'agent'],
  ['the server that it started with', 'plain', host([OLD]), host([OLD]), [DOCKER_DNS], null],
  ['another upstream of the stub', 'plain', host([STUB], [OLD]), host([STUB], [NEW]), [DOCKER_DNS], null],
  ['a new stub', 'plain', host([OLD]), host([STUB], [NEW]), [RELAY, NEW], 'agent'],
  ['a server with only IPv6', 'plain', host([OLD]), host(['fd00::1'], []), [RELAY], 'agent'],
  [
    'Tailscale instead of the stub',
    'plain',
    host([STUB], [OLD]),
    host([TAILSCALE], [TAILSCALE, OLD]),
    [TAILSCALE, RELAY],
    'agent',
  ],
  ['a new server', 'open', host([OLD]), host([NEW]), [DOCKER_DNS, NEW], 'router'],
  ['a new stub', 'host', host([OLD]), host([STUB], [NEW]), [STUB], null],
  ['another upstream of the stub', 'lender', host([STUB], [OLD]), host([STUB], [NEW]), [NEW], null],
])('follows %s in a container of the kind %s', ([, kind, first, now, servers, through]) => {
  const plan = planResolver(kind, first, now);
  expect([parseResolvConf(plan?.text ?? '').servers, plan?.through]).toEqual([servers, through]);
});

test("a VPN's queries never go through the host", () => {
  expect(planResolver('lender', host([OLD]), host(['127.0.0.1'], []))).toBeNull();
});

test.for<NetworkKind>(['plain', 'open', 'host'])('%s keeps its servers while the host has none', (kind) => {
  expect(planResolver(kind, host([OLD]), host([]))).toBeNull();
});

test('passes on the last search list and all options', () => {
  const read = parseResolvConf(
    `domain a\n;search b\nsearch c d # e\noptions edns0\noptions rotate\nnameserver ${OLD}`,
  );
  const plan = planResolver('plain', host([OLD]), { ...read, reachable: [OLD] });
  expect(parseResolvConf(plan?.text ?? '')).toEqual({
    servers: [DOCKER_DNS],
    search: ['c', 'd'],
    options: ['edns0', 'rotate', 'ndots:0'],
  });
});
