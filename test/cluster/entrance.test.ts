// @module-tag pebble
// @module-tag nodejs
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { expect, test } from 'vitest';
import { formatSiteInvite, parseSiteInvite } from '../../src/sites/link/invite-token.ts';
import { Pebble } from '../network/certificates/pebble.ts';
import { linkSite, siteInvite, siteWhen } from '../helpers/sites.ts';
import { send } from '../network/router/helpers/client.ts';
import { SOON, useCluster } from './cluster.ts';
import { pushEcho } from './echo-app.ts';

const WWW = 'www.example.com';
const cluster = useCluster(2);
const ash = cluster.peer('ash');
const vps = cluster.stranger('vps');
const box = cluster.stranger('box');

const port = (): number => Number(new URL(vps.agent.ready.http).port);
const statusOf = async (host: string): Promise<number> => (await send(port(), { headers: { host } })).status;

async function overTls(): Promise<string> {
  const options = {
    host: '127.0.0.1',
    port: port(),
    headers: { host: WWW },
    agent: false,
    rejectUnauthorized: false,
  };
  const [response] = (await once(get(options), 'response')) as [IncomingMessage];
  const issuer = (response.socket as TLSSocket).getPeerX509Certificate()?.issuer;
  return `${response.resume().statusCode} ${issuer}`;
}

test("an entrance forwards the home's public names and no others", async () => {
  await Promise.all([vps.start(), pushEcho(ash, 'blog', join(cluster.dir, 'source'))]);
  await linkSite(ash, vps, 'vps', { purpose: 'entrance', address: new URL(vps.api).host });
  await ash.call('/apps/blog/domains', { method: 'POST', body: JSON.stringify({ hostname: 'nas.lan' }) });
  expect(await ash.kith(['domains:add', WWW, '-a', 'blog'])).toContain('to the entrance "vps"');
  await expect.poll(() => statusOf(WWW), SOON).toBe(200);
  for (const host of ['blog.localhost', 'nas.lan']) expect(await statusOf(host)).toBe(404);
});

test('the home gets a certificate through the entrance, and prints a CAA record', async () => {
  await using pebble = new Pebble();
  await pebble.start();
  pebble.router = port();
  await ash.kith(['certs:issuer:set', '--agree', '--directory', pebble.directory, '--ca', pebble.caFile]);
  await ash.call('/apps/blog/acm', { method: 'POST', body: '{}' });
  await expect.poll(overTls, SOON).toMatch(/^200 CN=Pebble/);
  expect(await ash.kith(['certs:issuer', '--caa'])).toMatch(/^CAA 0 issue "\S+; accounturi=https:\S+"$/m);
});

test('a site that can reach only the entrance links to the home', async () => {
  const invite = parseSiteInvite(await siteInvite(ash, 'shop'));
  expect(invite.addresses).toContain(`${new URL(vps.api).hostname}:443`);
  await box.start({ args: ['--join', formatSiteInvite({ ...invite, addresses: [`127.0.0.1:${port()}`] })] });
  expect((await siteWhen(ash, 'shop')).hosts).toMatchObject([{ name: 'box' }]);
});

test("an entrance refuses a second home, which could take the first one's names", async () => {
  const invite = await siteInvite(box, 'door', { purpose: 'entrance', address: new URL(vps.api).host });
  box.kill();
  expect((await vps.tryKith(['join', invite])).stderr).toContain('already forwards visitors');
});

test('visitors are served while either agent of the home is frozen', async () => {
  for (const { agent } of cluster.peers) {
    agent.signalAgent('SIGSTOP');
    try {
      await expect.poll(overTls, SOON).toMatch(/^200/);
    } finally {
      agent.signalAgent('SIGCONT');
    }
  }
});

test('a removed entrance forwards nothing', async () => {
  await siteWhen(ash, 'vps');
  await ash.call('/kith/sites/vps', { method: 'DELETE', body: '{}' });
  await expect.poll(() => statusOf(WWW).catch(() => null), SOON).toBeOneOf([404, 503]);
});
