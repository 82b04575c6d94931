import childProcess from 'node:child_process';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { authenticate } from '../../agent/api/auth.ts';
import { DownloadLinks } from '../../agent/api/dashboard/download-links.ts';
import { SignIns } from '../../agent/api/dashboard/sign-ins.ts';
import { startChild } from '../../agent/api/installs/child.ts';
import { OpenStreams } from '../../agent/api/open-streams.ts';
import { outputSecret, readOutputSecret } from '../../agent/api/output-secret.ts';
import { ALL_ROUTES } from '../../agent/api/resources/all-routes.ts';
import { UserPasswords } from '../../agent/api/sign-in/user-passwords.ts';
import { parseService } from '../../agent/deploys/git/git-http.ts';
import { authorize, localCaller, providerCaller, type Caller } from '../../src/api/access.ts';
import type { Endpoint } from '../../src/api/endpoint.ts';
import { IMPORT_FENCE_HEADER } from '../../src/api/import-fence.ts';
import { whyEnded, type Grant } from '../../src/api/people/grant.ts';
import { Attempts } from '../../src/api/sign-in/attempts.ts';
import { PERMISSIONS, ROLES } from '../../src/rights.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { as, letIn, tokenFor } from './callers.ts';
import { at, startApi, type Harness } from './harness.ts';
import { LedgerPeer } from './ledger-peer.ts';
import { RIGHTS } from './rights-table.ts';

const BOB = 'bob@example.com';
const BY = { user: 'ann@example.com', request: null };

function tokenOf({ localPeer }: Harness, secret: string) {
  const { token: id, hash } =
    authenticate(`Bearer ${secret}`, localPeer.view().tokens.values(), 0) ?? expect.unreachable();
  return { id, hash };
}

test('every endpoint refuses less than the role, permission and scope in the rights table', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  for (const permission of PERMISSIONS) letIn(api, app, permission, [permission]);
  // Stacks for thousands of refusals would take most of the time.
  const { stackTraceLimit } = Error;
  onTestFinished(() => void (Error.stackTraceLimit = stackTraceLimit));
  Error.stackTraceLimit = 0;
  function rightsOf(declared: Endpoint): string {
    // Its handler decides, because a group's owner may also evict an app.
    const isLeaving = declared.method === 'DELETE' && declared.path.endsWith('/service-names');
    const endpoint: Endpoint = isLeaving ? { ...declared, needs: 'operate' } : declared;
    const admits = (caller: Partial<Caller>): boolean => {
      try {
        authorize(api.localPeer.view(), { ...localCaller(BOB), ...caller }, endpoint, { app: 'blog' });
        return true;
      } catch {
        return false;
      }
    };
    if (admits({ role: null, scopes: [] })) return 'nothing -';
    const scope = (
      ['identity', 'read', 'write', 'read-protected', 'write-protected', 'global'] as const
    ).find((each) => admits({ scopes: [each] }));
    const role = ROLES.findLast((each) => admits({ role: each }));
    const permissions = PERMISSIONS.filter((user) => admits({ user, role: 'collaborator' }));
    if (role === 'collaborator') return `user ${scope}`;
    return `${permissions.includes('view') ? 'view' : permissions.toSorted().join() || role} ${scope}`;
  }
  expect(
    ALL_ROUTES.map(({ endpoint }) => `${endpoint.method} ${endpoint.path} ${rightsOf(endpoint)}`).sort(),
  ).toEqual(
    RIGHTS.map(
      ({ method, path, needs, scope }) => `${method} ${path} ${needs.toSorted().join()} ${scope}`,
    ).sort(),
  );
  const { endpoint } =
    ALL_ROUTES.find((route) => route.endpoint.path === '/kith/peers') ?? expect.unreachable();
  expect(() =>
    authorize(api.localPeer.view(), providerCaller({ service: 'acme' } as never), endpoint, {}),
  ).toThrow('only for users');
});

test.for([
  ['GET', '/apps/blog/config-vars'],
  ['GET', '/blog.git/info/refs?service=git-receive-pack'],
  ['POST', '/blog.git/git-receive-pack'],
  ['POST', '/v2/blog/web/blobs/uploads/'],
  ['PUT', '/v2/blog/web/manifests/latest'],
] as const)(
  '%s %s needs a valid token, its scope, the permission and a sound ledger',
  async ([method, path]) => {
    await using api = await startApi();
    letIn(api, await api.deployedApp(), BOB, ['operate', 'manage']);
    const revoked = tokenFor(api, BY.user);
    api.localPeer.write({ type: 'token.revoke', token: tokenOf(api, revoked).id }, BY);
    const status = async (token: string) => (await as(api, token)(method, path)).status;
    const tokens = [
      'wrong',
      revoked,
      tokenFor(api, BY.user, { expiresAt: 1 }),
      tokenFor(api, BY.user, { scopes: ['read'] }),
      tokenFor(api, BOB, { role: 'member' }),
    ];
    expect(await Promise.all(tokens.map(status))).toEqual([401, 401, 401, 403, 403]);
    api.localPeer.hasUndoneOps = true;
    expect(await status(api.token)).toBe(503);
  },
);

test.for([
  ['token', 401],
  ['role', 403],
] as const)('refuses a request whose %s ends while its body arrives', async ([what, status]) => {
  await using api = await startApi();
  const token = tokenFor(api, BOB, { role: 'admin' });
  const put = request(`${api.url}/teams/attic/members`, {
    method: 'PUT',
    headers: { authorization: `Bearer ${token}`, expect: '100-continue' },
  });
  put.flushHeaders();
  await once(put, 'continue');
  api.localPeer.write(
    what === 'token'
      ? { type: 'token.revoke', token: tokenOf(api, token).id }
      : { type: 'user.set', user: BOB, role: 'viewer' },
    BY,
  );
  const [answer] = (await once(put.end(JSON.stringify({ email: BOB, role: 'admin' })), 'response')) as [
    IncomingMessage,
  ];
  expect(answer.resume().statusCode).toBe(status);
});

test('refuses the requests of an import that was taken over', async () => {
  await using api = await startApi();
  await api.deployedApp();
  expect(
    (await api.call('DELETE', '/apps/blog', undefined, { [IMPORT_FENCE_HEADER]: 'old blog' })).status,
  ).toBe(409);
});

test("a repeated request id does not return another user's answer", async () => {
  await using api = await startApi();
  const create = async (token: string) =>
    (
      await api.call(
        'POST',
        '/oauth/authorizations',
        {},
        { authorization: `Bearer ${token}`, 'request-id': 'the-same-id' },
      )
    ).body;
  await create(api.token);
  expect(at(await create(tokenFor(api, BOB, { role: 'viewer' })), 'user', 'email')).toBe(BOB);
});

test('an open stream ends with each thing that allowed it', async () => {
  await using api = await startApi();
  const { localPeer } = api;
  const expiresAt = Date.now() + 3_600_000;
  const token = tokenOf(api, tokenFor(api, BOB, { role: 'member', expiresAt }));
  const grant: Grant = { token, app: await api.deployedApp(), permission: 'view' };
  onTestFinished(() => void vi.useRealTimers());
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  using streams = new OpenStreams(localPeer);
  const isOpen = (change: Partial<Grant>) => !streams.watch({ ...grant, ...change }).signal.aborted;
  const changes: Partial<Grant>[] = [
    {},
    { permission: 'deploy' },
    { needsAdmin: true },
    { token: { ...token, hash: 'former' } },
    { fence: { run: 'old', apps: ['blog'] } },
  ];
  expect(changes.filter(isOpen)).toEqual([{}]);
  expect(whyEnded(localPeer.view(), grant, expiresAt + 3_600_000)).toContain('expired');
  localPeer.hasUndoneOps = true;
  expect(isOpen({})).toBe(false);
  localPeer.hasUndoneOps = false;
  const { signal } = streams.watch(grant);
  localPeer.write({ type: 'token.revoke', token: token.id }, BY);
  vi.advanceTimersToNextTimer();
  expect(signal.aborted).toBe(true);
});

test('an output URL is valid only for its build and its token', async () => {
  await using api = await startApi();
  const grant: Grant = { token: tokenOf(api, api.token), app: await api.deployedApp(), permission: 'view' };
  const secret = outputSecret('one', grant);
  const read = (id: string, given: string) => readOutputSecret(api.localPeer.view(), id, given, grant);
  expect([read('one', secret), read('two', secret), read('one', secret.slice(secret.indexOf('.')))]).toEqual([
    grant,
    null,
    null,
  ]);
});

test('a sign-in link works once, within five minutes', () => {
  const signIns = new SignIns();
  const [first = '', second = ''] = [1, 2].map(() => signIns.create(BOB, 'token', 0).path.split('/').at(-1));
  expect(signIns.use(first, 0)).toBe('token');
  expect(() => signIns.use(first, 0)).toThrow('already used');
  expect(() => signIns.use(second, 300_000)).toThrow('expired');
});

test("a download link works once, only for reading, with its creator's rights", async () => {
  await using api = await startApi();
  const bob = as(api, tokenFor(api, BOB, { role: 'member' }));
  const link = `/kith/downloads/${at((await bob('POST', '/kith/downloads', { path: '/kith/tokens', file_name: 'a' })).body, 'id')}`;
  const status = async (method: string, end: string) => (await api.call(method, link + end)).status;
  expect(await status('POST', '/file')).not.toBe(403);
  expect([await status('GET', ''), await status('GET', '/file'), await status('GET', '/file')]).toEqual([
    404, 403, 404,
  ]);
});

test('an unused download link expires after a minute', () => {
  onTestFinished(() => void vi.useRealTimers());
  vi.useFakeTimers();
  const links = new DownloadLinks();
  const { id } = links.create(BOB, { path: '/kith/a', file_name: 'a', authorization: '' });
  vi.advanceTimersByTime(60_000);
  expect(() => links.show(BOB, id)).toThrow('expired');
});

test('wrong passwords count at every host, and lead to a wait', async () => {
  await using dir = await tempDir();
  const [network, closing] = [new MemoryNetwork(), new AbortController()];
  using _ = { [Symbol.dispose]: () => closing.abort() };
  const hosts = ['attic', 'cellar'].map((name) => {
    const mesh = network.add(name);
    return new UserPasswords({
      attemptsPath: `${dir.path}/${name}`,
      localPeer: new LedgerPeer(),
      peers: { mesh, others: () => mesh.connected() },
      log: pino({ level: 'silent' }),
      closing: closing.signal,
    });
  });
  const guess = async () =>
    hosts[0]?.check({ user: BOB, password: 'wrong', device: 'made.up', address: '127.0.0.1' });
  using spend = vi.spyOn(Attempts.prototype, 'spend');
  await expect(guess()).rejects.toThrow('Wrong user or password');
  expect(spend.mock.calls.map(([budgets]) => budgets.map(({ kind }) => kind).join())).toEqual([
    'address,account',
    'address,account',
  ]);
  // Each real guess would cost a slow hash.
  const [attempts, budgets] = [spend.mock.contexts[0] as Attempts, spend.mock.calls[0]?.[0] ?? []];
  for (let n = 0; n < 40; n += 1) attempts.spend(budgets, performance.now());
  await expect(guess()).rejects.toThrow('Too many');
});

test('git offers only fetch and push', () => {
  for (const service of [null, 'git-upload-archive'])
    expect(() => parseService(service)).toThrow('smart HTTP');
});

test("an install's process may write only to its folder, and gets none of the agent's environment", () => {
  const spawn = vi.spyOn(childProcess, 'spawn').mockReturnValue(new childProcess.ChildProcess());
  syncBuiltinESMExports();
  onTestFinished(() => {
    spawn.mockRestore();
    syncBuiltinESMExports();
  });
  startChild({ tag: 'install', body: {} } as never, {
    workDir: '/work-dir',
    signal: new AbortController().signal,
  });
  const [, args, options] = spawn.mock.lastCall ?? expect.unreachable();
  expect(args.filter((arg) => /^--(permission|allow-(?!fs-read))/.test(arg))).toEqual([
    '--permission',
    '--allow-fs-write=/work-dir',
  ]);
  expect(options.env).not.toHaveProperty('PATH');
});
