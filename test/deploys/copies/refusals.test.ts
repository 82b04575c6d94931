import { expect, test } from 'vitest';
import type { VolumeId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Command } from '../../../src/ledger/command.ts';
import type { Privilege } from '../../../src/ledger/containers/privileges.ts';
import { neighboursOf } from '../../../src/ledger/groups/networks-of.ts';
import { greetingWithoutTls, judgeLogin } from '../../../src/network/routing/ports/fences.ts';
import { appId, clusterWithApp, deploy, WEB, type TestPeer } from '../../ledger/builders.ts';

const [ORIGINAL, COPY] = [appId(1), appId(2)];
const OPEN: Command = { type: 'app.update', app: COPY, features: { 'open-copy': true } };

function withCopy(): TestPeer {
  const [peer] = clusterWithApp(1) as [TestPeer];
  peer.run({ type: 'app.create', app: COPY, name: 'staging', fallbackName: 'staging', copyOf: ORIGINAL });
  return peer;
}

function join(app: App['id'], id: string): Command {
  const networks = [{ name: 'proxy', user: null }];
  return { type: 'group.set', app, group: { id, name: id, services: [], networks } };
}

test.for<Privilege>([
  { kind: 'folder', name: 'photos', path: '/photos', readonly: true },
  { kind: 'host_network' },
  { kind: 'host_ports' },
  { kind: 'privileged' },
  { kind: 'network_of', app: ORIGINAL, type: 'web' },
])('a copy gets $kind only once it is opened', (privilege) => {
  const peer = withCopy();
  const privileges = [privilege];
  const grant: Command = {
    type: 'container.update',
    app: COPY,
    process: WEB,
    settings: {},
    files: {},
    privileges,
  };
  expect(() => peer.run(grant)).toThrow('is an isolated copy');
  peer.run(OPEN);
  peer.run(grant);
});

test("a copy cannot mount its original's volume", () => {
  const peer = withCopy();
  const volume = appId(9) as string as VolumeId;
  peer.run({
    type: 'volume.create',
    app: ORIGINAL,
    volume,
    name: 'data',
    place: { peer: peer.id, copy: '0'.repeat(16) },
  });
  const from = { owner: ORIGINAL, volume, isReadOnly: true };
  expect(() => peer.run({ type: 'volume.share', app: COPY, process: 'web', path: '/data', from })).toThrow(
    'cannot use a volume of "blog"',
  );
});

test("a copy joins neither its original's group nor a shared network", () => {
  const peer = withCopy();
  peer.run(join(ORIGINAL, 'blog'));
  expect(() => peer.run(join(COPY, 'blog'))).toThrow('cannot join the group');
  peer.run(join(COPY, 'staging'));
  const neighbours = () =>
    [ORIGINAL, COPY].flatMap((id) => neighboursOf(peer.view, peer.view.apps.get(id) as App));
  expect(neighbours()).toEqual([]);
  peer.run(OPEN);
  expect(neighbours()).toHaveLength(2);
});

test('the first release of an unfinished copy starts no dyno', () => {
  const peer = withCopy();
  peer.run(deploy('one', 2));
  expect(peer.view.apps.get(COPY)?.formation.size).toBe(0);
  peer.run({ type: 'app.copied', app: COPY });
  expect(peer.view.apps.get(COPY)?.copy).toEqual({ of: ORIGINAL, isFinished: true });
});

const [OWN, OTHER] = [`kith_${'1'.repeat(32)}`, `kith_${'2'.repeat(32)}`];
const startup = (body: string): string => `\0\0\0${String.fromCharCode(body.length + 8)}\0\x03\0\0${body}`;
const packet = (body: string): string =>
  `${String.fromCharCode(body.length + 32)}\0\0\x01${'\0'.repeat(32)}${body}`;

test.for([
  ['postgresql', (user: string) => startup(`database\0${OWN}\0user\0${user}_a\0\0`)],
  ['mysql', (user: string) => packet(`${user}_b\0\0${OWN}\0`)],
  ['redis', (user: string) => `PING\r\nAUTH ${user}`],
] as const)('a login to %s is judged by its user, and not before it is complete', ([engine, login]) => {
  const judge = (text: string): string => judgeLogin({ engine, users: [OWN] }, text);
  expect([judge(login(OWN)), judge(login(OTHER))]).toEqual(['own', 'other']);
  for (let end = 0; end < login(OTHER).length; end += 1)
    expect(judge(login(OTHER).slice(0, end))).toBe('partial');
  expect(judge('\xff'.repeat(20_000))).toBe('other');
});

test("a MySQL server offers a copy no TLS, and a client's request for it is refused", () => {
  const greeting = (flags: string): Buffer =>
    Buffer.from(`J\0\0\0\n11.8-MariaDB\0abcd12345678\0${flags}rest`, 'latin1');
  expect(greetingWithoutTls(greeting('\xfe\xff'))).toEqual(greeting('\xfe\xf7'));
  expect(judgeLogin({ engine: 'mysql', users: [OWN] }, packet(''))).toBe('other');
});
