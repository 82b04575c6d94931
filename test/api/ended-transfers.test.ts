import { once } from 'node:events';
import { request } from 'node:http';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { AgentAddons } from '../../agent/data/addons/agent-addons.ts';
import { databaseProviders } from '../../agent/data/databases/database-providers.ts';
import { PlatformError } from '../../src/errors.ts';
import type { AppId, VolumeId } from '../../src/ids.ts';
import type { Addon } from '../../src/ledger/addons/addon-types.ts';
import type { Volumes } from '../../src/interfaces/volumes.ts';
import { eventually } from '../helpers/eventually.ts';
import { createAddon, settleAddon } from '../ledger/addon-builders.ts';
import { as, letIn, tokenFor } from './callers.ts';
import { at, startApi } from './harness.ts';
import type { Harness } from './harness.ts';
import { LedgerPeer } from './ledger-peer.ts';

const EVE = 'eve@example.com';
const BY = { user: 'ann@example.com', request: null };
const REVOKED = 'the token was revoked';
/** More than the socket buffers can hold. */
const MUCH = 24 * 1024 ** 2;

/** Add-ons whose dumps never end and whose restores accept any input. */
class Data extends AgentAddons {
  /** The outcome of each restore. */
  readonly restored: unknown[] = [];

  override async dump(_addon: Addon, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    return (async function* () {
      while (!signal.aborted) yield Buffer.alloc(64 * 1024);
    })();
  }

  override async restore(_addon: Addon, dump: AsyncIterable<Uint8Array>): Promise<readonly string[]> {
    try {
      for await (const _ of dump);
      this.restored.push('all of it');
      return [];
    } catch (error) {
      this.restored.push(error);
      throw error;
    }
  }
}

/** Creates an app with a volume, an add-on and a slug, and gives Eve access to it. */
async function stage() {
  const localPeer = new LedgerPeer();
  const addons = new Data(localPeer, databaseProviders(localPeer, '127.0.0.1'));
  const volumes = {
    restored: 0,
    dropped: 0,
    backup: async () => {
      const { id, bytes } = await api.blobs.write(Readable.from([Buffer.alloc(MUCH)]));
      return { archive: id, bytes };
    },
    restore: async () => void (volumes.restored += 1),
    drop: async () => void (volumes.dropped += 1),
  };
  const api: Harness = await startApi({ localPeer, addons, volumes: volumes as unknown as Volumes });
  const app = await api.deployedApp('blog');
  letIn(api, app, EVE, ['view', 'deploy', 'operate']);
  const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
  const place = { peer: api.localPeer.self, copy: '00000000000000c1' };
  api.localPeer.write({ type: 'volume.create', app, volume, name: 'data', place }, BY);
  api.localPeer.write({ ...createAddon(1), app } as never, BY);
  api.localPeer.write({ ...settleAddon(1, 'provisioned'), app } as never, BY);
  const token = tokenFor(api, EVE, { role: 'collaborator' });
  return { api, app, token, addons, volumes, eve: as(api, token) };
}

type Stage = Awaited<ReturnType<typeof stage>>;

function revoke({ localPeer }: Harness): void {
  const token = [...localPeer.view().tokens.values()].find(({ user }) => user === EVE)?.token ?? '';
  localPeer.write({ type: 'token.revoke', token }, BY);
}

function open({ token }: Stage, method: string, url: string): ClientRequest {
  const attempt = request(url, { method, headers: { authorization: `Bearer ${token}` } });
  attempt.on('error', () => {});
  return attempt;
}

/** The targets of Eve's uploads. */
const UPLOADS: readonly (readonly [string, (on: Stage) => Promise<readonly [string, string]>])[] = [
  [
    'a source',
    async ({ eve }) => ['PUT', at((await eve('POST', '/sources')).body, 'source_blob', 'put_url')],
  ],
  [
    'a slug',
    async ({ eve }) => [
      'PUT',
      at((await eve('POST', '/apps/blog/slugs', { process_types: { web: 'x' } })).body, 'blob', 'url'),
    ],
  ],
  ['a volume', async ({ api }) => ['PUT', `${api.url}/kith/apps/blog/volumes/data/restore`]],
  ['a database', async ({ api }) => ['PUT', `${api.url}/kith/addons/acme-redis-flat-1/dump`]],
];

test.for(UPLOADS)('aborts an upload of %s with the reason when its token is revoked', async ([, where]) => {
  const on = await stage();
  await using api = on.api;
  const [method, url] = await where(on);
  const upload = open(on, method, url);
  const answered = once(upload, 'response') as Promise<[IncomingMessage]>;
  // This much data drains only once the server reads it, which proves that the token was already accepted.
  upload.write(Buffer.alloc(MUCH));
  await eventually(() => upload.writableLength === 0);
  revoke(api);
  const [response] = await answered;
  expect(response.statusCode).toBe(403);
  expect(await text(response)).toContain(REVOKED);
  upload.destroy();
  expect(on.volumes.restored).toBe(0);
  expect(on.addons.restored.filter((what) => !(what instanceof PlatformError))).toEqual([]);
  expect(api.localPeer.view().apps.get(on.app)?.uploads.size).toBe(0);
});

/** The downloads that Eve starts and then stalls. */
const DOWNLOADS: readonly (readonly [string, (on: Stage) => Promise<string>])[] = [
  ['a volume', async () => '/kith/apps/blog/volumes/data/backup'],
  ['a database', async () => '/kith/addons/acme-redis-flat-1/dump'],
  [
    'a slug',
    async ({ eve }) => {
      const { body } = await eve('POST', '/apps/blog/slugs', { process_types: { web: 'x' } });
      await fetch(at(body, 'blob', 'url'), { method: 'PUT', body: Buffer.alloc(MUCH) });
      return `/apps/blog/slugs/${at(body, 'id')}/archive`;
    },
  ],
];

test.for(DOWNLOADS)('aborts a download of %s when its token is revoked', async ([, where]) => {
  const on = await stage();
  await using api = on.api;
  const path = await where(on);
  const download = open(on, 'GET', `${api.url}${path}`);
  download.end();
  const [response] = (await once(download, 'response')) as [IncomingMessage];
  expect(response.statusCode).toBe(200);
  revoke(api);
  await eventually(() => api.logged.some((line) => line.includes('download aborted')));
  await expect(text(response)).rejects.toThrow('aborted');
  expect(on.volumes.dropped).toBe(path.includes('volumes') ? 1 : 0);
  expect(
    (await fetch(`${api.url}${path}`, { headers: { authorization: `Bearer ${on.token}` } })).status,
  ).toBe(401);
});

test('upload URLs are valid only as long as the token that requested them', async () => {
  const on = await stage();
  await using api = on.api;
  const urls = await Promise.all(UPLOADS.slice(0, 2).map(([, where]) => where(on)));
  const [, source = ''] = urls[0] ?? [];
  expect((await fetch(source, { method: 'PUT', body: 'x' })).status).toBe(200);
  revoke(api);
  for (const [, url] of urls) {
    const refused = await fetch(url, { method: 'PUT', body: 'x' });
    expect([refused.status, await refused.text()]).toEqual([403, expect.stringContaining(REVOKED)]);
  }
  expect((await fetch(source)).status).toBe(403);
  const build = await api.call('POST', '/apps/blog/builds', { source_blob: { url: source } });
  expect(build).toMatchObject({ status: 403, body: { message: expect.stringContaining(REVOKED) as string } });
});

/** Calls `happens` while a one-off dyno is starting. */
function meanwhile({ localPeer }: Harness, happens: () => void): void {
  const run = localPeer.runOneOff.bind(localPeer);
  localPeer.runOneOff = async (wanted) => {
    const made = await run(wanted);
    happens();
    return made;
  };
}

const CHANGES: readonly (readonly [string, (api: Harness, app: AppId) => void])[] = [
  ['renamed', ({ localPeer }, app) => localPeer.write({ type: 'app.update', app, name: 'diary' }, BY)],
  ['destroyed', ({ localPeer }, app) => localPeer.write({ type: 'app.destroy', app }, BY)],
];

test.for(CHANGES)('can attach to a command whose app is %s during startup', async ([, change]) => {
  const { api, app, eve } = await stage();
  await using _ = api;
  meanwhile(api, () => change(api, app));
  const answer = await eve('POST', '/apps/blog/dynos', { command: 'cat', attach: true });
  expect(answer.status).toBe(201);
  expect(at(answer.body, 'attach_url')).toMatch(/^rendezvous:/);
});

test("disconnects a command when the caller's token is regenerated", async () => {
  const { api, eve } = await stage();
  await using _ = api;
  const token = [...api.localPeer.view().tokens.values()].find(({ user }) => user === EVE)?.token ?? '';
  meanwhile(api, () => api.localPeer.write({ type: 'token.update', token, hash: 'a'.repeat(64) }, BY));
  const { body } = await eve('POST', '/apps/blog/dynos', { command: 'cat', attach: true });
  const path = `/kith/attach/${new URL(at(body, 'attach_url')).pathname.slice(1)}`;
  const headers = { connection: 'Upgrade', upgrade: 'kith-attach' };
  request({ host: '127.0.0.1', port: api.port, path, headers })
    .on('error', () => {})
    .end();
  await eventually(() => api.localPeer.oneOffs[0]?.attach?.destroyed);
});

test('keeps no attach session for a command that exits before its URL is created', async () => {
  const { api, eve } = await stage();
  await using _ = api;
  const run = api.localPeer.runOneOff.bind(api.localPeer);
  api.localPeer.runOneOff = async (wanted) => {
    const made = await run(wanted);
    made.attach?.destroy();
    if (made.attach !== null) await once(made.attach, 'close');
    return made;
  };
  const { body } = await eve('POST', '/apps/blog/dynos', { command: 'cat', attach: true });
  const path = `/kith/attach/${new URL(at(body, 'attach_url')).pathname.slice(1)}`;
  const attempt = request({
    host: '127.0.0.1',
    port: api.port,
    path,
    headers: { connection: 'Upgrade', upgrade: 'kith-attach' },
  });
  attempt.end();
  const [response] = (await once(attempt, 'response')) as [IncomingMessage];
  expect(response.statusCode).toBe(404);
});

test("a browser's download link tells why its transfer broke off", async () => {
  const on = await stage();
  await using api = on.api;
  const begun = Promise.withResolvers<void>();
  async function* damaged(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('the first rows');
    await begun.promise;
    throw new PlatformError('unavailable', 'The dump is damaged');
  }
  on.addons.dump = async () => damaged();
  const wish = { path: '/kith/addons/acme-redis-flat-1/dump', file_name: 'dump' };
  const link = `/kith/downloads/${at((await api.call('POST', '/kith/downloads', wish)).body, 'id')}`;
  const response = await fetch(`${api.url}${link}/file`);
  begun.resolve();
  await expect(response.text()).rejects.toThrow('terminated');
  await eventually(async () => at((await api.call('GET', link)).body, 'state') === 'failed');
  expect(at((await api.call('GET', link)).body, 'error', 'message')).toBe('The dump is damaged');
});
