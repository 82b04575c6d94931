/* The checks that handlers make themselves, because the path names no app or the body asks for more. */
import { Readable } from 'node:stream';
import { text as readText } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { AgentAddons } from '../../../agent/data/addons/agent-addons.ts';
import { Install } from '../../../agent/api/installs/install.ts';
import { OpenStreams } from '../../../agent/api/open-streams.ts';
import { ALL_ROUTES } from '../../../agent/api/resources/all-routes.ts';
import { seesBackupsOf } from '../../../agent/api/resources/backup-schedules.ts';
import { mustFindApp } from '../../../src/api/app.ts';
import { mustBeAllowedCopy } from '../../../src/api/data/copy-access.ts';
import { MARKER_VAR } from '../../../src/lib/settings/compose-marker.ts';
import { PROVIDER_VAR } from '../../../src/lib/databases/servers.ts';
import type { AppId, BackupId, VolumeId } from '../../../src/ids.ts';
import type { DataCopy } from '../../../src/ledger/backups/copy-types.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { PERMISSIONS, type Permission, type Scope } from '../../../src/rights.ts';
import { eventually } from '../../helpers/eventually.ts';
import { addonId, createAddon, settleAddon } from '../../ledger/addon-builders.ts';
import { appId, blobId, createApp, deploy, testSigner } from '../../ledger/builders.ts';
import { theftOf } from '../../ledger/theft-commands.ts';
import { as, letIn, tokenFor } from '../callers.ts';
import { at, NO_BACKUPS, startApi, type Harness } from '../harness.ts';
import { BLANK_RUN } from '../../../src/dynos/jobs/history.ts';

const ANN = 'ann@example.com';
const [VAULT, OWN] = [appId(1), appId(2)];
const [ADDON, TRASHED] = [addonId(1), addonId(2)];
const LIVE = `/kith/file-sources/volume.${VAULT}`;
const REVIEW = { branch: 'red', pipeline: 'line', source_blob: { url: '<source>', version: null } };
const into = (app: string) => ({ path: null, into: { app, name: 'data' } });
const promotion = (from: string, to: string) => ({
  pipeline: { id: 'line' },
  source: { app: { id: from } },
  targets: [{ app: { id: to } }],
});

let api: Harness;
/** Values for the placeholders in the tables. */
const ids: Record<string, string> = {};
const tokens: Record<string, string> = {};

const write = (command: Command) => api.localPeer.write(command, { user: ANN, request: null });

function ask(who: string, line: string, body?: object) {
  const fill = (text: string) => text.replaceAll(/<(\w+)>/g, (_, name: string) => ids[name] ?? '');
  const [method = '', path = ''] = fill(line).split(' ');
  return as(api, tokens[who] ?? '')(method, path, body && fill(JSON.stringify(body)));
}

async function make(line: string, body: object): Promise<unknown> {
  const answer = await ask('admin', line, body);
  if (answer.status >= 300) throw new Error(`${line}: ${JSON.stringify(answer.body)}`);
  return answer.body;
}

const SET_ASIDE = {
  kept: '.kept/a',
  aaaaaaaaaa: `.trash/1-${VAULT}.00000000000000c0`,
  bbbbbbbbbb: `.unclear/${VAULT}/round`,
};

/** Each user has all permissions on the app `own`. On `vault`, the user `no-deploy` lacks only that one, and so on. */
beforeAll(async () => {
  const content = () => Readable.from([Buffer.from('content')]);
  api = await startApi({
    fileBrowser: {
      search: async (sources: readonly unknown[]) => ({
        files: [],
        searched: sources.length,
        unsearched: [],
      }),
      read: async () => ({ isArchive: false, bytes: null, out: content() }),
      write: (_source: unknown, _asked: unknown, body: Readable) => readText(body),
    } as never,
    backups: { ...NO_BACKUPS, read: content },
    keptData: {
      list: async ({ id }: { id?: string }) => ({
        copies: Object.entries(SET_ASIDE)
          .map(([key, folder]) => ({
            kind: 'disk',
            id: key,
            folder,
            path: folder,
            engine: null,
            peer: api.localPeer.self,
          }))
          .filter((copy) => copy.id === (id ?? copy.id)),
        silent: [],
      }),
      load: async () => {},
    } as never,
    histories: { survey: async () => ({ spans: [], faults: ['Cannot read /mnt/nas'] }) } as never,
    metrics: {
      readings: async () => new Map(),
      history: async () => new Map([[api.localPeer.self, []]]),
      traffic: async () => new Map(),
      errorRates: async () => new Map(),
      knownErrorRates: () => new Map(),
    },
  });
  const { self } = api.localPeer;
  api.localPeer.announce({ runtime: 'docker', format: FORMAT });
  tokens['admin'] = api.token;
  for (const scope of ['read', 'write-protected'] as const)
    tokens[scope] = tokenFor(api, ANN, { scopes: [scope] });
  for (const name of ['line', 'other']) await make('POST /pipelines', { name });
  await make('POST /pipelines/line/review-app-config', {});
  for (const [n, name] of [
    [2, 'own'],
    [1, 'vault'],
  ] as const) {
    const [app, volume, copy] = [appId(n), appId(n) as string as VolumeId, `00000000000000c${n}`];
    write(createApp(n, name));
    write(deploy('one', n));
    write({ type: 'volume.create', app, volume, name: 'data', place: { peer: self, copy } });
    write({ type: 'volume.ready', app, volume, by: self, copy });
    write({ type: 'volume.mount', app, volume, mount: { process: 'web', path: '/app/files' } });
    write({
      type: 'volume.backup',
      app,
      volume,
      backup: `0000000${n}` as BackupId,
      kept: { archive: blobId(name), bytes: 1, peer: self },
    });
    ids['coupling'] = at(
      await make('POST /pipeline-couplings', { app, pipeline: 'line', stage: 'staging' }),
      'id',
    );
    await make(`PUT /kith/apps/${name}/service-names`, { group: 'both', services: [] });
    await make(`PATCH /apps/${name}/config-vars`, {
      [MARKER_VAR]: JSON.stringify({ project: 'both', service: name }),
    });
  }
  for (const n of [1, 2, 3]) {
    write(createAddon(n, { as: `REDIS_${n}` }));
    write(settleAddon(n, 'provisioned', {}));
    ids['attachment'] = at(
      await make('POST /addon-attachments', {
        app: n === 1 ? 'own' : 'vault',
        addon: addonId(n),
        name: `CACHE_${n}`,
      }),
      'id',
    );
  }
  write({ type: 'addon.destroy', app: VAULT, addon: TRASHED, force: true, reason: null });
  write({
    type: 'addon.dump',
    app: VAULT,
    addon: TRASHED,
    stored: { archive: blobId('dump'), bytes: 1 },
    fault: null,
  });
  write(settleAddon(2, 'deprovisioned'));
  ids['source'] = at(await make('POST /sources', {}), 'source_blob', 'put_url');
  await fetch(ids['source'], { method: 'PUT', body: 'a tar ball' });
  const review = await make('POST /review-apps', REVIEW);
  ids['review'] = at(review, 'id');
  for (const lacking of PERMISSIONS) {
    const user = `no-${lacking}`;
    tokens[user] = tokenFor(api, user, { role: lacking === 'view' ? 'collaborator' : 'member' });
    letIn(api, OWN, user, PERMISSIONS);
    if (lacking === 'view') continue;
    for (const app of [VAULT, at(review, 'app', 'id') as AppId])
      letIn(
        api,
        app,
        user,
        PERMISSIONS.filter((each) => each !== lacking),
      );
  }
  tokens['member'] = tokenFor(api, 'member', { role: 'member' });
  tokens['stranger'] = tokenFor(api, 'stranger', { role: 'collaborator' });
  tokens['guest'] = tokenFor(api, 'guest', { role: 'collaborator' });
  letIn(api, VAULT, 'guest', PERMISSIONS);
  letIn(api, OWN, 'guest', ['view']);
  ids['promotion'] = at(await make('POST /pipeline-promotions', promotion(VAULT, OWN)), 'id');
  await make('POST /kith/apps/vault/ports', { type: 'worker' });
  await make('POST /kith/apps/vault/published-ports', { type: 'web', port: 8096 });
});

afterAll(() => api[Symbol.asyncDispose]());

test.for<[Permission, string, object?]>([
  ['manage', 'PATCH /apps/vault', { name: 'taken' }],
  ['operate', 'PATCH /apps/vault', { maintenance: true }],
  ['manage', 'DELETE /apps/vault/collaborators/guest'],
  ['manage', 'POST /account/app-transfers', { app: 'vault', recipient: ANN }],
  ['operate', 'PATCH /apps/vault/formation/web', { quantity: 2 }],
  ['deploy', 'PATCH /apps/vault/formation/web', { docker_image: `sha256:${blobId('image')}` }],
  ['operate', 'POST /addon-attachments', { app: 'own', addon: addonId(3) }],
  ['operate', 'DELETE /addon-attachments/<attachment>'],
  ['operate', `PATCH /apps/own/addons/${ADDON}`, { name: 'taken' }],
  ['operate', `GET /addons/${ADDON}/sso`],
  ['deploy', `GET /addons/${ADDON}/config`],
  ['deploy', `GET /kith/addons/${ADDON}/dump`],
  ['deploy', `GET /kith/addons/${ADDON}/counts`],
  ['operate', `PUT /kith/addons/${ADDON}/dump`],
  ['operate', `PUT /kith/addons/${ADDON}/data`],
  ['operate', `GET /kith/addons/${ADDON}/connections`],
  ['operate', `DELETE /kith/addons/${ADDON}/outliers`],
  ['operate', `PATCH /kith/addons/${ADDON}/redis`, { maxmemory_policy: 'noeviction' }],
  ['operate', `POST /kith/addons/${ADDON}/actions/rotate`],
  ['operate', `POST /kith/addons/${ADDON}/actions/separate`],
  ['operate', `POST /kith/addons/${ADDON}/actions/killall`],
  ['operate', `POST /kith/addons/${ADDON}/actions/rollback`, { to: 'now' }],
  ['deploy', `POST /kith/addons/${ADDON}/actions/rollback`, { to: 'now', into: addonId(3) }],
  ['operate', `DELETE /apps/own/addons/${ADDON}`],
  ['operate', `POST /kith/addon-trash/${TRASHED}/actions/restore`, { app: 'own' }],
  ['operate', `DELETE /kith/addon-trash/${TRASHED}`],
  ['operate', 'GET /kith/copies/00000001/file'],
  ['operate', 'POST /kith/copies/00000001/restore', { into: into('own').into }],
  ['operate', 'POST /kith/copies/00000002/restore', { into: into('vault').into }],
  ['operate', 'GET /kith/file-sources?app=vault'],
  ['operate', `GET ${LIVE}/content?path=a`],
  ['operate', `PUT ${LIVE}/content?path=a`, {}],
  [
    'operate',
    `POST /kith/file-sources/trash.peer.1700000000000-${OWN}.00000000000000c2/restore`,
    into('vault'),
  ],
  ['operate', 'POST /kith/apps/own/volumes/data/shares', { app: 'vault', type: 'web', path: '/app/data' }],
  ['operate', 'POST /pipeline-couplings', { app: 'vault', pipeline: 'line', stage: 'staging' }],
  ['operate', 'PATCH /pipeline-couplings/<coupling>', { stage: 'production' }],
  ['operate', 'DELETE /pipeline-couplings/<coupling>'],
  ['deploy', 'POST /pipeline-promotions', promotion(VAULT, OWN)],
  ['deploy', 'POST /pipeline-promotions', promotion(OWN, VAULT)],
  ['manage', 'DELETE /review-apps/<review>'],
  ['deploy', 'GET /kith/projects/both/revisions/1'],
  ['deploy', 'POST /kith/projects/both/revisions', { source: null, via: 'cli', status: 'succeeded' }],
  ['deploy', 'PATCH /kith/projects/both/revisions/1', { status: 'succeeded' }],
  ['deploy', 'POST /kith/apps/own/updates/checks'],
  ['deploy', 'POST /kith/apps/own/restore-points', { reason: 'update' }],
  ['operate', 'POST /kith/apps/own/restore-points', { reason: 'update' }],
  ['deploy', 'PATCH /kith/apps/own/restore-points/a', { outcome: 'failed' }],
  ['operate', 'POST /kith/apps/own/restore-points/a/returns', {}],
  ['operate', 'PATCH /kith/apps/own/routing', { rules: { 'path:/a': 'vault' } }],
  ['operate', 'DELETE /kith/apps/vault/service-names'],
])('needs %s on the app that it affects: %s', async ([permission, line, body]) => {
  expect((await ask(`no-${permission}`, line, body)).body).toMatchObject({
    message: expect.stringContaining(`permission to ${permission} the app`),
  });
});

test.for<[string, string, object?]>([
  ['guest', 'POST /addon-attachments', { app: 'own', addon: addonId(3) }],
  ['guest', `POST /kith/addon-trash/${TRASHED}/actions/restore`, { app: 'own' }],
  ['guest', 'POST /review-apps', REVIEW],
  ['no-manage', 'POST /review-apps', { ...REVIEW, pipeline: 'other' }],
  ['no-manage', 'POST /pipeline-couplings', { app: 'own', pipeline: 'other', stage: 'staging' }],
  ['no-manage', 'PATCH /pipelines/line', {}],
  ['no-manage', 'DELETE /pipelines/other'],
  ['no-manage', 'POST /pipeline-transfers', { pipeline: 'line', new_owner: { id: ANN } }],
  ['no-manage', 'GET /pipelines/line/stage/review/config-vars'],
  ['no-manage', 'POST /pipelines/line/review-app-config', {}],
  ['no-manage', 'PATCH /pipelines/line/review-app-config', {}],
  ['no-manage', 'DELETE /pipelines/line/review-app-config'],
  ['no-manage', 'PATCH /pipelines/line/stage/review/config-vars', { A: 'b' }],
  ['admin', `PATCH /addons/${ADDON}/config`, { config: [] }],
  ['admin', `POST /addons/${ADDON}/actions/provision`],
  ['admin', `POST /addons/${ADDON}/actions/deprovision`],
  ['stranger', 'GET /kith/events?app=vault'],
  ['stranger', 'GET /kith/events?app=none'],
  ['stranger', 'GET /apps/none'],
  ['stranger', 'GET /app-setups/<review>'],
  ['member', 'POST /review-apps', REVIEW],
])('refuses the user %s, and writes nothing: %s', async ([who, line, body]) => {
  const before = api.localPeer.view();
  expect(await ask(who, line, body)).toMatchObject({ body: { id: 'forbidden' } });
  expect(api.localPeer.view() === before).toBe(true);
});

const image = '127.0.0.1:1/a';
const privileges = [{ kind: 'capability', name: 'SYS_NICE' }];

test.for<[string, object]>([
  ['PATCH /kith/apps/own/containers/web', { root: true }],
  ['PATCH /kith/apps/own/containers/web', { privileges }],
  ['PUT /kith/apps/own/formation/web/pin', { peer: '~', devices: ['/dev/ttyUSB0'] }],
  ['POST /kith/apps/own/image/deploys', { image, root: true }],
  ['POST /kith/apps/own/image/deploys', { image, privileges }],
  ['POST /kith/apps/own/image/deploys', { image, auto_update: true, back_up_first: true }],
])('needs an admin with a global token: %s %j', async ([line, body]) => {
  for (const who of ['no-manage', 'write-protected']) expect((await ask(who, line, body)).status).toBe(403);
});

test('a search of all apps reads only those that the user may operate', async () => {
  const line = 'GET /kith/file-search?name=a';
  expect((await ask('admin', line)).body).toMatchObject({ searched: 6 });
  expect((await ask('no-operate', line)).body).toMatchObject({ searched: 2, unsearched: [] });
});

test("only an admin's first image may get root without asking", async () => {
  const pull = vi.fn<(wanted: { root?: unknown }) => never>(() => {
    throw new Error('No images here');
  });
  await using other = await startApi({ images: { pull } as never });
  letIn(other, await other.deployedApp(), 'bob', ['deploy']);
  for (const token of [
    tokenFor(other, 'bob', { role: 'member' }),
    tokenFor(other, ANN, { scopes: ['write'] }),
    other.token,
  ])
    await as(other, token)('POST', '/kith/apps/blog/image/deploys', { image });
  expect(pull.mock.calls.map(([{ root }]) => root)).toEqual([undefined, undefined, 'auto']);
});

test('an install belongs to its user, and only an admin with a global token consents to its privileges', async () => {
  using _ = vi
    .spyOn(Install.prototype, 'run')
    .mockResolvedValue({ status: 'asking', question: { type: 'consent' } } as never);
  for (const who of ['no-manage', 'write-protected']) {
    const { body } = await ask(who, 'POST /kith/installs', {
      name: who,
      source: { type: 'compose', file: 'services: {}' },
    });
    const path = `/kith/installs/${at(body, 'id')}`;
    await eventually(async () => at((await ask(who, `GET ${path}`)).body, 'status') === 'asking');
    expect((await ask('no-deploy', `GET ${path}`)).status).toBe(404);
    expect((await ask(who, `POST ${path}/answer`, { yes: true })).status).toBe(403);
  }
});

test.for<[string, object?]>([
  [`GET /addons/${ADDON}`],
  ['GET /addon-attachments/<attachment>'],
  ['POST /actions/addons/resolve', { addon: ADDON }],
  ['POST /actions/addon-attachments/resolve', { addon_attachment: '<attachment>' }],
  [`GET ${LIVE}`],
  ['GET /kith/projects/both'],
  ['GET /pipelines/line'],
  ['GET /pipeline-couplings/<coupling>'],
  ['GET /pipeline-promotions/<promotion>'],
  ['GET /review-apps/<review>'],
  ['GET /users/guest'],
])('does not exist for a user without apps: %s', async ([line, body]) => {
  expect([(await ask('admin', line, body)).status, (await ask('stranger', line, body)).status]).toEqual([
    200, 404,
  ]);
});

test('no list names an app that the user may not view', async () => {
  const paths = ALL_ROUTES.flatMap(({ endpoint: { method, needs, path } }) =>
    method === 'GET' && needs === 'user' && !/:|openapi|schema|catalogue/.test(path) ? path : [],
  );
  const shown = async (who: string, line: string, body?: object) =>
    JSON.stringify((await ask(who, line, body)).body);
  for (const path of [...paths, '/kith/metrics?apps=true', '/users/guest/apps'])
    expect.soft(await shown('stranger', `GET ${path}`), path).not.toContain('vault');
  expect.soft(await shown('stranger', 'POST /filters/apps', { in: { id: [VAULT] } })).toBe('[]');
  expect.soft(await shown('no-view', 'GET /pipelines/line/review-apps')).toBe('[]');
  for (const path of [
    '/pipelines/line/latest-releases',
    '/kith/projects/both',
    '/kith/apps/own/updates',
    `/apps/own/addons/${addonId(3)}`,
  ])
    expect.soft(await shown('no-view', `GET ${path}`), path).not.toContain('vault');
});

/** Which of these users find `secret` in the answer. */
async function whoSees(users: readonly string[], secret: string, line: string, body?: object) {
  const answers = await Promise.all(users.map((who) => ask(who, line, body)));
  return users.filter((_, index) => JSON.stringify(answers[index]?.body).includes(secret));
}

test.for([
  ['/metrics', 'kith_host_up'],
  ['/kith/metrics', 'disk_total_mib'],
] as const)('%s shows no host to a collaborator', async ([path, secret]) => {
  expect(await whoSees(['member', 'guest'], secret, `GET ${path}`)).toEqual(['member']);
});

test('an import is listed only for users of its app', async () => {
  const source = { id: 'origin', name: 'origin', platform: 'heroku' };
  await make('PUT /kith/apps/vault/import', { source, stage: 'done', addons: {}, progress: '' });
  expect(await whoSees(['guest', 'stranger'], 'origin', 'GET /kith/imports')).toEqual(['guest']);
});

test("an add-on's sign-on URL needs operate and a protected scope", async () => {
  using _ = vi.spyOn(AgentAddons.prototype, 'ssoUrl').mockReturnValue('https://example.com/sso');
  expect(await whoSees(['guest', 'no-operate', 'read'], '/sso', `GET /addons/${ADDON}`)).toEqual(['guest']);
});

test('a collaborator learns neither where backups are nor where the history is', async () => {
  const { self: peer } = api.localPeer;
  const target = { type: 'directory', peer, path: '/mnt/nas' } as const;
  const subject = { type: 'volume', app: VAULT, name: 'data' } as const;
  const schedule = {
    id: '0000000a',
    subject,
    target,
    cron: '0 3 * * *',
    zone: 'UTC',
    keep: 2,
    passphrase: null,
    isEnded: false,
  };
  write({ type: 'backup.schedule', schedule });
  const file = { name: 'kith-file', sha256: blobId('file'), bytes: 1, gaps: 0, passphrase: null };
  write({
    type: 'backup.run',
    outcome: { schedule: schedule.id, attempts: 1, peer, at: Date.now(), file, error: null },
  });
  write(createAddon(4, { as: 'DATABASE', service: 'kith-postgresql', prefix: 'DATABASE', willSet: [] }));
  write(settleAddon(4, 'provisioned', {}));
  write({ type: 'history.set', app: OWN, wish: { isOn: true, target, days: 7, budgetMiB: null } });
  using _ = vi.spyOn(AgentAddons.prototype, 'serverApp').mockReturnValue(OWN);
  const addon = `/kith/addons/${addonId(4)}`;
  for (const [line, body] of [
    ['GET /kith/data', undefined],
    [`GET ${addon}/history`, undefined],
    [`POST ${addon}/actions/rollback`, { to: '2020-01-01T00:00:00Z' }],
  ] as const)
    expect.soft(await whoSees(['admin', 'guest'], target.path, line, body), line).toEqual(['admin']);
});

test("a folder on a host's disk needs the rights of the file browser, and only admins delete it", async () => {
  const listed = async (user: string) =>
    ((await ask(user, 'GET /kith/copies/others')).body as { copies: { id: string }[] }).copies
      .map(({ id }) => id)
      .filter((id) => id in SET_ASIDE);
  expect(await Promise.all(['admin', 'guest', 'no-operate', 'read'].map(listed))).toEqual([
    Object.keys(SET_ASIDE),
    ['aaaaaaaaaa'],
    [],
    [],
  ]);
  const into = { app: 'own', name: 'data' };
  const answers = await Promise.all([
    ask('no-operate', 'GET /kith/copies/aaaaaaaaaa/file'),
    ask('no-operate', 'POST /kith/copies/aaaaaaaaaa/restore', { into }),
    ask('guest', 'GET /kith/copies/bbbbbbbbbb/file'),
    ask('guest', 'POST /kith/copies/aaaaaaaaaa/restore', { into }),
    ask('guest', 'DELETE /kith/backups/aaaaaaaaaa'),
  ]);
  expect(answers.map(({ status }) => status)).toEqual([404, 404, 404, 403, 403]);
});

test('kept data goes neither over its original nor to another app', async () => {
  write(createAddon(5, { app: OWN }));
  write({ ...settleAddon(5, 'provisioned', {}), app: OWN } as Command);
  const load = async (n: number) =>
    (await ask('admin', 'POST /kith/kept-copies/kept/actions/load', { addon: ADDON, into: addonId(n) }))
      .status;
  expect([await load(1), await load(5), await load(3)]).toEqual([422, 422, 200]);
});

test('If-Match tells nothing about what the caller may not read', async () => {
  // Today, each user who may change a resource may also read it.
  const { endpoint } = ALL_ROUTES.find(
    (each) => each.endpoint.method === 'GET' && each.endpoint.path === '/apps/:app',
  )!;
  const { needs } = endpoint;
  onTestFinished(() => void Object.assign(endpoint, { needs }));
  const headers = { authorization: `Bearer ${tokens['guest'] ?? ''}`, 'if-match': '"guess"' };
  const change = async () => (await api.call('PATCH', '/apps/vault', {}, headers)).status;
  expect(await change()).toBe(412);
  Object.assign(endpoint, { needs: 'admin' });
  expect(await change()).toBe(403);
});

test.for<[string, object?]>([
  [`GET ${LIVE}/content?path=a`],
  [`PUT ${LIVE}/content?path=a`, {}],
  ['GET /kith/copies/00000001/file'],
  ['PUT /kith/slug-transfers/own', {}],
  ['PUT /kith/stacks/auto', {}],
  [`POST /v2/own/web/blobs/uploads/?digest=sha256:${blobId('[]')}`, []],
])('a transfer ends if its token is revoked after the first check: %s', async ([line, body]) => {
  tokens['brief'] = tokenFor(api, 'brief', { role: 'admin' });
  using _ = vi.spyOn(OpenStreams.prototype, 'watch').mockImplementationOnce(function (
    this: OpenStreams,
    grant,
  ) {
    for (const { token, user, revoked } of api.localPeer.view().tokens.values())
      if (user === 'brief' && !revoked) write({ type: 'token.revoke', token });
    return this.watch(grant);
  });
  expect(JSON.stringify((await ask('brief', line, body)).body)).toContain('the token was revoked');
});

test('only users who see the whole cluster see its backups', () => {
  const sees = (role: string, subject: object) =>
    seesBackupsOf(
      { view: () => api.localPeer.view(), caller: { user: 'eve', role } } as never,
      { subject } as never,
    );
  for (const subject of [{ type: 'cluster' }, { type: 'volume', app: VAULT }])
    expect([sees('viewer', subject), sees('collaborator', subject)]).toEqual([true, false]);
});

test("mounts another app's layer only for a user who may deploy that app", async () => {
  const digest = `sha256:${blobId('{}')}`;
  await make(`POST /v2/vault/web/blobs/uploads/?digest=${digest}`, {});
  const mount = async (who: string) =>
    (await ask(who, `POST /v2/own/web/blobs/uploads/?mount=${digest}&from=vault/web`)).status;
  expect([await mount('no-deploy'), await mount('no-manage')]).toEqual([202, 201]);
});

test("a project's files are not trusted once another member has changed them", async () => {
  await ask('no-manage', 'POST /kith/projects/both/revisions', {
    source: null,
    via: 'cli',
    status: 'succeeded',
  });
  expect((await ask('no-manage', 'GET /kith/projects/both/revisions/1')).body).toHaveProperty(
    'is_trusted',
    true,
  );
  expect((await ask('admin', 'GET /kith/projects/both/revisions/1')).body).toHaveProperty(
    'is_trusted',
    false,
  );
});

test.for<[string, string, Scope, string]>([
  ['scheduled', 'guest', 'global', 'must be an admin'],
  ['manual', 'guest', 'write', 'The scope'],
  ['dump', 'no-deploy', 'global', 'permission to deploy'],
  ['trash', 'no-deploy', 'global', 'permission to deploy'],
])('operate is not enough to take a %s copy to another app', ([kind, user, scope, message]) => {
  const view = api.localPeer.view();
  const copy = { kind, subject: { type: 'database', app: VAULT } } as unknown as DataCopy;
  expect(() =>
    mustBeAllowedCopy(
      view,
      { user, role: 'member', scopes: [scope], token: null },
      copy,
      mustFindApp(view, OWN),
    ),
  ).toThrow(message);
});

test('saves no URL in a network that is not allowed', async () => {
  await using other = await startApi();
  other.localPeer.announce({ format: FORMAT });
  await other.deployedApp();
  const url = `${other.url}/a/b`;
  const drain = at((await other.call('POST', '/apps/blog/log-drains', { url: `${url}/c` })).body, 'id');
  other.localPeer.write(
    { type: 'network.allow', network: '127.0.0.1', isAllowed: false },
    { user: ANN, request: null },
  );
  for (const [method, path, body] of [
    ['POST', '/apps/blog/log-drains', { url }],
    ['PUT', `/apps/blog/log-drains/${drain}`, { url }],
    ['PUT', '/kith/apps/blog/repository', { url }],
    ['POST', '/kith/notifications', { url }],
    ['PUT', '/kith/acme/dns', { zones: ['example.com'], webhook_url: url }],
    ['PATCH', '/kith/apps/blog/routing', { rules: { 'forward-auth': url } }],
    ['POST', '/app-setups', { source_blob: { url } }],
  ] as const)
    expect
      .soft(JSON.stringify((await other.call(method, path, body)).body), path)
      .toContain('networks:allow');
});

test("a repository's webhook secret needs deploy and a protected scope, and ends with a theft", async () => {
  const secret = at(
    await make('PUT /kith/apps/vault/repository', { url: `${api.url}/a/b.git`, branch: 'main' }),
    'webhook',
    'secret',
  );
  await make('POST /apps/vault/log-drains', { url: api.url.replace('//', `//user:${secret}@`) });
  for (const who of ['no-deploy', 'read'])
    for (const path of ['/kith/apps/vault/repository', '/apps/vault/log-drains'])
      expect(JSON.stringify((await ask(who, `GET ${path}`)).body)).not.toContain(secret);
  const hook = async (token: string) =>
    (await api.call('POST', `/kith/webhooks/${VAULT}`, {}, { 'x-gitlab-token': token })).status;
  expect(await hook(secret)).toBeLessThan(300);
  expect(await hook('wrong')).toBe(401);
  const { peer } = testSigner(1);
  write({ type: 'member.admit', peer, invite: null, name: 'cellar' });
  for (const command of theftOf(peer, 'a'.repeat(16))) write(command);
  expect(await hook(secret)).toBe(401);
});

test("a database server's output is hidden from users who may only view it", async () => {
  await make('PATCH /apps/own/config-vars', { [PROVIDER_VAR]: 'acme' });
  api.logs.append({ app: OWN, source: 'app', process: 'web.1', timeUs: 1, text: 'a query' });
  const read = async (who: string) =>
    (await fetch(at((await ask(who, 'POST /apps/own/log-sessions', {})).body, 'logplex_url'))).text();
  expect(await read('no-manage')).toContain('a query');
  expect(await read('guest')).toContain('(hidden');
  const lastLines = async (who: string) => (await ask(who, 'GET /kith/apps/own/releases/1/last-lines')).body;
  expect(await lastLines('no-manage')).toMatchObject({ lines: ['secret row'] });
  expect(await lastLines('guest')).toEqual({ dyno: null, lines: [] });

  const lines = ['secret row'];
  const crash = { id: 'one', app: OWN, host: api.localPeer.self, process: 'web.1', text: 'exited', lines };
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(api.services.endings, 'failures').mockResolvedValue([
    { ...crash, kind: 'exit', count: 1, firstAt: 0, lastAt: Date.now() },
  ]);
  vi.spyOn(api.services.endings, 'runLines').mockResolvedValue(new Map([['one', lines]]));
  vi.spyOn(api.services.jobs, 'runsOf').mockReturnValue([
    { ...BLANK_RUN, id: 'one', state: 'failed', tick: 0, lastTick: 0 },
  ]);
  const job = at(await make('POST /kith/apps/own/jobs', { schedule: '@daily', command: 'true' }), 'id');
  for (const path of ['crashes', `jobs/${job}`]) {
    const shown = async (who: string) => JSON.stringify((await ask(who, `GET /kith/apps/own/${path}`)).body);
    expect(await shown('no-manage')).toContain('secret row');
    expect(await shown('guest')).toContain('"one"');
    expect(await shown('guest')).not.toContain('secret row');
  }
  await make(`DELETE /kith/apps/own/jobs/${job}`, {});
});

test('an app that equals root takes neither a command nor a release from a member', async () => {
  const app = await api.deployedApp('rooted');
  letIn(api, app, 'no-manage', PERMISSIONS);
  await make('PATCH /kith/apps/rooted/containers/web', { privileges: [{ kind: 'privileged' }] });
  expect((await ask('no-manage', 'POST /apps/rooted/dynos', { command: 'ls' })).status).toBe(403);
  expect(() =>
    api.localPeer.write({ ...deploy('two'), app } as Command, { user: 'no-manage', request: null }),
  ).toThrow('equal root');
});
