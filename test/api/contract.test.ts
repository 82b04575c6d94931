import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ALL_ROUTES } from '../../agent/api/resources/all-routes.ts';
import { deriveResponses, RESPONSES_FILE } from '../../scripts/openapi.ts';
import { ERROR_CODES } from '../../src/errors.ts';
import type { Endpoint } from '../../src/api/endpoint.ts';
import { at, startApi } from './harness.ts';
import { PublishedApi } from './published-api.ts';

/** The tests in this file check rules that apply to every endpoint. */
const ENDPOINTS = ALL_ROUTES.map(({ endpoint }) => endpoint);
const WITH_BODY = ENDPOINTS.filter(({ body }) => body !== null);
const OF_APPS = ENDPOINTS.filter(({ path, needs }) => path.includes('/:app') && needs !== 'nothing');
const IDS: ReadonlySet<string> = new Set(Object.values(ERROR_CODES).map(({ id }) => id));

/** Fills in an endpoint's path with `app`, and a nonexistent name for every other parameter. */
function pathFor({ path }: Endpoint, app = 'blog'): string {
  const names: Record<string, string> = { app, host: 'no-such-thing.example', address: '192.0.2.9' };
  return path.replace(/:(\w+)/g, (_, name: string) => names[name] ?? 'no-such-thing');
}

test('every endpoint is declared once', () => {
  const names = ENDPOINTS.map(({ method, path }) => `${method} ${path.replace(/:\w+/g, ':')}`);
  expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual([]);
});

test('only public endpoints work without a token', async () => {
  await using api = await startApi();
  for (const endpoint of ENDPOINTS.filter(({ needs }) => needs !== 'nothing')) {
    const answer = await api.call(endpoint.method, pathFor(endpoint), undefined, { authorization: '' });
    expect([endpoint.path, answer.status, at(answer.body, 'id')]).toEqual([
      endpoint.path,
      401,
      'unauthorized',
    ]);
  }
});

test('every endpoint with a body rejects invalid JSON and oversized bodies', async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  for (const endpoint of WITH_BODY) {
    const torn = await api.call(endpoint.method, pathFor(endpoint), '{"name":');
    expect([endpoint.path, torn.status, at(torn.body, 'id')]).toEqual([endpoint.path, 400, 'bad_request']);
    const large = await api.call(endpoint.method, pathFor(endpoint), `"${'x'.repeat(1_100_000)}"`);
    expect([endpoint.path, large.status]).toEqual([endpoint.path, 413]);
  }
});

test('rejects a body of the wrong shape and names the problem', async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  for (const endpoint of WITH_BODY) {
    for (const body of [[], 'text', 7, true]) {
      const answer = await api.call(endpoint.method, pathFor(endpoint), JSON.stringify(body));
      const found = [endpoint.method, endpoint.path, answer.status, at(answer.body, 'id')];
      expect(found).toEqual([endpoint.method, endpoint.path, 422, 'invalid_params']);
      expect(at(answer.body, 'message')).toMatch(/^Invalid parameter/);
    }
  }
});

test('an unknown app returns 404 with the resource "app"', async () => {
  await using api = await startApi();
  for (const endpoint of OF_APPS.filter(({ body }) => body === null)) {
    const answer = await api.call(endpoint.method, pathFor(endpoint, 'nowhere'));
    expect([endpoint.path, answer.status, answer.body]).toMatchObject([
      endpoint.path,
      404,
      { id: 'not_found', resource: 'app', missing: 'nowhere' },
    ]);
  }
});

test('an unknown resource returns 404 with its type', async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  const things = ENDPOINTS.filter(({ path }) => path.replace('/:app', '').includes('/:'));
  for (const endpoint of things.filter(({ body, method }) => body === null && method !== 'PUT')) {
    const answer = await api.call(endpoint.method, pathFor(endpoint));
    const found = [endpoint.method, endpoint.path, answer.status];
    // Paths like `/users/:user/apps` return empty lists, and providers authenticate differently.
    if (answer.status === 200 || (endpoint.needs === 'nothing' && answer.status === 401)) continue;
    expect(found).toEqual([endpoint.method, endpoint.path, 404]);
    expect(at(answer.body, 'resource')).toMatch(/^[a-z_]+( attachment)?$/);
  }
});

test('every error has a documented id, a message and no stack trace', async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  for (const endpoint of ENDPOINTS) {
    const answer = await api.call(
      endpoint.method,
      pathFor(endpoint),
      endpoint.body === null ? undefined : {},
    );
    if (answer.status < 400) continue;
    expect(IDS).toContain(at(answer.body, 'id'));
    expect(at(answer.body, 'message')).not.toMatch(/\n|\bat .*:\d+:\d+|undefined|\[object/);
  }
});

test('the published schemas list every endpoint and its request body', async () => {
  await using api = await startApi();
  const openApi = (await api.call('GET', '/openapi.json')).body as {
    paths: Record<string, Record<string, { operationId: string; requestBody?: unknown }>>;
  };
  const operations = ENDPOINTS.map(
    ({ method, path }) => openApi.paths[path.replace(/:(\w+)/g, '{$1}')]?.[method.toLowerCase()],
  );
  expect(operations.filter((each) => each === undefined)).toEqual([]);
  expect(new Set(operations.map((each) => each?.operationId)).size).toBe(ENDPOINTS.length);
  expect(operations.filter((each) => each?.requestBody !== undefined)).toHaveLength(WITH_BODY.length);
  const hyper = (await api.call('GET', '/schema')).body as {
    definitions: Record<string, { links: unknown[] }>;
  };
  expect(Object.values(hyper.definitions).flatMap(({ links }) => links)).toHaveLength(ENDPOINTS.length);
});

test('the schemas of responses are current', () => {
  expect(readFileSync(RESPONSES_FILE, 'utf8').split('\n'), 'Run `npm run openapi`').toEqual(
    deriveResponses().split('\n'),
  );
});

test('every operation describes its response, and answers as described', async () => {
  await using api = await startApi();
  const published = new PublishedApi((await api.call('GET', '/openapi.json')).body);
  const endpoints = ENDPOINTS.filter(({ isStream }) => !isStream);
  expect(
    endpoints.filter((each) => published.schemaOf(each.method, each.path, each.status) === undefined),
  ).toEqual([]);
  expect(published.faultsOf('GET', '/apps', 200, [{ name: 7 }])).toContain(
    'GET /apps: /0/name must be string',
  );
  await api.deployedApp('blog');
  const faults: string[] = [];
  // The app is deleted last.
  for (const endpoint of [
    ...endpoints.filter(({ method }) => method !== 'DELETE'),
    ...endpoints
      .filter(({ method }) => method === 'DELETE')
      .toSorted((a, b) => b.path.length - a.path.length),
  ]) {
    const { method, path } = endpoint;
    const { status, body } = await api.call(
      method,
      pathFor(endpoint),
      endpoint.body === null ? undefined : {},
    );
    faults.push(...published.faultsOf(method, path, status, body));
  }
  expect(faults).toEqual([]);
});

test('unsupported Heroku endpoints suggest an alternative', async () => {
  await using api = await startApi();
  for (const [method, path, what] of [
    ['POST', '/apps/blog/webhooks', 'webhooks'],
    ['GET', '/spaces', 'private spaces'],
    ['POST', '/account/keys', 'SSH keys'],
    ['GET', '/enterprise-accounts', 'enterprise accounts'],
  ] as const) {
    const { status, body } = await api.call(method, path, method === 'POST' ? {} : undefined);
    expect([status, at(body, 'message')]).toEqual([404, `Kith does not offer ${what}`]);
    expect(at(body, 'hint')).not.toBe('');
  }
});
