import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { PASSWORD_VAR, PROVIDER_VAR, SERVER_TYPE } from '../../src/lib/databases/servers.ts';
import type { VolumeId } from '../../src/ids.ts';
import { addonDuties } from '../../src/ledger/addons/addon-work.ts';
import type { Command } from '../../src/ledger/command.ts';
import { exposedDatabases } from '../../src/ledger/thefts/exposed-databases.ts';
import { passwordDuties } from '../../src/ledger/thefts/password-duties.ts';
import { addonId, createAddon, settleAddon } from './addon-builders.ts';
import { appId, clusterWithApp, createApp, deploy, sync, type TestPeer } from './builders.ts';

const [OLD, NEW] = ['0a'.repeat(8), '0b'.repeat(8)];
const SERVER = appId(2);
const VOLUME = { app: SERVER, volume: appId(3) as string as VolumeId };

/** Has the head and the length of a sealed value. */
function seal(key: string, text: string): Uint8Array {
  const mac = createHash('sha224').update(text).digest();
  return new Uint8Array(Buffer.concat([Buffer.from(`01${key}`, 'hex'), mac, Buffer.from(text)]));
}

const setVar = (name: string, value: Uint8Array): Command => ({
  type: 'config.patch',
  app: SERVER,
  config: { [name]: value },
});
const setUrl = (key: string): Command => ({
  type: 'addon.config',
  app: appId(1),
  addon: addonId(1),
  config: { REDIS_URL: seal(key, 'url') },
});
const renew = (text: string): Command => ({ type: 'volume.renewSecret', ...VOLUME, secret: seal(NEW, text) });
const listed = ({ view }: TestPeer) => exposedDatabases(view).map(({ by, name }) => `${by}: ${name}`);

function afterTheft(service = 'kith-redis') {
  const [a, b, stolen] = clusterWithApp(3) as [TestPeer, TestPeer, TestPeer];
  const place = { peer: a.id, copy: '00000000000000a1' };
  const commands: readonly Command[] = [
    createApp(2, 'redis'),
    setVar(PROVIDER_VAR, seal(OLD, 'kith-redis')),
    setVar(PASSWORD_VAR, seal(OLD, 'first')),
    deploy('scripts', 2, { server: './start' }),
    { type: 'port.open', app: SERVER, process: SERVER_TYPE, number: null },
    { type: 'volume.create', ...VOLUME, name: 'data', place },
    {
      type: 'volume.replicate',
      ...VOLUME,
      wish: { engine: 'redis', isOn: true, peer: stolen.id, secret: seal(OLD, 'first') },
    },
    createAddon(1, { service, name: 'cache', options: seal(OLD, '{}') }),
    settleAddon(1, 'provisioned'),
    setUrl(OLD),
    { type: 'member.remove', peer: stolen.id, force: true },
    { type: 'theft.report', peer: stolen.id },
    { type: 'key.rotate', key: NEW },
    { type: 'theft.ready' },
  ];
  for (const command of commands) a.run(command);
  sync(a, b);
  return { a, b, place };
}

function replaceAll(peer: TestPeer): void {
  for (const command of [renew('second'), setVar(PASSWORD_VAR, seal(NEW, 'second')), setUrl(NEW)])
    peer.run(command);
}

function passChecks(peer: TestPeer): void {
  peer.run({
    type: 'theft.dismiss',
    secrets: passwordDuties(peer.view).flatMap(({ key }) => key.split('/').slice(-1)),
  });
}

test('a server and its add-on stay listed until their new passwords are checked', () => {
  const { a } = afterTheft();
  expect(listed(a)).toHaveLength(4);
  replaceAll(a);
  expect(listed(a)).toEqual(['kith: the old logins on "redis"', 'kith: the password of the add-on "cache"']);
  passChecks(a);
  expect([listed(a), passwordDuties(a.view)]).toEqual([[], []]);
});

test('a host with a full disk leaves the rotation of a stolen password to another', () => {
  const { a } = afterTheft();
  a.run({ type: 'addon.rotate', app: appId(1), addon: addonId(1) });
  expect(addonDuties(a.view)).toEqual([{ kind: 'addon', key: addonId(1), needsDisk: true }]);
});

test('a recovered server is checked again', () => {
  const { a, b, place } = afterTheft();
  replaceAll(a);
  passChecks(a);
  a.run({ type: 'volume.recover', ...VOLUME, from: place, to: { peer: b.id, copy: '00000000000000b2' } });
  expect(listed(a)).toEqual(['kith: the old logins on "redis"']);
});

test("the owner gets an outside server, another provider's add-on, and a server's further config vars", () => {
  const { a } = afterTheft('acme-redis');
  for (const provider of ['kith-postgresql', 'kith-redis'])
    a.run({ type: 'provider.set', provider, manifest: null, settings: { server: seal(OLD, provider) } });
  a.run(setVar('LICENCE', seal(OLD, 'mine')));
  expect(listed(a).filter((line) => line.startsWith('owner'))).toEqual([
    'owner: the setting "server" of the provider kith-postgresql',
    'owner: the config var REDIS_URL of the add-on "cache"',
    'owner: the config var LICENCE of "redis"',
  ]);
});

test('a rollback of a server keeps its new password', () => {
  const { a } = afterTheft();
  const { heads } = a.app(2);
  replaceAll(a);
  expect(heads.flatMap((to) => a.run({ type: 'release.rollback', app: SERVER, to }))).not.toEqual([]);
  expect(a.app(2).config.get(PASSWORD_VAR)?.value).toEqual(seal(NEW, 'second'));
});

test("a rollback keeps the copy of a login that an add-on has updated, and undoes a user's change", () => {
  const { a } = afterTheft();
  for (const name of ['COPY', 'MODE']) a.run(setVar(name, seal(OLD, 'first')));
  const { heads } = a.app(2);
  a.run(setVar('COPY', seal(NEW, 'second')), { user: 'kith-redis@addons.heroku.com' });
  a.run(setVar('MODE', seal(NEW, 'second')));
  for (const to of heads) a.run({ type: 'release.rollback', app: SERVER, to });
  expect(['COPY', 'MODE'].map((name) => a.app(2).config.get(name)?.value)).toEqual([
    seal(NEW, 'second'),
    seal(OLD, 'first'),
  ]);
});

test("peers that both renew the follower's secret agree on it, and remember the others", () => {
  const { a, b } = afterTheft();
  a.run(renew('by a'));
  b.run(renew('by b'));
  sync(a, b);
  expect(a.app(2).volumes).toEqual(b.app(2).volumes);
  expect(a.app(2).volumes.get(VOLUME.volume)?.replication?.formerSecrets).toHaveLength(2);
  expect(a.run(renew('again'))).toEqual([]);
});
