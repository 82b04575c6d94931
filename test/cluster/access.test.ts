import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { AppResource } from '../../src/api/app.ts';
import type { AuthorizationResource } from '../../src/api/people/authorization.ts';
import type { TokenResource } from '../../src/api/people/token.ts';
import { eventually } from '../helpers/eventually.ts';
import { SOON, WAIT_MS, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';
import { Repo } from './repo.ts';

const cluster = useCluster(3);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const cedar = cluster.peer('cedar');

type Said = { readonly status: number; readonly body: { readonly id?: string; readonly message?: string } };

/** Calls a peer's API with the given token. */
async function ask(peer: Peer, token: string, method: string, path: string, body?: unknown): Promise<Said> {
  const response = await fetch(`${peer.api}${path}`, {
    method,
    headers: {
      authorization: `Bearer ${token}`,
      'content-type': 'application/json',
      connection: 'close',
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    signal: AbortSignal.timeout(60_000),
  });
  return { status: response.status, body: JSON.parse(await response.text()) };
}

/** Checks that every peer returns `status`. */
async function everywhere(status: number, token: string, method: string, path: string, body?: unknown) {
  for (const peer of cluster.peers) {
    const said = await ask(peer, token, method, path, body);
    expect(said.status, `${peer.name}: ${said.body.message ?? ''}`).toBe(status);
  }
}

async function tokenFor(user: string, role: string): Promise<string> {
  const made = await ash.json<TokenResource>(['tokens:create', user, '--role', role]);
  return made.token ?? '';
}

test('access granted or revoked on one peer applies on all peers', async () => {
  const eve = await tokenFor('eve@example.com', 'collaborator');
  const app = await ash.json<AppResource>(['apps:create', 'engine', '--no-remote']);
  await everywhere(403, eve, 'GET', '/apps/engine');
  const refused = await ask(birch, eve, 'GET', `/apps/${app.id}`);
  expect(refused.body).toMatchObject({
    id: 'forbidden',
    message: 'You do not have access to the app engine.',
  });

  await birch.kith(['access:add', 'eve@example.com', '-p', 'view', '-a', 'engine']);
  await everywhere(200, eve, 'GET', '/apps/engine');
  await everywhere(403, eve, 'PATCH', '/apps/engine/config-vars', { A: '1' });
  await cedar.kith(['access:update', 'eve@example.com', '-p', 'deploy', '-a', 'engine']);
  await everywhere(200, eve, 'PATCH', '/apps/engine/config-vars', { A: '1' });
  expect(await ash.kith(['access', '-a', 'engine'])).toMatch(/eve@example\.com +collaborator +view, deploy/);
  await ash.kith(['access:remove', 'eve@example.com', '-a', 'engine']);
  await everywhere(403, eve, 'GET', '/apps/engine');
});

test('roles can be assigned and changed on any peer', async () => {
  const bob = await tokenFor('bob@example.com', 'viewer');
  await everywhere(200, bob, 'GET', '/apps');
  await everywhere(403, bob, 'POST', '/apps', { name: 'bobs' });
  await birch.kith(['members:set', 'bob@example.com', '-r', 'member']);
  expect(await cedar.kith(['members'])).toMatch(/bob@example\.com +member/);
  expect((await ask(cedar, bob, 'POST', '/apps', { name: 'bobs' })).status).toBe(201);
  expect((await ask(ash, bob, 'DELETE', '/apps/engine')).status).toBe(403);
  await cedar.kith(['apps:transfer', 'bob@example.com', '-a', 'engine']);
  await everywhere(200, bob, 'GET', '/apps/engine/config-vars');
  await ash.kith(['members:remove', 'bob@example.com']);
  await everywhere(401, bob, 'GET', '/apps');
});

test('creating, rotating and revoking an authorization takes effect on all peers', async () => {
  const made = await ask(ash, birch.token, 'POST', '/oauth/authorizations', {
    description: 'CI',
    scope: ['read'],
  });
  const { id, access_token } = made.body as AuthorizationResource;
  const first = access_token?.token ?? '';
  await everywhere(200, first, 'GET', '/apps');
  await everywhere(403, first, 'POST', '/apps', {});
  const path = `/oauth/authorizations/${id}`;
  const rotated = await ask(cedar, birch.token, 'POST', `${path}/actions/regenerate-tokens`);
  const second = (rotated.body as AuthorizationResource).access_token?.token ?? '';
  await everywhere(401, first, 'GET', '/apps');
  await everywhere(200, second, 'GET', '/apps');
  await ask(birch, birch.token, 'DELETE', path);
  await everywhere(401, second, 'GET', '/apps');
});

test('a log tail closes when its token is revoked on another peer', async () => {
  const zoe = await tokenFor('zoe@example.com', 'viewer');
  await ash.kith(['apps:create', 'tailed', '--no-remote']);
  await everywhere(200, zoe, 'GET', '/apps/tailed');
  const session = await ask(birch, zoe, 'POST', '/apps/tailed/log-sessions', { tail: true });
  const { logplex_url: url = '' } = session.body as { logplex_url?: string };
  const tail = await fetch(url, { signal: AbortSignal.timeout(2 * WAIT_MS) });
  expect(tail.status).toBe(200);
  await cedar.kith(['members:remove', 'zoe@example.com']);
  expect(await tail.text()).toContain('the token was revoked');
  expect((await fetch(url)).status).toBe(403);
});

test('a push is disconnected when its token is revoked on another peer, but its build continues', async () => {
  const { promise: open, resolve } = Promise.withResolvers<void>();
  const gate = createServer((_, response) => void open.then(() => response.end()));
  gate.listen(0, '127.0.0.1');
  await once(gate, 'listening');
  try {
    const { port } = gate.address() as AddressInfo;
    const yan = await tokenFor('yan@example.com', 'member');
    await everywhere(200, yan, 'GET', '/apps');
    await ask(birch, yan, 'POST', '/apps', { name: 'pushed' });
    const build = `echo early; node -e "fetch('http://127.0.0.1:${port}')"`;
    const repo = await Repo.create(join(cluster.dir, 'pushed'), {
      Procfile: 'worker: sleep 1000',
      'package.json': JSON.stringify({ engines: { node: '24.x' }, scripts: { build } }),
    });
    const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
    const seen = (line: string): void => void (/remote: +early/.test(line) && begin());
    const push = repo.startPush(birch, 'pushed', seen, { token: yan });
    await begun;
    await cedar.kith(['members:remove', 'yan@example.com']);
    expect(await push).toMatch(
      /remote: .*the token was revoked. The deploy has already started and will continue/,
    );
    resolve();
    await eventually(
      async () => (await ash.json<readonly unknown[]>(['releases', '-a', 'pushed'])).length === 3,
      { withinMs: WAIT_MS },
    );
  } finally {
    gate.close();
    gate.closeAllConnections();
  }
});

const as = (peer: Peer, token: string, args: string[]) =>
  peer.tryKith([...args, '--host', peer.api], { env: { KITH_TOKEN: token } });
const statusOf = async (token: string): Promise<number> => (await ask(ash, token, 'GET', '/account')).status;

test('removing a user ends their invites, and names their tokens for others', async () => {
  const max = await tokenFor('max@example.com', 'admin');
  const token = (await as(ash, max, ['tokens:create', 'pal@example.com'])).stdout.trim();
  await as(ash, max, ['invite']);
  expect(await ash.kith(['tokens', '--all'])).toMatch(/invite .* max@example.com on ash, with token \w{8}/);
  const { stderr } = await ash.tryKith(['members:remove', 'max@example.com']);
  expect(stderr).toContain('Revoked 1 token of max@example.com, 1 invite');
  expect(stderr).toContain('still works: 1 token of pal@example.com');
  expect(await statusOf(token)).toBe(200);
  await ash.kith(['tokens:revoke', '--issued-by', 'max@example.com', '--confirm', 'max@example.com']);
  expect(await statusOf(token)).toBe(401);
});

test("a host's token survives a removal that uses it, and doctor says so until it is revoked", async () => {
  const own = cedar.token;
  const { token = '' } = await cedar.json<TokenResource>(['tokens:create', 'fitter@example.com']);
  await everywhere(200, token, 'GET', '/account');
  const { stderr } = await as(ash, own, ['peers:remove', 'cedar', '--confirm', 'cedar']);
  cedar.kill();
  expect(stderr).toContain('still works, because you are using it');
  const doctor = async (): Promise<string> => JSON.stringify(await ash.call('/kith/doctor'));
  expect(await doctor()).toMatch(/removed_host_token.*issuer_removed.*fitter/);
  await ash.kith(['tokens:revoke', '--peer', 'cedar', '--confirm', 'cedar']);
  expect([await statusOf(own), await statusOf(token)]).toEqual([401, 401]);
  expect(await doctor()).not.toMatch(/removed_host_token|issuer_removed/);
});

test('a token that a revoked one created at a peer that did not know ends when the peers meet', async () => {
  const { id, token = '' } = await ash.json<TokenResource>(['tokens:create', 'leak@example.com']);
  expect(await birch.kith(['tokens'])).toContain(id);
  await birch.stop();
  await ash.kith(['tokens:revoke', id]);
  await ash.stop();
  await birch.start();
  const spare = (await as(birch, token, ['tokens:create', '--mine', '--short'])).stdout.trim();
  const status = async (): Promise<number> => (await ask(birch, spare, 'GET', '/account')).status;
  expect(await status()).toBe(200);
  await ash.start();
  await expect.poll(status, SOON).toBe(401);
});

test('removing a host ends the token on its disk', async () => {
  expect(await statusOf(birch.token)).toBe(200);
  await ash.kith(['peers:remove', 'birch', '--confirm', 'birch']);
  expect(await statusOf(birch.token)).toBe(401);
});
