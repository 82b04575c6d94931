import { expect, test } from 'vitest';
import type { ProcessType } from '../../../../src/ids.ts';
import { generationOf, listens } from '../../../../src/ledger/apps/generation.ts';
import type { CommandOf } from '../../../../src/ledger/command.ts';
import { servedClaims } from '../../../../src/ledger/published-ports/port-claims.ts';
import { closedPortNotes } from '../../../../src/api/routing/closed-port-notes.ts';
import { portAccessAt } from '../../../../src/ledger/published-ports/port-access.ts';
import { PORT_STEPS } from '../../../../src/hosts/upgrades/port-steps.ts';
import { rangeText } from '../../../../src/ledger/published-ports/port-range.ts';
import { parsePortSpec } from '../../../../src/ledger/published-ports/port-spec.ts';
import { isLoop } from '../../../../src/peer/routes/published-routes.ts';
import { parsePortKey, writePortKey } from '../../../../src/network/routing/ports/port-key.ts';
import { appId, clusterWithApp, createApp, deploy, sync, TestPeer } from '../../../ledger/builders.ts';
import { publishedPortProblems } from '../../../../src/monitoring/problems/checks/network.ts';

const DNS = 'dns' as ProcessType;

function publish(spec: string, app = 1, hasProxyProtocol = false): CommandOf<'port.publish'> {
  return { type: 'port.publish', app: appId(app), process: DNS, hasProxyProtocol, ...parsePortSpec(spec) };
}

function twoPeers(): readonly [TestPeer, TestPeer] {
  const [left, right] = clusterWithApp(2) as [TestPeer, TestPeer];
  left.run(createApp(2, 'shop'));
  sync(left, right);
  return [left, right];
}

function served({ view }: TestPeer): readonly string[] {
  return servedClaims(view).map(({ app, port }) => `${app.name} ${rangeText(port)}`);
}

test('parses ports and ranges, and names what is wrong with others', () => {
  expect(parsePortSpec('2222:22')).toEqual({ protocol: 'tcp', first: 2222, count: 1, inside: 22 });
  for (const text of ['50-52:60-62/udp', '50-52:60/UDP'])
    expect(parsePortSpec(text)).toEqual({ protocol: 'udp', first: 50, count: 3, inside: 60 });
  expect(() => parsePortSpec('53/sctp')).toThrow('expected OUTSIDE');
  expect(() => parsePortSpec('0')).toThrow('from 1 to 65535');
  expect(() => parsePortSpec('9-8')).toThrow('ends before it starts');
  expect(() => parsePortSpec('50-52:60-61')).toThrow('differ in length');
});

test('refuses overlapping, reserved and oversized ranges', () => {
  const [peer] = twoPeers();
  peer.run(publish('50-59/udp'));
  expect(peer.run(publish('50-59/udp'))).toEqual([]);
  for (const app of [1, 2])
    expect(() => peer.run(publish('53/udp', app))).toThrow('"blog" has published 50-59/udp');
  expect(() => peer.run(publish('61500'))).toThrow('reserved for internal ports');
  expect(() => peer.run(publish('1000-2990'))).toThrow('at most 2000 ports');
  expect(() => peer.run(publish('80-81:65535'))).toThrow('ends above 65535');
  peer.run(publish('53', 2));
  peer.run({ type: 'port.unpublish', app: appId(1), protocol: 'udp', first: 50 });
  expect(served(peer)).toEqual(['shop 53/tcp']);
});

test('after a split the older claim keeps the port, even when changed, until its app is destroyed', () => {
  const [left, right] = twoPeers();
  right.wall += 1_000;
  left.run(publish('53/udp'));
  right.run(publish('50-59/udp', 2));
  sync(left, right);
  right.run(publish('53/udp', 1, true));
  sync(left, right);
  for (const peer of [left, right]) expect(served(peer)).toEqual(['blog 53/udp']);
  expect(publishedPortProblems(left.view)).toMatchObject([{ id: 'port_published_twice' }]);
  left.run({ type: 'app.destroy', app: appId(1) });
  expect(served(left)).toEqual(['shop 50-59/udp']);
});

test('a slug restarts to get $PORT, and must listen on it only for TCP', () => {
  const [peer] = twoPeers();
  peer.run(deploy('s1', 1, { dns: 'serve' }));
  const after = (spec: string) => {
    peer.run(publish(spec));
    return { generation: generationOf(peer.app(), DNS, 1), listens: listens(peer.app(), DNS) };
  };
  const before = generationOf(peer.app(), DNS, 1);
  const [fixed, udp, tcp] = [after('54:5354'), after('53/udp'), after('53')];
  expect([fixed.listens, udp.listens, tcp.listens]).toEqual([false, false, true]);
  expect(fixed.generation).toBe(before);
  expect(new Set([before, udp.generation, tcp.generation]).size).toBe(3);
});

test('an inside port that is also published is a loop', () => {
  const [peer] = twoPeers();
  for (const spec of ['10', '20:10', '30:10/udp', '40-41']) peer.run(publish(spec));
  const claims = servedClaims(peer.view);
  expect(claims.filter((claim) => isLoop(claim, claims)).map(({ port }) => port.first)).toEqual([20, 40]);
});

test('keys of internal ports and services keep the text that routers exchange', () => {
  const texts = ['61234', 'app-id/db/5432', '53/udp'];
  expect(texts.map((text) => parsePortKey(text).tag)).toEqual(['internal', 'service', 'published']);
  expect(texts.map((text) => writePortKey(parsePortKey(text)))).toEqual(texts);
});

function accessAt(peer: TestPeer, host: TestPeer, hasStrangers = false) {
  const ports = [...peer.app().published.values()];
  return ports.map((port) => portAccessAt(peer.view, peer.app(), port, { peer: host.id, hasStrangers }));
}

function setRules(peer: TestPeer, changes: Record<string, string>): void {
  peer.run({ type: 'routing.set', app: appId(1), changes });
}

/** As Kith 0.24.0 wrote it. */
function publishEarlier(peer: TestPeer, spec: string, type = DNS): void {
  peer.write({
    kind: 'port.publish',
    app: appId(1),
    type,
    since: null,
    hasProxyProtocol: false,
    ...parsePortSpec(spec),
  });
}

function join(peer: TestPeer): TestPeer {
  const guest = new TestPeer(9);
  peer.run({ type: 'member.admit', peer: guest.id, invite: null, name: 'cloud' });
  return guest;
}

test("a port admits its own networks or else the app's, and never a denied client", () => {
  const [peer] = twoPeers();
  for (const [at, allow] of ['app', 'everyone', '10.8.0.0/24'].entries())
    peer.run({ ...publish(`5${at}`), allow });
  expect(accessAt(peer, peer)).toEqual([null, null, { allow: [['10.8.0.0/24']], deny: [] }]);
  setRules(peer, { allow: 'home', deny: '10.8.0.9' });
  expect(accessAt(peer, peer)).toEqual(
    [[['home']], [], [['10.8.0.0/24']]].map((allow) => ({ allow, deny: ['10.8.0.9'] })),
  );
});

test('a rented server that joins opens no existing port until it is published for all hosts', () => {
  const [peer] = twoPeers();
  peer.run({ ...publish('53'), allow: 'everyone' });
  const guest = join(peer);
  expect([accessAt(peer, guest), accessAt(peer, peer, true)]).toEqual([[null], [null]]);
  peer.run({ ...publish('53:54'), allow: 'app' });
  expect(accessAt(peer, guest, true)).toMatchObject([{ isHomeOnly: true }]);
  peer.run({ ...publish('53:54'), allow: 'app', isForAllHosts: true });
  expect(accessAt(peer, guest, true)).toEqual([null]);
});

test('a restore names the ports that its rented server keeps closed', () => {
  const [peer] = twoPeers();
  peer.run({ ...publish('53/udp'), allow: 'everyone' });
  const { id } = join(peer);
  const notes = (facts: object) =>
    closedPortNotes(peer.view, [
      { peer: id, verdict: 'alive', facts: { peer: id, name: 'cloud', dynos: [], ...facts } } as never,
    ]);
  expect(notes({})).toEqual([]);
  expect(notes({ hasStrangers: true })).toEqual([
    expect.stringMatching(/53\/udp of blog is closed.*kith ports:publish dns 53.*\/udp -a blog/),
  ]);
});

test('an earlier port stays open on its present hosts until the step close-ports', () => {
  const [peer, other] = twoPeers();
  setRules(peer, { allow: 'home' });
  publishEarlier(peer, '53/udp');
  const guest = join(peer);
  const atHome = { allow: [['home']], deny: [] };
  expect([accessAt(peer, other, true), accessAt(peer, guest)]).toEqual([[null], [atHome]]);
  const { find, write } = PORT_STEPS['close-ports'];
  const steps = () => find({ view: peer.view, peers: [], servers: [], now: 0 });
  expect(steps()).toEqual([{ state: 'pending', note: 'Closes to others: 53/udp of blog' }]);
  peer.run(write());
  expect([steps(), accessAt(peer, other, true)]).toEqual([[], [atHome]]);
  expect(accessAt(peer, guest, true)).toEqual([{ ...atHome, isHomeOnly: true }]);
});

test("an earlier port closes at once if its URL's rule shows the binding", () => {
  const [peer] = twoPeers();
  setRules(peer, { 'port:9000': 'auto', 'allow:9000': '192.168.1.0/24,127.0.0.0/8,::1' });
  publishEarlier(peer, '9001:9000', 'web' as ProcessType);
  expect(accessAt(peer, peer)).toEqual([
    { allow: [['192.168.1.0/24', '127.0.0.0/8', '::1', 'dynos']], deny: [] },
  ]);
});
