import { expect, test } from 'vitest';
import { NO_TIMELINE } from '../../../src/ledger/events/fold-timeline.ts';
import type { AddonId, CertId, OpId, PeerId, ProcessType, SlotKey, VolumeId } from '../../../src/ids.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import type { Member } from '../../../src/ledger/cluster/cluster-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { clusterResource } from '../../../src/api/hosts/cluster.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import { mustFindPeer, peerResources } from '../../../src/api/hosts/peer.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { app, APP_ID } from './builders.ts';
import { doctorResource } from '../../../src/monitoring/problems/doctor.ts';
import type { OwnSight } from '../../../src/monitoring/problems/sight.ts';
import { sightOf } from '../../monitoring/problems/sights.ts';
import { FORMAT } from '../../../src/ledger/format.ts';

const ids = ['12D3KooWaaaaaa1', '12D3KooWbbbbbb2', '12D3KooWcccccc3'] as PeerId[];
const [self, other, gone] = ids as [PeerId, PeerId, PeerId];

function member(peer: PeerId, name: string, state: Member['state'] = 'member'): [PeerId, Member] {
  return [peer, { peer, name, state, heads: [], since: { ms: 5, n: 0 } }];
}

const view: View = {
  cluster: null,
  clusterName: 'home',
  format: FORMAT,
  ca: null,
  members: new Map([member(self, 'attic'), member(other, 'cellar'), member(gone, 'shed', 'removed')]),
  invites: new Map(),
  tokens: new Map(),
  credentials: [],
  formerUsers: new Map(),
  issued: { passes: new Map(), endings: new Map() },
  users: new Map(),
  backups: { checks: new Map(), schedules: new Map(), runs: [] },
  histories: new Map(),
  dataKey: null,
  apps: new Map([[APP_ID, app()]]),
  names: new Map([['blog', APP_ID]]),
  domains: new Map(),
  providers: new Map(),
  https: { domain: null, wildcard: null, failure: null, hook: null },
  acme: null,
  upgrade: null,
  upgradeKey: null,
  stacks: new Map(),
  stackOrder: null,
  channels: new Map(),
  registries: [],
  addresses: new Map(),
  allowedNetworks: [],
  settings: new Set(),
  webPorts: null,
  zones: new Map(),
  folders: new Map(),
  pipelines: new Map(),
  ports: new Map(),
  promotions: new Map(),
  requests: new Map(),
  known: 9,
  waiting: 2,
  timeline: NO_TIMELINE,
  quarantined: new Map([['op1' as OpId, 'threw']]),
};

test('lists members except removed ones, with null for unknown values', () => {
  const peers = peerResources(view, [], self);
  expect(peers.map((peer) => [peer.name, peer.state, peer.self])).toEqual([
    ['attic', 'alive', true],
    ['cellar', 'unknown', false],
  ]);
  expect(peers[1]).toMatchObject({ load: null, memory_mib: null, dynos: 0 });
  expect(clusterResource(view, self, 'run-1').members).toHaveLength(2);
});

test('adds an id suffix to duplicate member names, and finds members by that name', () => {
  const members = new Map([member(self, 'attic'), member(other, 'attic'), member(gone, 'attic', 'removed')]);
  const shared = { ...view, members };
  const peers = peerResources(shared, [], self);
  expect(peers.map(({ name }) => name)).toEqual(['attic-aaa1', 'attic-bbb2']);
  expect(mustFindPeer(peers, 'attic-bbb2').id).toBe(other);
  expect(() => mustFindPeer(peers, 'attic')).toThrow(
    expect.objectContaining({
      message: '"attic" matches 2 peers',
      hint: expect.stringMatching(/attic-aaa1 \(\w+, \w+aaa1\), attic-bbb2 \(\w+, \w+bbb2\)$/),
    }),
  );
  expect(clusterResource(shared, self, 'run-1').self.name).toBe('attic-aaa1');
  expect(peerRef(view, self).name).toBe('attic');
  expect(peerRef(view, 'nobody' as PeerId).name).toBe('nobody');
});

test("lists a peer's volumes and the dynos pinned to them", () => {
  const volume = {
    id: 'v' as VolumeId,
    name: 'data',
    place: { peer: other, copy: 'c' },
    from: null,
    ready: true,
    mount: { type: 'web', path: '/app/data', by: 'o' },
  } as unknown as Volume;
  const blog = app([], { volumes: new Map([[volume.id, volume]]) });
  const dyno = (type: string) => ({ app: APP_ID, type, index: 1, size: 'Basic' });
  const facts = {
    name: 'cellar',
    dynos: [dyno('web'), dyno('worker')],
    oneOffs: [],
    addrs: {},
    capacity: {},
  };
  const statuses = [{ peer: other, verdict: 'alive', facts }] as unknown as PeerStatus[];
  const [attic, cellar] = peerResources({ ...view, apps: new Map([[APP_ID, blog]]) }, statuses, self);
  expect(attic).toMatchObject({ volumes: [], staying: [] });
  expect(cellar).toMatchObject({
    volumes: [{ app: 'blog', name: 'data' }],
    staying: [{ app: 'blog', dyno: 'web.1', volume: 'data' }],
  });
});

test('shows no dynos for a dead peer, regardless of its last report', () => {
  const dynos = [{ app: APP_ID, type: 'web', index: 1, size: 'Basic' }];
  const facts = { name: 'cellar', dynos, oneOffs: [], addrs: {}, capacity: { memoryMiB: 512 }, load: 7 };
  const shown = (verdict: string): unknown => {
    const statuses = [{ peer: other, verdict, facts }] as unknown as PeerStatus[];
    return peerResources(view, statuses, self)[1];
  };
  expect(shown('unreachable')).toMatchObject({ dynos: 1, load: 7, memory_mib: 512 });
  expect(shown('gone')).toMatchObject({ dynos: 0, running: [], load: null, memory_mib: 512 });
});

test("lists a live peer's relayed links", () => {
  const facts = {
    name: 'attic',
    dynos: [],
    oneOffs: [],
    addrs: {},
    capacity: {},
    relayed: { [other]: 'nobody' },
  };
  const relayedOf = (verdict: string): unknown => {
    const statuses = [{ peer: self, verdict, facts }] as unknown as PeerStatus[];
    return peerResources(view, statuses, self)[0]?.relayed;
  };
  expect(relayedOf('alive')).toEqual([
    { peer: { id: other, name: 'cellar' }, through: { id: 'nobody', name: 'nobody' } },
  ]);
  expect(relayedOf('down')).toEqual([]);
});

test('finds a peer by name, id, unique id prefix or suffix, or ~', () => {
  const peers = peerResources(view, [], self);
  for (const name of ['attic', self, 'aa1', '~']) expect(mustFindPeer(peers, name).id).toBe(self);
  expect(() => mustFindPeer(peers, '12D3')).toThrow(/matches 2 peers/);
  expect(() => mustFindPeer(peers, 'moon')).toThrow(expect.objectContaining({ code: 'not_found' }));
});

function doctorAt(ledger: View, statuses: readonly PeerStatus[], more: Partial<OwnSight> = {}) {
  return doctorResource(sightOf(ledger, statuses, { self, ...more }), []);
}

test('doctor reports internal port numbers assigned twice during a partition', () => {
  const type = 'db' as ProcessType;
  const port = { type, number: 61_501, wantedNumber: 61_500, openedAt: 0 };
  const blog = app([], { ports: new Map([[type, port]]) });
  const { problems } = doctorAt({ ...view, apps: new Map([[APP_ID, blog]]) }, []);
  expect(problems.find(({ id }) => id === 'port_number_taken_twice')?.message).toBe(
    'Internal port 61500 was assigned twice during a network partition: "db" of "blog" now has 61501',
  );
});

test('doctor reports add-ons that did not get the requested name', () => {
  const addon = { name: 'cache-1a2b', wantedName: 'cache', state: 'provisioned' } as unknown as Addon;
  const blog = app([], { addons: new Map([['a' as AddonId, addon]]) });
  const { problems } = doctorAt({ ...view, apps: new Map([[APP_ID, blog]]) }, []);
  expect(problems.find(({ id }) => id === 'addon_name_taken_twice')?.message).toBe(
    'Two add-ons were named "cache" at the same time: the newer one, on "blog", is shown as "cache-1a2b"',
  );
});

test('doctor says how to end the drain of a live peer', () => {
  const facts = {
    peer: other,
    name: 'cellar',
    draining: true,
    dynos: [],
    shy: [],
    oneOffs: [],
    addrs: {},
    capacity: {},
    version: '0.1.0',
  };
  const found = (verdict: string) =>
    doctorAt(view, [{ peer: other, verdict, facts }] as unknown as PeerStatus[]).problems.filter(
      ({ id }) => id === 'peer_drained',
    );
  expect(found('alive')).toMatchObject([
    { severity: 'warning', hint: expect.stringContaining('`kith peers:drain cellar --off`') as unknown },
  ]);
  expect(found('gone')).toEqual([]);
});

test('doctor reports dead peers, unplaced dynos and quarantined ops, most severe first', () => {
  const statuses = [{ peer: other, verdict: 'unreachable' as const, facts: null }];
  const unplaced = [
    { slot: `${APP_ID}/web.1` as SlotKey, reason: 'no room', tag: 'no-host', peers: [] },
  ] as const;
  const { problems, quarantined, waiting } = doctorAt(view, statuses, { unplaced, now: 3_600_000 });
  expect(problems.map((problem) => [problem.id, problem.severity])).toEqual([
    ['dyno_unplaced', 'error'],
    ['ops_quarantined', 'error'],
    ['peer_not_alive', 'warning'],
    ['ops_waiting', 'info'],
  ]);
  expect(problems[0]?.message).toBe('web.1 of "blog" is not running. no room');
  expect(quarantined).toEqual([{ op: 'op1', reason: 'threw' }]);
  expect(waiting).toBe(2);
});

test('doctor warns about missing ops if no other host can send them', () => {
  const members = new Map([...view.members].filter(([peer]) => peer === self));
  const { problems } = doctorAt({ ...view, members }, []);
  expect(problems.find(({ id }) => id === 'ops_waiting')?.severity).toBe('warning');
});

test('doctor on a removed peer reports the removal first', () => {
  const [first] = doctorAt(view, [], { self: gone }).problems;
  expect(first).toMatchObject({ id: 'peer_removed', severity: 'error' });
});

test('doctor explains failed certificate orders, and allows short-lived certificates time to renew', () => {
  const domain = { hostname: '*.example.com', domain: 'd1', createdAt: 0, cert: null };
  const facts = { names: [], startsAt: 0, expiresAt: 1_200, issuer: '', subject: '', trusted: true };
  const id = '00000000-0000-4000-8000-000000000001' as CertId;
  const ordered = {
    id,
    name: 'otter-1',
    displayName: null,
    chain: '',
    key: new Uint8Array(),
    facts,
    acm: 'd2',
  };
  const ordering = {
    acm: { on: true, ask: null, domains: new Map() },
    domains: new Map([[domain.hostname, domain]]),
    certs: new Map([[id, { ...ordered, createdAt: 0, updatedAt: 0 }]]),
  };
  const served = { ...view, apps: new Map([[APP_ID, { ...app(), ...ordering }]]) };
  const found = (now: number) =>
    doctorAt(served, [], { now }).problems.filter((each) => each.id.startsWith('certificate'));
  expect(found(900)).toMatchObject([
    { id: 'certificate_not_ordered', severity: 'info', message: expect.stringContaining('wildcard') },
  ]);
  expect(found(1_100)[0]).toMatchObject({
    id: 'certificate_expires',
    hint: expect.stringContaining('certs:auto'),
  });
});

test('doctor reports a certificate that has expired or expires within three weeks', () => {
  const day = 24 * 3_600_000;
  const facts = { names: [], startsAt: 0, expiresAt: 100 * day, issuer: '', subject: '', trusted: true };
  const fields = { name: 'otter-1', displayName: null, chain: '', key: new Uint8Array(), facts, acm: null };
  const id = '00000000-0000-4000-8000-000000000001' as CertId;
  const certs = new Map([[id, { id, ...fields, createdAt: 0, updatedAt: 0 }]]);
  const served = { ...view, apps: new Map([[APP_ID, { ...app(), certs }]]) };
  const idsAt = (now: number): readonly string[] =>
    doctorAt(served, [], { now }).problems.map((problem) => problem.id);
  expect(idsAt(78 * day)).not.toContain('certificate_expires');
  expect(idsAt(80 * day)).toContain('certificate_expires');
  expect(idsAt(100 * day)).toContain('certificate_expired');
});

test('doctor gives a new host two minutes to report', () => {
  const statuses = [{ peer: other, verdict: 'down' as const, facts: null }];
  const admittedAt = view.members.get(other)?.since.ms ?? 0;
  const found = (afterMs: number): readonly string[] =>
    doctorAt(view, statuses, { now: admittedAt + afterMs }).problems.flatMap(({ id }) =>
      id.startsWith('peer_') ? id : [],
    );
  expect([found(10_000), found(120_000)]).toEqual([['peer_joining'], ['peer_not_alive']]);
});
