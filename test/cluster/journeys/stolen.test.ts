// @module-tag python
// `../stolen-databases.test.ts` tries the disk's database passwords.
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { askOffer, fingerprintOf } from '../../../cli/lib/api/cluster-tls.ts';
import { must, run } from '../../../scripts/lib/kith.ts';
import type { TheftsResource } from '../../../src/api/hosts/thefts.ts';
import { formatInvite, parseInvite } from '../../../src/peer/invite-token.ts';
import { answers, deploy, keepAsking, writeApp } from '../apps.ts';
import { inviteOf, SOON } from '../cluster.ts';
import type { Peer } from '../peer.ts';
import { USERS_HOST, useJourney } from './journey.ts';

vi.setConfig({ testTimeout: 360_000 });

const cluster = useJourney(3);
/** The founder is stolen, while cedar is off. */
const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.peer('cedar')];
const thief = cluster.stranger('thief');
const nas = join(cluster.dir, 'nas');
const stolen = { tokens: [] as string[], invite: '', ca: '' };
let schedule = '';

const send = <T>(peer: Peer, method: string, path: string, body: object = {}) =>
  peer.call<T>(path, { method, body: JSON.stringify(body) });
const tokenFor = async (peer: Peer, user: string) =>
  (await peer.kith(['tokens:create', user, '--role', 'admin', '--short'])).trim();
const caOf = async (peer: Peer) => (await peer.call<{ ca_cert: string }>('/kith/cluster')).ca_cert;
const exposed = async () => (await birch.call<TheftsResource>('/kith/thefts')).secrets;
const keysOf = ({ dir }: Peer) =>
  Object.keys(JSON.parse(readFileSync(join(dir, 'keys.json'), 'utf8')) as object);

/** The CLI on another computer. */
function laptop(owner: string, args: readonly string[], input = '') {
  const home = join(cluster.dir, owner);
  return run(USERS_HOST.program, args, {
    cwd: '/',
    input,
    withinMs: 240_000,
    env: { HOME: home, XDG_CONFIG_HOME: home, KITH_DATA: '', KITH_HOST: '' },
  });
}

/** The answers of the API, the registry and git to each stolen token. */
async function doors({ api }: Peer): Promise<readonly number[]> {
  const paths = ['/apps/shop/config-vars', '/v2/', '/shop.git/info/refs?service=git-receive-pack'];
  const tries = stolen.tokens.flatMap((token) =>
    paths.map((path) =>
      fetch(`${api}${path}`, {
        headers: { authorization: `Basic ${btoa(`_:${token}`)}`, connection: 'close' },
      }),
    ),
  );
  return [...new Set((await Promise.all(tries)).map(({ status }) => status))];
}

async function scheduleBackups(passphrase: string): Promise<void> {
  const target = { type: 'directory', peer: 'birch', path: nas };
  const body = { subject: { type: 'cluster' }, target, passphrase, engine: 'archive' };
  ({ id: schedule } = await send<{ id: string }>(birch, 'POST', '/kith/backup-schedules', body));
}

async function callWebhook(): Promise<number> {
  const { webhook } = await birch.call<{ webhook: { url: string; secret: string } }>(
    '/kith/apps/docs/repository',
  );
  const headers = {
    'x-hub-signature-256': `sha256=${createHmac('sha256', webhook.secret).update('{}').digest('hex')}`,
  };
  return (
    await fetch(`${birch.api}${new URL(webhook.url).pathname}`, { method: 'POST', body: '{}', headers })
  ).status;
}

const connectRepository = () =>
  send(birch, 'PUT', '/kith/apps/docs/repository', { url: `${birch.api}/none.git` });

test("the tokens on a host's disk open the API, the registry and git", async () => {
  stolen.tokens = [
    ash.token,
    await tokenFor(ash, 'fitter@example.com'),
    await tokenFor(birch, 'robot@example.com'),
  ];
  stolen.invite = await inviteOf(ash);
  stolen.ca = await caOf(ash);
  for (const name of ['shop', 'docs']) await send(birch, 'POST', '/apps', { name });
  await send(birch, 'PATCH', '/apps/docs/config-vars', { ROBOT: stolen.tokens[2], TZ: 'UTC' });
  await send(birch, 'PATCH', '/apps/docs/config-vars', { ROBOT: 'later' });
  await send(birch, 'PATCH', '/kith/apps/docs/routing', { rules: { 'basic-auth:ada': 'old' } });
  await connectRepository();
  mkdirSync(nas);
  await scheduleBackups('the old passphrase');
  await birch.kith(['buildpacks:set', 'procfile', '-a', 'shop']);
  for (const { id } of [ash, cedar]) await send(birch, 'PATCH', `/kith/peers/${id}`, { draining: true });
  await deploy(birch, 'shop', writeApp(join(cluster.dir, 'shop')));
  await birch.kith(['ps:wait', '-a', 'shop']);
  must(await laptop('owner', ['login', new URL(birch.api).host], ash.token));
  must(await laptop('eve', ['login', new URL(birch.api).host], await tokenFor(birch, 'eve@example.com')));
  for (const peer of [ash, cedar]) peer.kill();
  execFileSync('cp', ['--archive', ash.dir, thief.dir]);
  expect(await doors(birch)).toEqual([200]);
});

test("one command ends them, while the app serves and the owner, who used the founder's token, stays in", async () => {
  const visitors = keepAsking(birch, 'shop');
  const { stdout } = must(await laptop('owner', ['peers:remove', 'ash', '--stolen', '-c', 'ash']));
  expect(await visitors.stop()).toEqual([]);
  expect(stdout).toContain('the config var ROBOT of "docs"');
  expect(stdout).toContain(fingerprintOf(await caOf(birch)));
  expect(await doors(birch)).toEqual([401]);
  expect(await caOf(birch)).not.toBe(stolen.ca);
});

test('a repeat changes neither the CA nor the login', async () => {
  const ca = await caOf(birch);
  const { stdout } = must(await laptop('owner', ['peers:remove', 'ash', '--stolen', '-c', 'ash', '--json']));
  expect(JSON.parse(stdout)).toMatchObject({ ca_cert: ca, token: null, ended: [] });
});

test('another pinned CLI is told the next step, and keeps its token', async () => {
  expect((await laptop('eve', ['apps'])).stderr).toContain('--fingerprint');
  must(
    await laptop('eve', [
      'login',
      new URL(birch.api).host,
      '--fingerprint',
      fingerprintOf(await caOf(birch)),
    ]),
  );
  expect(must(await laptop('eve', ['apps'])).stdout).toContain('shop');
});

test('a host that was off catches up', async () => {
  await cedar.start();
  await expect.poll(() => doors(cedar), SOON).toEqual([401]);
  const offered = async () => {
    const offer = await askOffer({ host: '127.0.0.1', port: Number(new URL(cedar.api).port) });
    return offer.tag === 'cluster' && fingerprintOf(offer.ca);
  };
  await expect.poll(offered, SOON).toBe(fingerprintOf(await caOf(birch)));
  await answers(cedar, 'shop', /^one/);
});

test('the copy of the disk gets neither into the mesh nor to the new keys, and its invite admits nobody', async () => {
  const known = keysOf(thief);
  await thief.start();
  await expect
    .poll(async () => (await thief.tryKith(['doctor', '--json'])).stdout, SOON)
    .toContain('peer_removed');
  const other = cluster.stranger('other');
  const { addrs } = parseInvite(await inviteOf(birch));
  const invite = formatInvite({ ...parseInvite(stolen.invite), addrs });
  await expect(other.start({ args: ['--join', invite] })).rejects.toThrow('exited');
  expect(other.logTail()).toContain('this invite was revoked');
  expect(keysOf(thief)).toEqual(known);
  expect(keysOf(birch)).not.toEqual(known);
  expect((await birch.peers()).map(({ name }) => name).toSorted()).toEqual(['birch', 'cedar']);
  thief.kill();
});

test('webhooks and backups of the cluster wait for new secrets', async () => {
  expect(await callWebhook()).toBe(401);
  await connectRepository();
  expect(await callWebhook()).toBe(202);
  await scheduleBackups('the old passphrase');
  expect((await birch.tryKith(['backups:run', schedule])).stdout).toContain(
    'A stolen host has the passphrase',
  );
  const env = { KITH_BACKUP_PASSPHRASE: 'the old passphrase' };
  expect((await birch.tryKith(['cluster:backup', join(nas, 'file')], { env })).stderr).toContain(
    'A stolen host',
  );
  await scheduleBackups('the new passphrase');
  await birch.kith(['backups:run', schedule]);
});

test('doctor keeps the list until each secret is changed or dismissed', async () => {
  await send(birch, 'PATCH', '/kith/apps/docs/routing', { rules: { 'basic-auth:ada': 'old' } });
  const doctor = async () => JSON.stringify(await cedar.call('/kith/doctor'));
  expect(await doctor()).toMatch(/the config var ROBOT.*the basic-auth password of ada/);
  await send(birch, 'PATCH', '/apps/docs/config-vars', { ROBOT: 'new', TZ: 'UTC' });
  await send(birch, 'PATCH', '/kith/apps/docs/routing', { rules: { 'basic-auth:ada': 'new' } });
  const left = await exposed();
  expect(left.map(({ name }) => name)).toEqual([
    expect.stringContaining('root certificate'),
    'the config var TZ of "docs"',
  ]);
  expect((await birch.tryKith(['exposed:dismiss', 'TZ'])).stderr).toContain("Couldn't find");
  expect(await birch.kith(['exposed:dismiss', ...left.map(({ id }) => id)])).toContain(
    'no secret that is left',
  );
  await expect.poll(doctor, SOON).not.toContain('secrets_');
});

test("the successor that a thief got for a stolen token ends with the owner's report", async () => {
  cedar.kill();
  const report = async (token: string) => {
    const headers = {
      authorization: `Bearer ${token}`,
      'content-type': 'application/json',
      connection: 'close',
    };
    const answer = await fetch(`${birch.api}/kith/thefts`, {
      method: 'POST',
      headers,
      body: '{"peer":"cedar"}',
    });
    expect(answer.status).toBe(201);
    return ((await answer.json()) as { token: string }).token;
  };
  stolen.tokens = [cedar.token, await report(cedar.token)];
  expect(JSON.stringify(await birch.call('/kith/doctor'))).toContain('theft_unfinished');
  await report(await report(cedar.token));
  expect(await doors(birch)).toEqual([401]);
  expect(await birch.peers()).toHaveLength(1);
});
