import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { expect, test } from 'vitest';
import type { AppId } from '../../src/ids.ts';
import { ALL_ROUTES } from '../../agent/api/resources/all-routes.ts';
import type { OverviewResource } from '../../src/api/monitoring/overview.ts';
import { APP_ACTIONS, CLUSTER_ACTIONS } from '../../src/api/people/allowed-actions.ts';
import { as, everybody, letIn, tokenFor } from './callers.ts';
import { at, startApi } from './harness.ts';
import { RIGHTS } from './rights-table.ts';
import type { Right } from './rights-table.ts';

const EVERYBODY = [
  'admin',
  'member',
  'viewer',
  'collaborator',
  'owner',
  'view',
  'deploy',
  'operate',
  'manage',
] as const;

/** Which users of `everybody` meet each requirement. Spelled out to be independent of the code under test. */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  user: EVERYBODY,
  viewer: ['admin', 'member', 'viewer'],
  member: ['admin', 'member'],
  admin: ['admin'],
  view: ['admin', 'owner', 'member', 'viewer', 'view', 'deploy', 'operate', 'manage'],
  deploy: ['admin', 'owner', 'deploy'],
  operate: ['admin', 'owner', 'operate'],
  manage: ['admin', 'owner', 'manage'],
};

const SCOPES = ['identity', 'read', 'write', 'read-protected', 'write-protected'];
/** For each minimum scope, the scopes of an admin's tokens that satisfy it. */
const SCOPES_FROM: Readonly<Record<string, readonly string[]>> = {
  identity: SCOPES,
  read: ['read', 'write', 'read-protected', 'write-protected'],
  'read-protected': ['read-protected', 'write-protected'],
  write: ['write', 'write-protected'],
  'write-protected': ['write-protected'],
  global: [],
};

/** The endpoints that require authentication. */
const ASKING = RIGHTS.filter(({ needs }) => !needs.includes('nothing'));
const allowedTo = ({ needs }: Right): readonly string[] =>
  EVERYBODY.filter((who) => needs.some((need) => ALLOWED[need]?.includes(who)));
const filled = ({ path }: Right, app = 'blog'): string =>
  path.replace(/:(\w+)/g, (_, name) => (name === 'app' ? app : 'x'));

test('the rights table lists every endpoint, and requires permissions only on paths with an app', () => {
  const names = ALL_ROUTES.map(({ endpoint: { method, path } }) => `${method} ${path}`);
  expect(RIGHTS.map(({ method, path }) => `${method} ${path}`).toSorted()).toEqual(names.toSorted());
  const wrong = RIGHTS.filter(
    ({ needs, path }) =>
      needs.some((need) => /^(view|deploy|operate|manage)$/.test(need)) && !path.includes('/:app'),
  );
  expect(wrong).toEqual([]);
});

test('every endpoint returns 401 without a token, and 403 without the permission or scope', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const tokens = await everybody(api, app);
  for (const right of ASKING) {
    const { method } = right;
    const path = filled(right);
    const stranger = await api.call(method, path, undefined, { authorization: '' });
    expect([method, path, stranger.status]).toEqual([method, path, 401]);
    const allowed = allowedTo(right);
    for (const who of EVERYBODY.filter((each) => !allowed.includes(each))) {
      const { status, body } = await as(api, tokens.get(who) ?? '')(method, path);
      expect([who, method, path, status]).toEqual([who, method, path, 403]);
      const text =
        who === 'collaborator' && path.includes('blog') && !right.needs.includes('admin')
          ? /^You do not have access to the app blog\.$/
          : /^You do not have (access|permission) to /;
      expect(body).toMatchObject({ id: 'forbidden', message: expect.stringMatching(text) });
    }
    for (const scope of SCOPES.filter((each) => SCOPES_FROM[right.scope]?.includes(each) !== true)) {
      const { status, body } = await as(api, tokens.get(`scope ${scope}`) ?? '')(method, path);
      expect([scope, method, path, status]).toEqual([scope, method, path, 403]);
      expect(at(body, 'message')).toMatch(/^The scope of this OAuth authorization does not allow/);
    }
  }
  expect(api.localPeer.view().apps.get(app)?.destroyed).toBe(false);
});

test('every endpoint accepts callers with the required permission and scope', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const tokens = await everybody(api, app);
  // Destroying the app would break the other checks, so those endpoints are tested below.
  const rest = ASKING.filter(({ method, path }) => method !== 'DELETE' || !path.endsWith('/:app'));
  for (const right of rest) {
    const { method } = right;
    const path = filled(right);
    const scopes = SCOPES_FROM[right.scope] ?? [];
    for (const who of [...allowedTo(right), ...scopes.map((scope) => `scope ${scope}`)]) {
      const { status } = await as(api, tokens.get(who) ?? '')(method, path);
      expect([who, method, path, status === 401 || status === 403]).toEqual([who, method, path, false]);
    }
  }
  for (const path of ['/apps/gone', '/teams/apps/gone']) {
    letIn(api, await api.deployedApp('gone'), 'manage@example.com', ['manage']);
    expect((await as(api, tokens.get('manage') ?? '')('DELETE', path)).status).toBe(200);
  }
});

test('does not reveal whether an app exists to users who may not view it', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const tokens = await everybody(api, app);
  const collaborator = as(api, tokens.get('collaborator') ?? '');
  const answers = async (name: string) => {
    const own = RIGHTS.filter(({ path }) => path.includes(':app'));
    const found = [];
    for (const right of own) {
      const { status, body } = await (right.needs.includes('nothing')
        ? api.call(right.method, filled(right, name), undefined, { authorization: '' })
        : collaborator(right.method, filled(right, name)));
      found.push([right.path, status, JSON.stringify(body).replaceAll(name, 'NAME')]);
    }
    const transfer = { app: name, recipient: 'admin@example.com' };
    found.push((await collaborator('POST', '/account/app-transfers', transfer)).status);
    found.push((await collaborator('GET', `/${name}.git/info/refs?service=git-upload-pack`)).status);
    return found;
  };
  expect(await answers('none')).toEqual(await answers('blog'));
  expect((await as(api, tokens.get('viewer') ?? '')('GET', '/apps/none')).status).toBe(404);
});

test('shows a pipeline to users who may view one of its apps; transfers require the global scope', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const tokens = await everybody(api, app);
  const pipeline = at((await api.call('POST', '/pipelines', { name: 'site' })).body, 'id');
  await api.call('POST', '/pipeline-couplings', { app: 'blog', pipeline, stage: 'production' });
  const seen = async (who: string) => {
    const ask = as(api, tokens.get(who) ?? '');
    const listed = (await ask('GET', '/pipelines')).body as readonly unknown[];
    return [listed.length, (await ask('GET', `/pipelines/${pipeline}`)).status];
  };
  expect(await seen('collaborator')).toEqual([0, 404]);
  for (const who of ['view', 'owner', 'viewer', 'admin']) expect(await seen(who)).toEqual([1, 200]);
  const body = { pipeline, new_owner: { id: 'member@example.com', type: 'user' } };
  const give = (who: string) => as(api, tokens.get(who) ?? '')('POST', '/pipeline-transfers', body);
  expect((await give('scope write-protected')).status).toBe(403);
  expect((await give('admin')).status).toBe(201);
});

test('lists include only what the user may view', async () => {
  await using api = await startApi();
  const blog = await api.deployedApp('blog');
  await api.deployedApp('shop');
  const tokens = await everybody(api, blog);
  const names = async (who: string, path: string) => {
    const { body } = await as(api, tokens.get(who) ?? '')('GET', path);
    return (body as readonly { name: string }[]).map(({ name }) => name);
  };
  for (const path of ['/apps', '/users/~/apps', '/teams/attic/apps', '/teams/apps']) {
    expect(await names('viewer', path)).toEqual(['blog', 'shop']);
    expect(await names('view', path)).toEqual(['blog']);
    expect(await names('owner', path)).toEqual(['blog']);
    expect(await names('collaborator', path)).toEqual([]);
  }
  expect(await names('member', '/users/owner@example.com/apps')).toEqual(['blog']);
});

test('git fetch and push require the deploy permission and a read or write scope', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const tokens = await everybody(api, app);
  const ask = async (who: string, service: string) => {
    const { status, body } = await as(api, tokens.get(who) ?? '')(
      'GET',
      `/blog.git/info/refs?service=${service}`,
    );
    return [status, String(body).split('\n')[0]];
  };
  expect(await ask('deploy', 'git-receive-pack')).toEqual([200, 'git GET of blog for deploy@example.com']);
  expect(await ask('collaborator', 'git-upload-pack')).toEqual([
    403,
    expect.stringContaining('You do not have access to the app blog.'),
  ]);
  expect(await ask('view', 'git-upload-pack')).toEqual([
    403,
    expect.stringContaining('permission to deploy'),
  ]);
  expect((await ask('scope read', 'git-upload-pack'))[0]).toBe(200);
  expect((await ask('scope read', 'git-receive-pack'))[0]).toBe(403);
});

test('renaming an app requires manage; other updates require operate', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const tokens = await everybody(api, app);
  const change = async (who: string, body: object) =>
    (await as(api, tokens.get(who) ?? '')('PATCH', `/apps/${app}`, body)).status;
  expect(await change('operate', { maintenance: true })).toBe(200);
  expect(await change('operate', { name: 'diary' })).toBe(403);
  expect(await change('manage', { maintenance: false })).toBe(403);
  expect(await change('manage', { name: 'diary', maintenance: false })).toBe(403);
  expect(await change('manage', { name: 'diary' })).toBe(200);
  expect(await change('owner', { name: 'blog', maintenance: false })).toBe(200);
});

test('adds, updates, lists and removes collaborators', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const bob = as(api, tokenFor(api, 'Bob@Example.com', { role: 'collaborator' }));
  expect((await bob('GET', '/apps/blog')).status).toBe(403);
  const added = await api.call('POST', '/apps/blog/collaborators', { user: 'bob@example.com' });
  expect(added.status).toBe(201);
  expect(added.body).toMatchObject({
    user: { email: 'bob@example.com' },
    role: 'collaborator',
    permissions: [{ name: 'view' }, { name: 'deploy' }, { name: 'operate' }],
  });
  expect((await api.call('POST', '/apps/blog/collaborators', { user: 'bob@example.com' })).status).toBe(422);
  expect((await bob('GET', '/apps/blog/config-vars')).status).toBe(200);
  const path = '/teams/apps/blog/collaborators/bob@example.com';
  expect((await api.call('PATCH', path, { permissions: ['view'] })).status).toBe(200);
  expect((await bob('GET', '/apps/blog/config-vars')).status).toBe(403);
  const listed = await bob('GET', '/apps/blog/collaborators');
  expect((listed.body as object[]).map((row) => [at(row, 'user', 'email'), at(row, 'role')])).toEqual([
    ['ann@example.com', 'admin'],
    ['bob@example.com', 'collaborator'],
  ]);
  letIn(api, app, 'eve@example.com', ['view']);
  expect((await bob('DELETE', '/apps/blog/collaborators/eve@example.com')).status).toBe(403);
  expect((await bob('DELETE', '/apps/blog/collaborators/bob@example.com')).status).toBe(200);
  expect((await bob('GET', '/apps/blog')).status).toBe(403);
  expect((await api.call('DELETE', '/apps/blog/collaborators/bob@example.com')).body).toMatchObject({
    id: 'not_found',
    resource: 'collaborator',
  });
  expect((await api.call('DELETE', '/apps/blog/collaborators/ann@example.com')).status).toBe(422);
});

test('transfers an app to a known user and keeps the previous owner as a collaborator', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const tokens = await everybody(api, app);
  const body = { app: 'blog', recipient: 'member@example.com' };
  expect((await as(api, tokens.get('operate') ?? '')('POST', '/account/app-transfers', body)).status).toBe(
    403,
  );
  const owner = as(api, tokens.get('owner') ?? '');
  const nobody = await owner('POST', '/account/app-transfers', {
    app: 'blog',
    recipient: 'nobody@example.com',
  });
  expect(nobody.body).toMatchObject({
    id: 'invalid_params',
    message: expect.stringContaining('no such user'),
  });
  const done = await owner('POST', '/account/app-transfers', body);
  expect([done.status, at(done.body, 'state')]).toEqual([201, 'accepted']);
  expect((await owner('DELETE', '/apps/blog')).status).toBe(403);
  expect((await owner('GET', '/apps/blog/config-vars')).status).toBe(200);
  const member = as(api, tokens.get('member') ?? '');
  const back = await member('PATCH', '/teams/apps/blog', { owner: 'owner@example.com' });
  expect(at(back.body, 'owner', 'email')).toBe('owner@example.com');
  expect((await owner('PATCH', '/teams/apps/blog', { owner: 'attic' })).status).toBe(422);
});

test('presents the cluster as one team whose members have roles', async () => {
  await using api = await startApi();
  const teams = await api.call('GET', '/teams');
  expect(teams.body).toMatchObject([{ name: 'attic', type: 'team', role: 'admin' }]);
  expect((await api.call('GET', '/teams/elsewhere/members')).body).toMatchObject({ resource: 'team' });
  const put = await api.call('PUT', '/teams/attic/members', { email: 'Eve@example.com', role: 'viewer' });
  expect(put.body).toMatchObject({ email: 'eve@example.com', role: 'viewer' });
  const eve = as(api, tokenFor(api, 'eve@example.com'));
  expect((await eve('POST', '/teams/apps', { name: 'shop', team: 'attic' })).status).toBe(403);
  await api.call('PATCH', '/teams/attic/members', { email: 'eve@example.com', role: 'member' });
  expect((await eve('POST', '/teams/apps', { name: 'shop', team: 'attic' })).status).toBe(201);
  const unknown = await api.call('PATCH', '/teams/attic/members', { email: 'x@example.com', role: 'member' });
  expect(unknown.body).toMatchObject({ id: 'not_found', resource: 'member' });
  expect((await api.call('PUT', '/teams/attic/members', { email: 'x@y.z', role: 'king' })).status).toBe(422);
  const listed = await eve('GET', `/teams/${at(teams.body, 0, 'id')}/members`);
  expect((listed.body as object[]).map((row) => [at(row, 'email'), at(row, 'role')])).toEqual([
    ['ann@example.com', 'admin'],
    ['eve@example.com', 'member'],
  ]);
  expect((await api.call('DELETE', '/teams/attic/members/eve@example.com')).status).toBe(200);
  expect((await eve('GET', '/account')).status).toBe(401);
});

test('rejects demoting or removing the last admin who can sign in', async () => {
  await using api = await startApi();
  const path = '/teams/attic/members';
  const body = { email: 'ann@example.com', role: 'viewer' };
  expect((await api.call('PUT', path, body)).body).toMatchObject({
    message: expect.stringContaining('no other admin'),
  });
  expect((await api.call('DELETE', `${path}/ann@example.com`)).status).toBe(422);
  await api.call('PUT', path, { email: 'eve@example.com', role: 'admin' });
  await api.call('POST', '/kith/invitations', { user: 'eve@example.com' });
  tokenFor(api, 'eve@example.com', { scopes: ['write'] });
  tokenFor(api, 'eve@example.com', { expiresAt: Date.now() + 60_000 });
  expect((await api.call('PUT', path, body)).status).toBe(422);
  expect((await api.call('POST', '/kith/tokens', { user: body.email, role: 'viewer' })).status).toBe(422);
  tokenFor(api, 'eve@example.com');
  expect((await api.call('PUT', path, body)).status).toBe(200);
});

test('denies access if the name passes to another app while the body is arriving', async () => {
  await using api = await startApi();
  const own = at((await api.call('POST', '/apps', { name: 'blog' })).body, 'id') as AppId;
  const other = at((await api.call('POST', '/apps', { name: 'shop' })).body, 'id') as AppId;
  letIn(api, own, 'eve@example.com', ['deploy']);
  const token = tokenFor(api, 'eve@example.com', { role: 'collaborator' });
  const headers = { authorization: `Bearer ${token}`, expect: '100-continue' };
  const patch = request(`${api.url}/apps/blog/config-vars`, { method: 'PATCH', headers });
  patch.flushHeaders();
  await once(patch, 'continue');
  const by = { user: 'ann@example.com', request: null };
  api.localPeer.write({ type: 'app.update', app: own, name: 'old' }, by);
  api.localPeer.write({ type: 'app.update', app: other, name: 'blog' }, by);
  patch.end('{"EVIL":"x"}');
  const [answer] = (await once(patch, 'response')) as [IncomingMessage];
  answer.resume();
  expect(answer.statusCode).toBe(403);
  expect((await api.call('GET', '/apps/blog/config-vars')).body).toEqual({});
});

test('the overview offers an action exactly to the callers that its endpoint admits', async () => {
  await using api = await startApi();
  const tokens = await everybody(api, await api.deployedApp());
  // The others would destroy the app, or their handlers decide.
  const tried = Object.entries({ ...CLUSTER_ACTIONS, ...APP_ACTIONS }).filter(
    ([action, { path, orNeeds }]) => action !== 'manage' && orNeeds === null && !path.includes(':addon'),
  );
  for (const who of ['admin', 'member', 'deploy', 'operate', 'manage', 'scope read', 'scope write']) {
    const call = as(api, tokens.get(who) ?? '');
    const { may, apps } = (await call('GET', '/kith/overview')).body as OverviewResource;
    const admitted: Record<string, boolean> = {};
    for (const [action, { method, path, body }] of tried) {
      const { status } = await call(method, path.replace(':app', 'blog'), body === null ? undefined : '{');
      admitted[action] = status !== 403;
    }
    expect({ ...may, ...apps[0]?.may }, who).toMatchObject(admitted);
  }
});
