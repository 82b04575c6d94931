import { once } from 'node:events';
import { duplexPair, PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { TUNNELS_MAX } from '../../agent/api/tunnel/at-site.ts';
import { AgentSiteLinks } from '../../agent/sites/link/site-links.ts';
import { permissionsOn } from '../../src/ledger/access/permissions.ts';
import { PERMISSIONS } from '../../src/rights.ts';
import { localIdOf } from '../../src/ledger/ordered-apps/local-app.ts';
import { officeCaller } from '../../src/sites/tunnel/office-caller.ts';
import type { OfficeUser } from '../../src/sites/tunnel/tunnel-service.ts';
import { mustFindApp } from '../../src/api/app.ts';
import { roleOf } from '../../src/api/access.ts';
import { appId } from '../ledger/builders.ts';
import { as, letIn, tokenFor } from './callers.ts';
import { startApi } from './harness.ts';
import { LedgerPeer } from './ledger-peer.ts';

const BY = { user: 'kith', request: null };
const LINK = { id: appId(9), name: 'leeds', purpose: 'apps', side: 'site' } as const;
const USER: OfficeUser = {
  user: 'bob',
  isAdmin: false,
  app: appId(1),
  permissions: PERMISSIONS,
  scopes: ['global'],
};

async function setUp() {
  const localPeer = new LedgerPeer();
  const siteLinks = new AgentSiteLinks(localPeer);
  const api = await startApi({ localPeer, siteLinks });
  onTestFinished(() => api[Symbol.asyncDispose]());
  return { api, localPeer, siteLinks, blog: await api.deployedApp() };
}

test('at a site, a user of the office has only the rights that came through the link', async () => {
  const { localPeer, siteLinks } = await setUp();
  const till = localIdOf(localPeer.view(), appId(1));
  localPeer.write({ type: 'app.create', app: till, name: 'till', fallbackName: 'till' }, BY);
  Object.assign(mustFindApp(localPeer.view(), till), { ordered: { site: LINK.id } });
  const open = async (user: OfficeUser, id = LINK.id) =>
    siteLinks.services.get('site api')?.answer(user as never, { ...LINK, id }, new AbortController().signal);
  for (const [status, line, change] of [
    [200, 'GET /apps/any/config-vars', {}],
    [403, 'GET /apps/any/config-vars', { permissions: ['view'] }],
    [403, 'GET /apps/any/config-vars', { scopes: ['read'] }],
    [403, 'POST /apps/any/collaborators', {}],
    [403, 'POST /sources', {}],
    [403, 'GET /kith/addresses', {}],
    [403, 'GET /blog.git/info/refs', {}],
    [200, 'GET /kith/addresses', { isAdmin: true, app: null }],
    [200, 'GET /kith/tokens', { isAdmin: true, app: null }],
    [403, 'GET /kith/tokens', { isAdmin: true, app: null, scopes: ['read'] }],
    [403, 'DELETE /kith/upgrade/key', { isAdmin: true, app: null }],
    [403, 'GET /kith/tokens', {}],
    [403, 'POST /kith/sign-ins', { isAdmin: true, scopes: ['read'] }],
    [403, 'GET /apps/any/config-vars', { isAdmin: true, scopes: ['read'] }],
    [200, 'GET /apps/blog/config-vars', { isAdmin: true }],
    [200, 'GET /apps/shop', { isAdmin: true, appName: 'shop' }],
    [404, 'GET /apps/any', { isAdmin: true, appName: 'shop' }],
  ] as const) {
    const [near, far] = duplexPair();
    void (await open({ ...USER, ...change }))?.stream?.(far);
    near.on('error', () => {}).write(`${line} HTTP/1.1\r\nHost: kith\r\n\r\n`);
    expect.soft(String(await once(near, 'data')).split(' ')[1], line).toBe(String(status));
    far.destroy();
  }
  expect(roleOf(localPeer.view(), 'office:bob')).toBe('admin');
  await open(USER);
  expect(roleOf(localPeer.view(), 'office:bob')).toBe('collaborator');
  expect(permissionsOn(officeCaller(USER, till), mustFindApp(localPeer.view(), 'blog'))).toEqual([]);
  await expect(open(USER, appId(8))).rejects.toThrow('does not have this app');
  await expect(Promise.all(Array.from({ length: TUNNELS_MAX }, () => open(USER)))).rejects.toThrow(
    'already running',
  );
});

test("an office passes on only a user's own rights, to sites for apps, and for as long as they last", async () => {
  const { api, localPeer, siteLinks, blog } = await setUp();
  for (const [n, purpose] of (['apps', 'backups'] as const).entries())
    localPeer.write(
      {
        type: 'site.set',
        site: appId(n),
        fields: { terms: { name: purpose, purpose, side: 'office', dialler: 'site' } },
      },
      BY,
    );
  const open = vi
    .spyOn(siteLinks, 'open')
    .mockImplementation(async () => ({ reply: {}, channel: new PassThrough() }));
  letIn(api, blog, 'bob', ['deploy']);
  const bob = as(api, tokenFor(api, 'bob', { role: 'member', scopes: ['read'] }));
  expect((await bob('POST', '/kith/apps/blog/sites/backups/tunnels')).status).toBe(403);
  await bob('POST', '/kith/apps/blog/sites/apps/tunnels');
  expect(open.mock.lastCall?.[2]).toEqual({
    user: 'bob',
    app: blog,
    appName: 'blog',
    isAdmin: false,
    permissions: ['view', 'deploy'],
    scopes: ['read'],
  });
  const eve = as(api, tokenFor(api, 'eve', { role: 'admin' }));
  letIn(api, blog, 'eve', PERMISSIONS);
  expect((await eve('POST', '/kith/sites/backups/tunnels')).status).toBe(403);
  expect((await eve('POST', '/kith/apps/blog/sites/apps/tunnels')).status).toBe(201);
  letIn(api, blog, 'bob', ['view']);
  localPeer.write({ type: 'user.set', user: 'eve', role: 'member' }, BY);
  // A new stream makes the peer look at all open ones.
  await api.call('POST', '/kith/sites/apps/tunnels');
  expect(open.mock.calls.map((call) => call[3].aborted)).toEqual([true, true, false]);
});
