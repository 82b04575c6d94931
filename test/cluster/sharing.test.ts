import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import type { AuthorizationResource } from '../../src/api/people/authorization.ts';
import { RIGHTS } from '../api/rights-table.ts';
import { openTerminal } from '../helpers/terminal.ts';
import { QUICK_RELEASES, SOON, START_MS, useCluster } from './cluster.ts';
import { Repo } from './repo.ts';

const cluster = useCluster(1, QUICK_RELEASES);
const ash = cluster.peer('ash');
const LINK = /http\S+\/#\/welcome\/([^/]+)\/([\w-]+)\?app=shop/;
const WORKER = { Procfile: 'worker: sleep 1000' };

beforeAll(async () => {
  for (const app of ['shop', 'diary']) {
    await ash.call('/apps', { method: 'POST', body: JSON.stringify({ name: app }) });
    await ash.kith(['buildpacks:set', 'procfile', '-a', app]);
  }
}, START_MS);

/** Runs the command as a person at a terminal does. */
async function typed(line: string, env: Readonly<Record<string, string>> = {}) {
  const login = { KITH_HOST: ash.api, KITH_TOKEN: ash.token, KITH_APP: 'shop', NO_COLOR: '1', CI: '' };
  using terminal = openTerminal(join(ROOT, 'cli', 'kith'), line.split(' '), {
    ...process.env,
    ...login,
    ...env,
  });
  return { status: await terminal.ended, text: terminal.text() };
}

const scripted = (line: string, token = ash.token) =>
  ash.tryKith([...line.split(' '), '--host', ash.api], { env: { KITH_TOKEN: token, KITH_APP: 'shop' } });

function send(token: string, method: string, path: string, body?: object): Promise<Response> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  return fetch(`${ash.api}${path}`, {
    method,
    headers,
    body: body === undefined ? null : JSON.stringify(body),
  });
}

/** @returns the session's token, or null if the link is refused */
async function useLink(text: string): Promise<string | null> {
  const [, user = '', secret] = LINK.exec(text) ?? [];
  const body = { user: decodeURIComponent(user), secret, password: 'four quiet hosts' };
  const response = await send('', 'POST', '/kith/sessions/invitation', body);
  return response.status === 403 ? null : ((await response.json()) as { token: string }).token;
}

test('a friend gets from the link to a push, and learns nothing about another app', async () => {
  await (await Repo.create(join(cluster.dir, 'diary'), { Procfile: 'web: exit 1' })).push(ash, 'diary');
  for (const line of [
    'volumes:create diary-pages',
    'volumes:backup diary-pages --peer ash',
    'domains:add diary.example.com',
    'pipelines:create diary-flow --stage staging',
    'ports:open web',
  ])
    await ash.kith([...line.split(' '), '-a', 'diary']);
  await expect.poll(async () => JSON.stringify(await ash.call('/kith/doctor')), SOON).toContain('diary');
  const { id } = await ash.call<{ id: string }>('/apps/diary');

  const session = (await useLink((await typed('access:add bob@example.com')).text)) ?? '';
  const made = await send(session, 'POST', '/oauth/authorizations', { scope: ['global'] });
  const { access_token, expires_at } = (await made.json()) as AuthorizationResource;
  expect(expires_at).toBeNull();
  const token = access_token?.token ?? '';
  const repo = await Repo.create(join(cluster.dir, 'shop'), WORKER);
  expect(await repo.startPush(ash, 'shop', () => {}, { token })).toContain('[new branch]');
  expect(await repo.startPush(ash, 'diary', () => {}, { token })).toContain('You do not have access');
  expect((await scripted('logs', token)).stdout).toContain('bob@example.com');
  for (const line of ['logs -a diary', 'apps:create bobs --no-remote', 'pipelines:create bobs -s staging'])
    expect((await scripted(line, token)).stderr, line).toContain('You do not have access');

  const paths = RIGHTS.filter(({ method, needs }) => method === 'GET' && !needs.includes('nothing'))
    .map(({ path }) => path.replace(':app', 'shop').replace(':peer', 'ash'))
    .filter((path) => !path.includes(':') && !path.endsWith('.json') && path !== '/schema');
  for (const path of paths) {
    const text = await (await send(token, 'GET', path)).text();
    expect.soft(text, path).not.toMatch(new RegExp(`diary|${id}`));
  }
});

test('a script gets no link, and a token for only that app', async () => {
  const added = await scripted('access:add cy@example.com');
  expect(added).toMatchObject({ status: 0, stdout: '', stderr: expect.stringContaining('--link') });
  expect((await scripted('access:add cy@example.com')).status).toBe(2);
  expect((await typed('access:add di@example.com', { CI: 'true' })).text).not.toMatch(LINK);
  expect(JSON.stringify(await ash.call('/kith/credentials'))).not.toMatch(/cy@|di@/);
  const { stdout, stderr } = await scripted('tokens:create cy@example.com');
  expect(await (await send(stdout.trim(), 'GET', '/apps')).json()).toMatchObject([{ name: 'shop' }]);
  await scripted(/`kith (members.*)`/.exec(stderr)?.[1] ?? '');
  expect((await send(stdout.trim(), 'GET', '/apps/diary')).status).toBe(200);
});

test('sharing again replaces the link, and neither that nor a token adds rights', async () => {
  const first = await typed('access:add ed@example.com -p view');
  const second = await typed('access:add ed@example.com');
  const token = (await scripted('tokens:create ed@example.com -S')).stdout.trim();
  expect((await send(token, 'GET', '/apps/diary')).status).toBe(403);
  expect(await ash.kith(['access', '-a', 'shop'])).toMatch(/ed@example.com +collaborator +view\n/);
  expect(await useLink(first.text)).toBeNull();
  expect(await useLink(second.text)).not.toBeNull();
});

test('the last admin who can sign in cannot step down', async () => {
  const token = (await scripted('tokens:create kim@example.com --role admin')).stdout.trim();
  for (const line of [
    'members:set -r viewer',
    'members:add -r member',
    'members:remove',
    'tokens:create -r viewer',
  ])
    expect((await scripted(`${line} kim@example.com`, token)).stderr, line).toContain('who can sign in');
  await ash.kith(['members:remove', 'kim@example.com']);
});

test('the list of invites names the command that revokes one', async () => {
  await ash.kith(['invite']);
  const { stdout, stderr } = await scripted('tokens --all');
  const id = /^(\S+) +invite /m.exec(stdout)?.[1] ?? '';
  const line = /`kith (.*)`/.exec(stderr)?.[1]?.replace('ID', id) ?? '';
  expect([(await scripted(line)).status, (await scripted(line)).status]).toEqual([0, 2]);
  expect(await ash.kith(['tokens', '--all'])).not.toContain(id);
});

test('an existing user keeps their role, and the result says what it shows', async () => {
  await scripted('members:add flo@example.com --role viewer');
  const { status, text } = await typed('access:add flo@example.com');
  expect([status, LINK.test(text)]).toEqual([0, false]);
  expect(text).toContain('is a viewer, and so can see all apps');
  expect((await typed('access:add flo@example.com')).status).toBe(2);
});

test('an owner who is not an admin gets no link, and an admin finishes with the command that they name', async () => {
  const owner = (await scripted('tokens:create gus@example.com --role member')).stdout.trim();
  await scripted('apps:transfer gus@example.com');
  const { status, text } = await typed('access:add hal@example.com -p deploy', { KITH_TOKEN: owner });
  expect([status, LINK.test(text)]).toEqual([0, false]);
  expect((await scripted('access:add ivy@example.com --link', owner)).status).toBe(2);
  expect(await ash.kith(['access', '-a', 'shop'])).not.toContain('ivy@');
  expect(await ash.kith(['members'])).not.toMatch(/hal@|ivy@/);
  expect((await typed('access:add hal@example.com -p operate')).status).toBe(2);
  const { stdout } = await scripted(/ask an admin to run `kith (.*)`/.exec(text)?.[1] ?? '');
  expect(stdout).toMatch(new RegExp(`^${LINK.source}\n$`));
  const session = (await useLink(stdout)) ?? '';
  expect(await (await send(session, 'GET', '/apps')).json()).toMatchObject([{ name: 'shop' }]);
  expect(await ash.kith(['access', '-a', 'shop'])).toMatch(/hal@example.com +collaborator +view, deploy\n/);
});
