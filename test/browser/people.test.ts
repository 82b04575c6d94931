// @module-tag chromium
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Response } from 'playwright-core';
import { expect, test } from 'vitest';
import { SOON, useCluster } from '../cluster/cluster.ts';
import { eventually } from '../helpers/eventually.ts';
import { useDashboard } from './dashboard.ts';

const ui = useDashboard(useCluster(2));
const ADA = 'ada+kith@example.com';
const PASSWORD = 'four quiet hosts';

const other = (): string => ui.cluster.peers[1]?.api ?? '';
const named = (api: string): string => api.replace('127.0.0.1', 'localhost');
const tabToken = (): Promise<string> => ui.page.evaluate("sessionStorage.getItem('kith-token')");

async function statusOf(api: string, token: string): Promise<number> {
  return (await fetch(`${api}/account`, { headers: { authorization: `Bearer ${token}` } })).status;
}

async function signIn(password: string): Promise<void> {
  await ui.fillIn({ User: ADA, Password: password });
  await ui.button('Sign in').click();
}

/** Ops of one peer arrive in order, so `to` then knows all that happened before. */
async function signOut(to: string): Promise<void> {
  const token = await tabToken();
  await eventually(async () => (await statusOf(to, token)) === 200);
  await ui.button('Sign out').click();
  await eventually(async () => (await statusOf(to, token)) === 401);
}

async function shown(label: string): Promise<string> {
  const value = await ui.page.getByLabel(label, { exact: true }).inputValue();
  await ui.button('Close').click();
  return value;
}

test('a new user chooses a password with a link, and signs in at another peer', async () => {
  await ui.go('people');
  await ui.sees('the command line on', 'table');
  await ui.act('Add a user', { User: ADA, Role: 'viewer' }, 'Add');
  const link = await ui.page.getByLabel('Link', { exact: true }).inputValue();
  await ui.page.getByRole('link', { name: 'choose your password now' }).click();
  await ui.page.waitForURL(link);
  await ui.fillIn({ 'New password': PASSWORD, 'Repeat the password': PASSWORD });
  await ui.audit('welcome');
  await ui.button('Save and sign in').click();
  await ui.sees(ADA, 'header');
  await ui.go('people');
  await ui.sees('viewer', 'table');
  expect(await ui.page.locator('section[aria-label=Users] button').allTextContents()).toEqual([
    "Show the hosts' own users",
  ]);
  await signOut(other());
  await ui.sees('Browsers allow passkeys only over HTTPS');
  await ui.page.goto(`${named(other())}/#/account`);
  await signIn('not the password');
  await ui.sees('Wrong user or password');
  await ui.audit('password');
  await signIn(PASSWORD);
  await ui.sees(`Signed in as ${ADA} (viewer)`);
});

test('a passkey from one peer signs in at another, until it is removed', async () => {
  const devtools = await ui.page.context().newCDPSession(ui.page);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  });
  await ui.act('Add a passkey', { Name: 'Phone' }, 'Add');
  await ui.sees('Phone', 'table');
  await ui.audit('account');
  await signOut(ui.ash.api);
  await ui.page.goto(`${named(ui.ash.api)}/#/account`);
  const sent = ui.page.waitForRequest('**/kith/sessions/passkey');
  await ui.button('Use a passkey').click();
  await ui.sees(`Signed in as ${ADA}`);
  const repeated = await fetch(`${ui.ash.api}/kith/sessions/passkey`, {
    method: 'POST',
    body: (await sent).postData(),
  });
  expect(repeated.status).toBe(403);
  await ui.act('Remove Phone', {}, 'Remove');
  await signOut(ui.ash.api);
  await ui.button('Use a passkey').click();
  await ui.sees('This passkey was not accepted');
});

test('wrong passwords count at all peers, but a known browser still gets in', async () => {
  const body = JSON.stringify({ user: ADA, password: 'wrong' });
  const guess = async (api: string): Promise<number> =>
    (await fetch(`${api}/kith/sessions/password`, { method: 'POST', body })).status;
  await eventually(async () => (await guess(ui.ash.api)) === 429, { withinMs: 60_000 });
  expect(await guess(other())).toBe(429);
  await signIn(PASSWORD);
  await ui.sees('Too many wrong passwords');
  await ui.go('account');
  await signIn(PASSWORD);
  await ui.sees(`Signed in as ${ADA}`);
});

test('`kith dashboard` leads back in, where the owner sets a password', async () => {
  await ui.page.goto((await ui.ash.kith(['dashboard'], { env: { SSH_CONNECTION: '1' } })).trim());
  await ui.sees('hosts alive');
  await ui.go('account');
  await ui.sees('This user belongs to the host');
  await ui.act('Set your password', { 'New password': PASSWORD, 'Repeat the password': PASSWORD }, 'Save');
  await ui.act('Remove your password', {}, 'Remove');
  await signOut(ui.ash.api);
});

test('adds, changes and removes a collaborator', async () => {
  await ui.send('POST', '/apps', { name: 'diary' });
  await ui.button('Use a token').click();
  await ui.fillIn({ Token: ui.ash.token });
  await ui.button('Sign in').click();
  await ui.go('apps/diary/access');
  await ui.act('Share diary', { User: ADA, 'May operate': false }, 'Share');
  await ui.sees('is a viewer, and so can see all apps', 'dialog');
  await ui.button('Close').click();
  await ui.act(`Change the permissions of ${ADA}`, { 'May manage': true }, 'Save');
  await ui.sees('view, deploy, manage');
  await ui.act(`Remove ${ADA}`, {}, 'Remove');
  expect(await ui.send('GET', '/apps/diary/collaborators')).toHaveLength(1);
});

test('sharing an app leads a new user to that app, and to no other', async () => {
  await ui.send('POST', '/apps', { name: 'shop' });
  await ui.go('apps/shop');
  await ui.button('Share shop').waitFor();
  await ui.audit('app');
  await ui.act('Share shop', { User: 'bob' }, 'Share');
  await ui.sees('Send this link in private', 'dialog');
  await ui.audit('share');
  await ui.page.goto(await shown('Link'));
  await ui.fillIn({ 'New password': PASSWORD, 'Repeat the password': PASSWORD });
  await ui.button('Save and sign in').click();
  await ui.sees('shop', 'h1');
  expect(await ui.button('Share shop').count()).toBe(0);

  const refused: string[] = [];
  const note = (response: Response): void => void (response.status() >= 400 && refused.push(response.url()));
  ui.page.on('response', note);
  // Follows every link that the dashboard offers him. The set grows meanwhile.
  const routes = new Set(['apps/shop', '']);
  for (const route of routes) {
    await ui.go(route);
    await ui.page.reload();
    await ui.page.locator('main h1').first().waitFor({ state: 'attached' });
    await expect.poll(() => ui.page.getByText('Loading…').count(), SOON).toBe(0);
    expect(await ui.page.locator('body').innerText(), route).not.toContain('diary');
    for (const link of await ui.page.locator('a[href^="#/"]:not([href^="#/manual"])').all())
      routes.add(((await link.getAttribute('href')) ?? '').slice(2));
  }
  ui.page.off('response', note);
  expect(refused).toEqual([]);
  expect([...routes]).toEqual(expect.arrayContaining(['apps/shop/metrics', 'apps/shop/access', 'account']));

  await ui.go('account');
  await ui.act('Create a token', { Description: 'Laptop' }, 'Create');
  expect(await statusOf(ui.ash.api, await shown('Token'))).toBe(200);
  await ui.signIn(ui.ash.token);
  const [team] = await ui.send<{ id: string }[]>('GET', '/teams');
  await ui.send('DELETE', `/teams/${team?.id}/members/bob`);
});

test('sharing again changes only the permissions that were clicked', async () => {
  await ui.send('POST', '/apps', { name: 'recipes' });
  await ui.go('apps/recipes/access');
  for (const [boxes, rights] of [
    [{ 'May deploy': false, 'May operate': false }, 'view'],
    [{}, 'view'],
    [{ 'May manage': true }, 'view, manage'],
    [{}, 'view, manage'],
  ] as const) {
    await ui.act('Share recipes', { User: 'cy', ...boxes }, 'Share');
    await ui.sees(`with cy: ${rights}.`, 'dialog');
    expect(await shown('Link')).toContain('/welcome/cy/');
  }
  await expect(ui.act('Share recipes', { User: 'kith' }, 'Share')).rejects.toThrow('uses the name');
  await ui.page.keyboard.press('Escape');
  expect(await ui.send('GET', '/apps/recipes/collaborators')).toHaveLength(2);
  await ui.ash.kith(['members:remove', 'cy']);
});

test('allows a private address only together with a channel that works', async () => {
  let messages = 0;
  await using server = createServer((request, response) => {
    if (request.url === '/hook') messages += 1;
    response.writeHead(request.url === '/hook' ? 200 : 404).end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const base = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await ui.send('PUT', '/kith/networks', { network: '127.0.0.1', allowed: false });
  const before = await ui.send('GET', '/kith/networks');
  await ui.go('notifications');
  await ui.button('Add a channel').click();
  await ui.fillIn({ 'Send to': 'url', 'Allow a private address': '127.0.0.1' });
  for (const [URL, says] of [
    [`htp://${base}/hook`, /URL/],
    [`http://${base}/hok`, /404/],
  ] as const) {
    await ui.fillIn({ URL });
    await expect(ui.submit('Add and test')).rejects.toThrow(says);
    expect(await ui.send('GET', '/kith/networks')).toEqual(before);
    expect(await ui.send('GET', '/kith/notifications')).toEqual([]);
  }
  await ui.fillIn({ URL: `http://${base}/hook` });
  await ui.submit('Add and test');
  await ui.sees('Sent a test message');
  await ui.button('Close').click();
  expect(messages).toBe(1);
  expect(await ui.send('GET', '/kith/networks')).toContainEqual({ network: '127.0.0.1' });
  const [channel] = await ui.send<{ id: string }[]>('GET', '/kith/notifications');
  await ui.send('DELETE', `/kith/notifications/${channel?.id}`);
});

test("revokes a host's invite where it is listed", async () => {
  await ui.send('POST', '/kith/invites', {});
  await ui.go('people');
  await ui.page.getByRole('button', { name: 'Revoke the invite' }).click();
  await ui.submit('Revoke');
  expect(await ui.send('GET', '/kith/issued')).not.toContainEqual(
    expect.objectContaining({ type: 'invite' }),
  );
});

test('adds, tests and removes a channel', async () => {
  const bodies: Promise<string>[] = [];
  await using server = createServer((request, response) => {
    bodies.push(text(request).finally(() => response.end()));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await ui.page.getByRole('link', { name: 'Notifications', exact: true }).click();
  await ui.act('Add a channel', { Server: `http://127.0.0.1:${port}`, Topic: 'attic' }, 'Add and test');
  await ui.sees('Sent a test message');
  expect(await bodies[0]).toContain('"topic":"attic"');
  await ui.button('Close').click();
  await ui.audit('notifications');
  await ui.page.getByRole('button', { name: 'Remove the channel' }).click();
  await ui.submit('Remove');
  await ui.sees('Add a channel to hear');
});

test("creates and revokes a token, changes a user's role, and removes the user", async () => {
  await ui.go('people');
  await ui.audit('people');
  await ui.act('Create a token', { Description: 'Tablet', User: ADA }, 'Create');
  const token = await shown('Token');
  expect(await statusOf(ui.ash.api, token)).toBe(200);
  await ui.act('Revoke Tablet', {}, 'Revoke');
  expect(await statusOf(ui.ash.api, token)).toBe(401);
  await ui.act(`Change the role of ${ADA}`, { Role: 'member' }, 'Save');
  await ui.sees('member', 'table');
  await ui.act(`Remove ${ADA}`, { [`Type ${ADA} to confirm`]: ADA }, 'Remove');
  expect(await ui.send('GET', '/kith/credentials')).toEqual([]);
});

test('the first visit asks for a name, which the command line and the history then show', async () => {
  const link = (): Promise<string> => ui.ash.kith(['dashboard']);
  await ui.page.goto((await link()).trim());
  await ui.fillIn({ Name: 'Grace', 'New password': PASSWORD, 'Repeat the password': PASSWORD });
  await ui.button('Save and sign in').click();
  await ui.sees('grace', 'header');
  for (const peer of ui.cluster.peers) {
    expect(await peer.kith(['auth:whoami'])).toBe('grace\n');
    expect(await peer.call('/account')).toMatchObject({ email: 'grace' });
  }
  const members: { email: string; internal?: true }[] = JSON.parse(await ui.ash.kith(['members', '--json']));
  expect(members.filter(({ internal }) => !internal)).toMatchObject([{ email: 'grace', role: 'admin' }]);
  await ui.ash.kith(['config:set', 'COLOUR=blue', '-a', 'diary']);
  expect(await ui.ash.kith(['releases', '-n', '1', '-a', 'diary'])).toContain('grace');
  await ui.page.goto((await link()).trim());
  await ui.sees('hosts alive');
});
