import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ClusterResource } from '../../src/api/hosts/cluster.ts';
import { siteInvite, siteWhen } from '../helpers/sites.ts';
import { inviteOf, SOON, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';

const cluster = useCluster(1);
const office = cluster.peer('ash');
const card = cluster.stranger('card');
const [leeds, york, hull, bath, twin, attic, shed, loft] = [
  'leeds',
  'york',
  'hull',
  'bath',
  'twin',
  'attic',
  'shed',
  'loft',
].map((name) => cluster.stranger(name)) as [Peer, Peer, Peer, Peer, Peer, Peer, Peer, Peer];
let original: ClusterResource;
let cardSecrets: string[] = [];

const copy = (from: Peer, to: Peer) => execFileSync('cp', ['--archive', from.dir, to.dir]);
const post = (peer: Peer, path: string, body: object) =>
  peer.call(path, { method: 'POST', body: JSON.stringify(body) });
const clusterOf = (peer: Peer) => peer.call<ClusterResource>('/kith/cluster');
const secretsOf = ({ dir }: Peer) =>
  ['key', 'token', 'keys.json', 'spare/key', 'spare/keys.json'].flatMap(
    (name) => readFileSync(join(dir, name), 'utf8').match(/[\w+/-]{40,}/g) ?? [],
  );
const copiedAtOffice = async () =>
  (await office.call<{ problems: { id: string; message: string }[] }>('/kith/doctor')).problems
    .flatMap(({ id, message }) => (id === 'site_copied' ? message : []))
    .join();

async function expectFresh(box: Peer) {
  const { id, ca_cert } = await clusterOf(box);
  expect(id).not.toBe(original.id);
  expect(ca_cert).not.toBe(original.ca_cert);
  expect(secretsOf(box).filter((secret) => cardSecrets.includes(secret))).toEqual([]);
}

test('a copied card takes fresh keys with the invite in its settings, and keeps the settings', async () => {
  await card.start();
  await card.kith(['dashboard']);
  await card.call('/kith/cluster', { method: 'PATCH', body: '{"settings":{"check-releases":false}}' });
  original = await clusterOf(card);
  cardSecrets = secretsOf(card);
  await card.stop();
  for (const box of [leeds, york, hull, attic, shed, loft]) copy(card, box);

  await leeds.start({ args: ['--join', await siteInvite(office, 'leeds')] });
  await siteWhen(office, 'leeds');
  await expectFresh(leeds);
  expect((await clusterOf(leeds)).settings).toEqual(original.settings);
});

test('the original takes fresh keys with `kith join`, and keeps its ports', async () => {
  await card.start();
  await card.kith(['join', await siteInvite(office, 'ely')]);
  await expectFresh(card);
  card.kill();
});

test('a power cut after the answer loses neither the invite nor the fresh keys', async () => {
  await york.start();
  expect(await post(york, '/kith/join', { token: await siteInvite(office, 'york') })).toMatchObject({
    fresh_keys: true,
  });
  york.kill();
  await york.start();
  await siteWhen(office, 'york');
  await expectFresh(york);
  expect(await copiedAtOffice()).toBe('');
  york.kill();
});

test('a copy that has an app keeps everything, and the office names the copies', async () => {
  await hull.start();
  await post(hull, '/apps', { name: 'notes' });
  await hull.stop();
  copy(hull, bath);
  for (const box of [hull, bath]) {
    await box.start({ args: ['--join', await siteInvite(office, box.name)] });
    expect(await box.call('/apps')).toMatchObject([{ name: 'notes' }]);
  }
  await expect.poll(copiedAtOffice, SOON).toContain('"bath", "hull" have the same identity');
  for (const box of [hull, bath]) box.kill();
});

test('a connected site learns a new address, and the office notices a copy of its box', async () => {
  await leeds.stop();
  copy(leeds, twin);
  for (const box of [leeds, twin]) {
    await box.start();
    await siteWhen(box, 'leeds', ({ state }) => state === 'connected');
  }
  await expect.poll(copiedAtOffice, SOON).toContain('Two boxes of the site "leeds"');
  const address = `localhost:${new URL(office.api).port}`;
  await siteInvite(office, 'leeds', { office_address: address });
  await siteWhen(leeds, 'leeds', ({ office_addresses }) => office_addresses[0] === address);
  expect(await office.kith(['sites'])).toMatch(/same identity.*sites:add/);
  expect((await office.tryKith(['peers', '--site', 'leeds'])).stderr).toContain('same identity');
  twin.kill();
  await expect.poll(copiedAtOffice, SOON).not.toContain('Two boxes');
  await office.kith(['peers', '--site', 'leeds']);
});

test('copies of one card join each other as separate hosts', async () => {
  await attic.start();
  await shed.start();
  await shed.kith(['join', await inviteOf(attic)]);
  await loft.start({ args: ['--join', await inviteOf(attic)] });
  expect((await clusterOf(attic)).members).toHaveLength(3);
  expect(new Set([attic.token, shed.token, loft.token]).size).toBe(3);
});

test("a new office's invite replaces the link only once the old office is gone", async () => {
  const [invite, mixedUp] = [await siteInvite(attic, 'leeds'), await siteInvite(office, 'ripon')];
  const { id } = await clusterOf(leeds);
  await expect(post(leeds, '/kith/join', { token: invite })).rejects.toThrow('already gets apps');
  office.kill();
  await siteWhen(leeds, 'leeds', ({ state }) => state === 'away');
  await expect(post(leeds, '/kith/join', { token: mixedUp })).rejects.toThrow('already gets apps');
  await leeds.kith(['join', invite]);
  await siteWhen(attic, 'leeds');
  expect(await clusterOf(leeds)).toMatchObject({ id });
});
