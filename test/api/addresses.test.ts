import { expect, test } from 'vitest';
import { addressResource, leavingAddresses } from '../../src/api/addresses/address.ts';
import type { FloatingFact, PeerFacts, Verdict } from '../../src/facts.ts';
import type { PeerId } from '../../src/ids.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { at, startApi } from './harness.ts';
import { LedgerPeer } from './ledger-peer.ts';
import { addressProblems } from '../../src/monitoring/problems/checks/network.ts';

const ADDRESS = '192.168.1.50';
const PATH = '/kith/addresses';

function host(
  name: string,
  fact?: FloatingFact,
  more: Partial<PeerFacts> = {},
  verdict: Verdict = 'alive',
): PeerStatus {
  const peer = name as PeerId;
  const floating = fact === undefined ? {} : { [ADDRESS]: fact, 'fd00::50': fact };
  const facts: Partial<PeerFacts> = {
    peer,
    format: FORMAT,
    hosts: [],
    draining: false,
    dynos: [],
    floating,
    ...more,
  };
  return { peer, verdict, facts: facts as PeerFacts };
}

function viewWithAddress(): ReturnType<LedgerPeer['view']> {
  const peer = new LedgerPeer();
  peer.write(
    { type: 'address.set', address: ADDRESS, follows: null, isSet: true },
    { user: 'kith', request: null },
  );
  return peer.view();
}

test('adds an address that a host of another site found free, and removes it in any notation', async () => {
  await using api = await startApi();
  const { localPeer } = api;
  await api.call('POST', '/apps', { name: 'pihole' });
  localPeer.statuses.push(host('attic', { term: 1 }));
  localPeer.addressChecks = [
    { peer: localPeer.self, obstacle: 'other-network', isAnswered: null },
    { peer: 'attic' as PeerId, obstacle: null, isAnswered: false },
  ];
  const added = await api.call('POST', PATH, { address: '[FD00:0::50]', app: 'pihole' });
  expect(added).toMatchObject({
    status: 201,
    body: { address: 'fd00::50', app: { name: 'pihole' }, holder: { name: 'attic' }, at_dyno: false },
  });
  // The address now answers, which must not fail a repeated command.
  localPeer.addressChecks = [{ peer: 'attic' as PeerId, obstacle: null, isAnswered: true }];
  expect((await api.call('POST', PATH, { address: 'fd00::50', app: 'pihole' })).status).toBe(201);
  const taken = await api.call('POST', PATH, { address: 'fd00::50' });
  expect(at(taken.body, 'message')).toContain('already belongs to the app "pihole"');
  localPeer.statuses.length = 0;
  expect((await api.call('DELETE', `${PATH}/fd00:0:0::50`)).status).toBe(200);
  expect((await api.call('DELETE', `${PATH}/fd00::50`)).status).toBe(404);
  expect((await api.call('GET', PATH)).body).toEqual([]);
});

test('refuses unusable addresses, and names the cause', async () => {
  await using api = await startApi();
  const { localPeer } = api;
  const refusal = async (
    address: string,
    obstacle: string | null = null,
    isAnswered: boolean | null = false,
  ) => {
    localPeer.addressChecks = [{ peer: localPeer.self, obstacle, isAnswered }];
    return JSON.stringify((await api.call('POST', PATH, { address })).body);
  };
  for (const text of ['', 'nas.local', '192.168.1', '192.168.001.50', 'fd00::50%eth0'])
    expect(await refusal(text)).toContain('Expected an IP address');
  expect(await refusal('192.168.1.50/24')).toContain('Leave out the prefix length');
  for (const text of [
    '0.0.0.0',
    '127.0.0.2',
    '224.0.0.251',
    '255.255.255.255',
    '::',
    'fe80::1',
    '::ffff:10.0.0.1',
  ])
    expect(await refusal(text)).toContain('Cannot use');
  expect(await refusal(ADDRESS, null, true)).toContain('another device answers');
  expect(await refusal(ADDRESS, 'reserved', null)).toContain('broadcast address');
  expect(await refusal(ADDRESS, 'other-network', null)).toContain('no host is on a network');
  expect(await refusal(ADDRESS, 'no-helper', null)).toContain('sudo kith service:install');
  localPeer.statuses.push(host('cellar', undefined, { hosts: ['192.168.1.7'] }, 'down'));
  expect(await refusal('192.168.1.7')).toContain('belongs to the host');
  expect(await refusal(ADDRESS, 'other-network', null)).toMatch(/are down or need .*cellar/);
  expect(localPeer.view().addresses.size).toBe(0);
});

test('shows who holds an address, who could, and why the others could not', () => {
  const statuses = [
    host('attic', { term: 2 }),
    host('barn', {}, { draining: true }),
    host('cellar', {}),
    host('dead', { term: 3 }, {}, 'down'),
    host('far', { obstacle: 'other-network' }),
  ];
  expect(addressResource(viewWithAddress(), statuses, { address: ADDRESS, app: null })).toMatchObject({
    state: 'held',
    holder: { name: 'attic' },
    standbys: [{ name: 'cellar' }, { name: 'barn' }],
    unable: [{ reason: 'is down' }, { obstacle: 'other-network' }],
  });
});

test('a drain waits for an address only if another host can take it', () => {
  const drained = host('attic', { term: 1 }, { draining: true });
  const leaving = (other: PeerStatus) => leavingAddresses(viewWithAddress(), [drained, other], drained.peer);
  expect(leaving(host('barn', {}))).toEqual([ADDRESS]);
  expect(leaving(host('barn', { obstacle: 'no-helper' }))).toEqual([]);
});

test.each([
  [[], [host('a', { term: 1 }), host('b', {}), host('c', { obstacle: 'other-network' })]],
  [[], [host('a', { term: 1 })]],
  [['address_not_held'], [host('a', { obstacle: 'other-network' })]],
  [['address_taken'], [host('a', { isAnswered: true })]],
  [['address_without_agent'], [host('a', { isAnswered: true }), host('b', { term: 1 }, {}, 'restarting')]],
  [
    ['address_without_standby', 'address_host_unable'],
    [host('a', { term: 1 }), host('b', { obstacle: 'no-helper' })],
  ],
])('the doctor reports %j', (ids, statuses) => {
  expect(addressProblems(viewWithAddress(), statuses).map(({ id }) => id)).toEqual(ids);
});
