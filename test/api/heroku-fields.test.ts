import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { ALL_ROUTES } from '../../agent/api/resources/all-routes.ts';
import { Router } from '../../agent/api/router.ts';
import { Acme } from '../data/addons/acme.ts';
import { startPlatform } from '../data/addons/platform.ts';
import { certificateFor } from '../helpers/certificates.ts';
import { eventually } from '../helpers/eventually.ts';
import { at, startApi, type Answer, type Harness } from './harness.ts';
import { HEROKU_FIELDS } from './heroku-schema.ts';

const router = new Router(ALL_ROUTES);
const WARNING = 'x-heroku-warning';
const SOURCE = 'a tar ball';
const CHECKSUM = `SHA256:${createHash('sha256').update(SOURCE).digest('hex')}`;
const WRONG_CHECKSUM = `SHA256:${'0'.repeat(64)}`;
/** Kith sends no mail. */
const WITHOUT_RESULT = / silent$/;

/** The names of all fields in a body, at any depth. */
function fieldsOf(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((each) => fieldsOf(each, path));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => [path + key, ...fieldsOf(inner, `${path}${key}.`)]);
}

/** Sends requests, and lists the fields of Heroku's schema that none of them has tried. */
function prober(api: Harness) {
  const untried = new Set(HEROKU_FIELDS.filter((field) => !WITHOUT_RESULT.test(field)));
  const send = (line: string, body: object): Promise<Answer> => {
    const [method = '', path = ''] = line.split(' ');
    const { endpoint } = router.match(method, path)!.route;
    for (const field of fieldsOf(body)) untried.delete(`${method} ${endpoint.path} ${field}`);
    return api.call(method, path, body);
  };
  return {
    untried,
    /**
     * The answer and a later read must both match `shows`, and the warning must name exactly the fields in `warns`.
     * @param read `ID` stands for the id in the answer
     */
    async takes(
      this: void,
      line: string,
      body: object,
      shows: object,
      read: string | null,
      warns: string[] = [],
    ) {
      const answer = await send(line, body);
      expect(answer, line).toMatchObject({ status: expect.toSatisfy((status) => status < 300), body: shows });
      const named = [...(answer.headers.get(WARNING) ?? '').matchAll(/"(.*?)"/g)].map(([, name]) => name);
      expect(new Set(named), line).toEqual(new Set(warns));
      const id = (answer.body as { id?: string }).id ?? '';
      if (read !== null)
        expect((await api.call('GET', read.replace('ID', id))).body, read).toMatchObject(shows);
      return { id, body: answer.body };
    },
    async refuses(this: void, line: string, body: object) {
      expect((await send(line, body)).status, line).toBeOneOf([404, 422, 423]);
    },
  };
}

type Story = ReturnType<typeof prober> & { api: Harness; acme: Acme };

async function sourceUrl(api: Harness): Promise<string> {
  const { body } = await api.call('POST', '/sources');
  await fetch(at(body, 'source_blob', 'put_url'), { method: 'PUT', body: SOURCE });
  return at(body, 'source_blob', 'get_url');
}

const appNamed = (api: Harness, name: string) =>
  [...api.localPeer.view().apps.values()].find((app) => app.name === name)!;

async function apps({ api, takes, refuses }: Story) {
  const shop = { name: 'shop', region: 'eu', stack: 'heroku-22', feature_flags: ['fast'] };
  const shown = {
    name: 'shop',
    region: { name: 'eu' },
    build_stack: { name: 'heroku-22' },
    organization: null,
  };
  const { id } = await takes('POST /apps', shop, shown, '/apps/ID', ['feature_flags', 'heroku-22']);
  await takes('PATCH /apps/shop', { build_stack: 'heroku-22' }, shown, '/apps/ID');
  const change = { name: 'store', maintenance: true };
  await takes(
    'PATCH /apps/shop',
    { ...change, build_stack: 'heroku-24' },
    { ...change, build_stack: { name: 'heroku-24' } },
    '/apps/ID',
  );
  await takes('POST /filters/apps', { in: { id: [id] } }, [{ name: 'store' }], null);
  await takes(
    'PATCH /apps/store/features/log-runtime-metrics',
    { enabled: true },
    { enabled: true },
    '/apps/store/features/ID',
  );

  const inner = { name: 'inner', internal_routing: true };
  await takes(
    'POST /teams/apps',
    { ...inner, team: 'attic', region: 'oregon', space: 'corp', stack: 'container' },
    {
      ...inner,
      organization: { name: 'attic' },
      region: { name: 'oregon' },
      space: { name: 'corp' },
      build_stack: { name: 'container' },
    },
    '/teams/apps/ID',
    ['space'],
  );
  expect(appNamed(api, 'inner').routing.get('allow')).toBe('home,dynos');
  await takes('POST /teams/apps', { team: 'attic', personal: true }, { organization: null }, '/apps/ID');
  await refuses('POST /teams/apps', { locked: true });
  await refuses('PATCH /teams/apps/inner', { locked: true });
}

async function people({ takes, refuses }: Story) {
  await takes('PATCH /account', { allow_tracking: true, beta: true }, {}, null, ['allow_tracking', 'beta']);
  await refuses('PATCH /account', { name: 'Someone' });
  const member = (role: string) =>
    [
      { email: 'di@example.com', role, federated: true },
      { email: 'di@example.com', role },
    ] as const;
  await takes('PUT /teams/attic/members', ...member('viewer'), null, ['federated']);
  const di = await takes('PATCH /teams/attic/members', ...member('member'), null, ['federated']);
  const user = { email: 'di@example.com' };
  await takes('POST /apps/blog/collaborators', { user: di.id }, { user }, '/apps/blog/collaborators/ID');
  const path = '/teams/apps/blog/collaborators';
  const cy = { user: { email: 'cy@example.com' }, permissions: [{ name: 'view' }] };
  const { id } = await takes(
    `POST ${path}`,
    { user: 'cy@example.com', permissions: ['view'] },
    cy,
    `${path}/ID`,
  );
  const permissions = [{ name: 'view' }, { name: 'deploy' }];
  await takes(`PATCH ${path}/${id}`, { permissions: ['view', 'deploy'] }, { permissions }, `${path}/ID`);
  await takes('PATCH /teams/apps/inner', { owner: user.email }, { owner: user }, '/apps/ID');
  await takes(
    'POST /account/app-transfers',
    { app: 'store', recipient: di.id },
    { app: { name: 'store' }, recipient: user },
    '/account/app-transfers/ID',
  );

  const ci = { description: 'CI', scope: ['read'] };
  const token = await takes(
    'POST /oauth/authorizations',
    { ...ci, expires_in: 600, client: 'x' },
    ci,
    '/oauth/authorizations/ID',
    ['client'],
  );
  expect(token.body).toMatchObject({ access_token: { expires_in: expect.any(Number) } });
  await takes(
    `PATCH /oauth/authorizations/${token.id}`,
    { description: 'CD' },
    { description: 'CD' },
    '/oauth/authorizations/ID',
  );
  await refuses(`PATCH /oauth/authorizations/${token.id}`, { client: { id: 'x', secret: 'y' } });
}

async function dynos({ api, takes }: Story) {
  const sizes = (await api.call('GET', '/dyno-sizes')).body;
  const [id, size] = [at(sizes, 3, 'id'), at(sizes, 3, 'name')];
  const path = '/apps/blog/formation';
  await takes(
    `PATCH ${path}/web`,
    { quantity: 2, dyno_size: { name: 'private-m' } },
    { quantity: 2, size: 'Private-M' },
    `${path}/ID`,
  );
  expect([...appNamed(api, 'blog').formation.values()]).toMatchObject([{ size: 'Performance-M' }]);
  await takes(`PATCH ${path}/web`, { dyno_size: { id } }, { size, dyno_size: { id } }, `${path}/ID`);
  await takes(`PATCH ${path}/web`, { quantity: 1, dyno_size: { id: 'other' } }, { size }, null, [
    'dyno_size',
  ]);
  const updates = [
    { type: 'web', quantity: 1, dyno_size: { name: 'hobby' } },
    { type: 'worker', dyno_size: { id } },
  ];
  await takes(`PATCH ${path}`, { updates }, [{ quantity: 1, size: 'Hobby' }, { size }], path);

  const run = { command: 'date', type: 'worker', size: 'Standard-2X' };
  await takes(
    'POST /apps/blog/dynos',
    { ...run, attach: true, force_no_tty: true, env: { A: '1' }, time_to_live: 7 },
    { attach_url: expect.any(String) },
    null,
  );
  expect(api.localPeer.oneOffs[0]?.request).toMatchObject({
    ...run,
    env: { A: '1' },
    attach: { tty: null },
    ttlMs: 7_000,
  });

  const app = appNamed(api, 'blog').id;
  for (const [source, process] of [
    ['app', 'web.1'],
    ['app', 'web.2'],
    ['heroku', 'web.2'],
    ['app', 'worker.1'],
  ] as const)
    api.logs.append({ app, source, process, text: 'hello' });
  const linesOf = async (query: object) => {
    const { body } = await takes('POST /apps/blog/log-sessions', { tail: false, ...query }, {}, null);
    const response = await fetch(at(body, 'logplex_url'), { headers: { accept: 'text/plain' } });
    return (await response.text()).replace(/^\S+ /gm, '');
  };
  expect(await linesOf({ type: 'web', source: 'app', lines: 1 })).toBe('app[web.2]: hello\n');
  expect(await linesOf({ dyno_name: 'web.1' })).toBe('app[web.1]: hello\n');
  const drain = { url: 'syslog://127.0.0.1:5514' };
  await takes('POST /apps/blog/log-drains', drain, drain, '/apps/blog/log-drains/ID');
}

async function domains({ takes }: Story) {
  const pair = async (line: string) => {
    const { cert, key } = await certificateFor('www.example.com');
    return takes(
      line,
      { certificate_chain: cert, private_key: key },
      { certificate_chain: expect.stringContaining(cert.trim()) },
      '/apps/blog/sni-endpoints/ID',
    );
  };
  const { id } = await pair('POST /apps/blog/sni-endpoints');
  await pair(`PATCH /apps/blog/sni-endpoints/${id}`);
  const hostname = 'www.example.com';
  await takes(
    'POST /apps/blog/domains',
    { hostname, sni_endpoint: id },
    { hostname, sni_endpoint: { id } },
    '/apps/blog/domains/ID',
  );
  await takes(
    `PATCH /apps/blog/domains/${hostname}`,
    { sni_endpoint: null },
    { sni_endpoint: null },
    '/apps/blog/domains/ID',
  );
}

async function deploys({ api, takes, refuses }: Story) {
  const url = 'https://github.com/heroku/heroku-buildpack-nodejs';
  const path = '/apps/blog/buildpack-installations';
  await takes(`PUT ${path}`, { updates: [{ buildpack: url }] }, [{ buildpack: { url, name: url } }], path);
  const blob = { version: 'abc', version_description: 'Fix the login', checksum: CHECKSUM };
  const shown = { source_blob: blob, buildpacks: [{ url }, { name: 'procfile' }] };
  const build = await takes(
    'POST /apps/blog/builds',
    { ...shown, source_blob: { ...blob, url: await sourceUrl(api) } },
    shown,
    '/apps/blog/builds/ID',
  );
  api.builds.finish();
  await eventually(() => appNamed(api, 'blog').builds.has(build.id));
  const built = (await api.call('GET', `/apps/blog/builds/${build.id}`)).body;
  expect([built, api.builds.sources]).toMatchObject([shown, [SOURCE]]);

  const slug = {
    buildpack_provided_description: 'Go',
    checksum: CHECKSUM,
    commit: 'abc',
    commit_description: 'Fix the login',
    process_types: { web: './web' },
  };
  const made = await takes(
    'POST /apps/blog/slugs',
    { ...slug, stack: 'heroku-24' },
    { ...slug, stack: { name: 'heroku-24' } },
    '/apps/blog/slugs/ID',
  );
  await refuses('POST /apps/blog/slugs', { ...slug, stack: 'heroku-22' });
  await fetch(at(made.body, 'blob', 'url'), { method: 'PUT', body: SOURCE });
  expect((await api.call('GET', `/apps/blog/slugs/${made.id}`)).body).toMatchObject({
    ...slug,
    blob: { method: 'get' },
  });
  const release = { description: 'From CI', slug: { id: made.id } };
  await takes(
    'POST /apps/blog/releases',
    { ...release, slug: made.id, oci_image: 'x' },
    release,
    '/apps/blog/releases/ID',
    ['oci_image'],
  );
  await takes(
    'POST /apps/blog/releases',
    { release: at(built, 'release', 'id') },
    { description: 'Rollback to v4' },
    '/apps/blog/releases/ID',
  );

  const source_blob = { url: await sourceUrl(api), version: 'abc', checksum: CHECKSUM };
  await refuses('POST /app-setups', { source_blob: { ...source_blob, checksum: WRONG_CHECKSUM } });
  await takes(
    'POST /app-setups',
    {
      source_blob,
      app: {
        name: 'guestbook',
        region: 'eu',
        stack: 'heroku-22',
        locked: true,
        organization: 'attic',
        personal: true,
        space: 'corp',
      },
      overrides: { env: { A: '1' }, buildpacks: [{ url }] },
    },
    { app: { name: 'guestbook' } },
    '/app-setups/ID',
    ['app.locked', 'app.organization', 'app.personal', 'app.space', 'heroku-22'],
  );
  expect(appNamed(api, 'guestbook').setup).toMatchObject({
    version: 'abc',
    buildpacks: [url],
    env: { A: expect.anything() },
  });
  expect((await api.call('GET', '/apps/guestbook')).body).toMatchObject({ region: { name: 'eu' } });
}

async function pipelines({ api, takes, refuses }: Story) {
  const owner = { id: at((await api.call('GET', '/teams/attic')).body, 'id'), type: 'team' };
  const { id } = await takes(
    'POST /pipelines',
    { name: 'flow', owner, generation: { name: 'cedar' } },
    { name: 'flow', owner },
    '/pipelines/ID',
  );
  await takes('PATCH /pipelines/flow', { name: 'line' }, { name: 'line', owner }, '/pipelines/ID');
  const new_owner = { id: at((await api.call('GET', '/account')).body, 'id'), type: 'user' };
  await takes(
    'POST /pipeline-transfers',
    { pipeline: { id }, new_owner },
    { previous_owner: owner, new_owner },
    null,
  );
  const couple = (app: string, stage: string) =>
    takes(
      'POST /pipeline-couplings',
      { app, pipeline: id, stage },
      { app: { name: app }, pipeline: { id }, stage },
      '/pipeline-couplings/ID',
    );
  await couple('blog', 'staging');
  const coupling = await couple('store', 'staging');
  await takes(
    `PATCH /pipeline-couplings/${coupling.id}`,
    { stage: 'production' },
    { stage: 'production' },
    '/pipeline-couplings/ID',
  );
  const release = { id: at((await api.call('GET', '/apps/blog/releases/3')).body, 'id') };
  const promoted = { pipeline: { id }, source: { app: { id: appNamed(api, 'blog').id }, release } };
  const targets = [{ app: { id: appNamed(api, 'store').id } }];
  const promotion = await takes(
    'POST /pipeline-promotions',
    { ...promoted, targets },
    promoted,
    '/pipeline-promotions/ID',
  );
  expect(
    (await api.call('GET', `/pipeline-promotions/${promotion.id}/promotion-targets`)).body,
  ).toMatchObject(targets);

  const path = `/pipelines/${id}/review-app-config`;
  const first = {
    base_name: 'look',
    destroy_stale_apps: true,
    stale_days: 3,
    wait_for_ci: true,
    deploy_target: { id: 'eu', type: 'region' },
  };
  await takes(`POST ${path}`, { ...first, repo: 'acme/shop' }, { ...first, pipeline_id: id }, path, [
    'repo',
    'wait_for_ci',
  ]);
  expect((await api.call('GET', '/regions/eu')).body).toMatchObject({ name: 'eu' });
  const second = {
    base_name: 'see',
    destroy_stale_apps: false,
    stale_days: 4,
    wait_for_ci: false,
    deploy_target: { id: 'corp', type: 'space' },
  };
  await takes(`PATCH ${path}`, second, second, path);
  // No app has a repository.
  for (const method of ['POST', 'PATCH']) await refuses(`${method} ${path}`, { automatic_review_apps: true });
  const review = { branch: 'fix', pr_number: 12 };
  await takes(
    'POST /review-apps',
    {
      ...review,
      pipeline: id,
      environment: { A: '1' },
      fork_repo_id: 7,
      source_blob: { url: await sourceUrl(api), version: 'abc' },
    },
    { ...review, pipeline: { id } },
    '/review-apps/ID',
    ['fork_repo_id'],
  );
  expect(appNamed(api, 'see-pr-12').setup).toMatchObject({ version: 'abc', env: { A: expect.anything() } });
}

async function addons({ api, acme, takes, refuses }: Story) {
  await api.call('POST', '/kith/providers', acme.manifest);
  for (const app of ['blog', 'store'])
    await api.call('PATCH', `/apps/${app}/config-vars`, { CACHE_URL: 'taken' });
  const addon = {
    name: 'cache',
    plan: 'acme-redis:mini',
    attachment: { name: 'CACHE' },
    config: { fork: 'x' },
  };
  await refuses('POST /apps/blog/addons', addon);
  const shown = { name: 'cache', plan: { name: addon.plan }, config_vars: ['CACHE_URL'] };
  const { id } = await takes('POST /apps/blog/addons', { ...addon, confirm: 'blog' }, shown, '/addons/ID');
  expect(JSON.stringify(acme.asked)).toContain('"options":{"fork":"x"}');
  await takes(`PATCH /apps/blog/addons/${id}`, { name: 'memo', plan: '' }, { name: 'memo' }, '/addons/ID');
  const plan = at((await api.call('GET', '/addon-services/acme-redis/plans')).body, 1, 'id');
  await takes(`PATCH /apps/blog/addons/${id}`, { plan }, { plan: { id: plan } }, '/addons/ID');
  await takes(`PATCH /apps/blog/addons/${id}`, { plan: 'acme-redis' }, { plan: { id: plan } }, '/addons/ID');

  const attachment = { name: 'CACHE', namespace: 'role:read' };
  await takes(
    'POST /addon-attachments',
    { ...attachment, addon: id, app: 'store', confirm: 'store' },
    { ...attachment, addon: { id }, app: { name: 'store' } },
    '/addon-attachments/ID',
  );
  for (const [path, query] of [
    ['addons', { addon: 'CACHE' }],
    ['addon-attachments', { addon_attachment: 'CACHE' }],
  ] as const) {
    await takes(
      `POST /actions/${path}/resolve`,
      { ...query, app: 'blog', addon_service: 'acme-redis' },
      [{ app: { name: 'blog' } }],
      null,
    );
    await refuses(`POST /actions/${path}/resolve`, { ...query, app: 'inner' });
  }
}

test("each field of Heroku's schema is applied, read back, refused or named in a warning", async () => {
  await using acme = await new Acme().start();
  await using api = await startPlatform();
  await api.deployedApp('blog');
  const story = { ...prober(api), api, acme };
  for (const chapter of [apps, people, dynos, domains, deploys, pipelines, addons]) await chapter(story);
  // The tests of providers cover these.
  expect([...story.untried]).toEqual([
    'PATCH /addons/:addon/config config.name',
    'PATCH /addons/:addon/config config.value',
  ]);
});

test.each([
  ['heroku-postgresql:essential-0', 'heroku-postgresql:essential-0', 'kith-postgresql:basic'],
  ['heroku-postgresql', 'heroku-postgresql:mini', 'kith-postgresql:mini'],
  ['kith-postgresql', 'kith-postgresql:mini', 'kith-postgresql:mini'],
])("the plan %s reads back as %s, and as %s for Kith's clients", async (plan, given, own) => {
  await using api = await startApi();
  await api.call('POST', '/apps', { name: 'blog' });
  // No server runs here, so the answer would wait.
  api.call('POST', '/apps/blog/addons', { plan }).catch(() => {});
  const read = async (headers = {}) =>
    at((await api.call('GET', '/apps/blog/addons', undefined, headers)).body, 0, 'plan', 'name');
  await eventually(async () => (await read()) === given);
  expect([await read({ 'user-agent': 'kith-cli' }), await read({ 'kith-dashboard': '1' })]).toEqual([
    own,
    own,
  ]);
});

test('a size no longer reads back once the dynos have another', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  await api.call('PATCH', '/apps/blog/formation/web', { size: 'hobby' });
  api.localPeer.write(
    { type: 'formation.scale', app, updates: [{ type: 'web', size: 'eco' }] },
    { user: 'ann@example.com', request: null },
  );
  expect((await api.call('GET', '/apps/blog/formation/web')).body).toMatchObject({ size: 'Eco' });
});

test('a warning is one short line of ASCII, and leaves out empty fields', async () => {
  await using api = await startApi();
  const odd = Object.fromEntries(Array.from({ length: 500 }, (_, n) => [`\r\n日${n}`.padEnd(900, 'x'), 1]));
  const warned = await api.call('POST', '/apps', odd);
  expect([warned.status, warned.headers.get(WARNING)]).toEqual([
    201,
    expect.stringMatching(/^[ -~]{1,900} and 490 more\.$/),
  ]);
  const quiet = await api.call('POST', '/apps', {
    feature_flags: [],
    kernel: '',
    locked: false,
    region: null,
  });
  expect(quiet.headers.get(WARNING)).toBeNull();
});

test("serves the requests of Python's heroku3", async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const call = async (method: string, path: string, body?: object, headers = {}) =>
    (
      await api.call(method, `/apps/blog${path}`, body, {
        accept: 'application/vnd.heroku+json; version=3.cedar-acm',
        ...headers,
      })
    ).body;
  await call('PATCH', '', { maintenance: true });
  expect(await call('PATCH', '', { maintenance: 0 })).toMatchObject({ maintenance: false });
  expect(await call('PATCH', '/features/log-runtime-metrics', { enabled: 0 })).toMatchObject({
    enabled: false,
  });
  expect(await call('POST', '/collaborators', { user: 'bo@example.com', silent: 0 })).toMatchObject({
    role: 'collaborator',
  });
  expect(await call('GET', '/domains', undefined, { range: 'domain ..; ;' })).toEqual(
    await call('GET', '/domains'),
  );
  api.logs.append({ app, source: 'app', process: 'web.1', text: 'one' });
  const log = await fetch(at(await call('POST', '/log-sessions', { lines: 100 }), 'logplex_url'));
  expect(await log.text()).toBe('1970-01-01T00:00:01.000000+00:00 app[web.1]: one\n');
});
