import { expect, test } from 'vitest';
import { eventually } from '../../helpers/eventually.ts';
import { send, sendRaw } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

test("routes a request by its Host header and adds Heroku's headers", async () => {
  await using dyno = await httpDyno((request, response) => response.end(JSON.stringify(request.headers)));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const reply = await send(router.handle.httpPort, {
    path: '/p?q=1',
    headers: {
      'x-forwarded-for': '9.9.9.9',
      'x-forwarded-proto': 'https',
      'kith-dyno': 'x',
      X_Forwarded_Proto: 'y',
      'x-real-ip': '9.9.9.9',
    },
  });
  expect(reply.status).toBe(200);
  expect(reply.headers['via']).toBe('1.1 kith');
  const seen = JSON.parse(reply.body) as Record<string, string>;
  expect(seen).toMatchObject({
    host: HOST,
    'x-forwarded-for': '9.9.9.9, 127.0.0.1',
    'x-real-ip': '127.0.0.1',
    'x-forwarded-proto': 'http',
    'x-forwarded-port': String(router.handle.httpPort),
    'x-forwarded-host': HOST,
    via: '1.1 kith',
  });
  expect(seen['x-request-id']).toMatch(/^[0-9a-f-]{36}$/);
  expect(Number(seen['x-request-start'])).toBeGreaterThan(1.6e12);
  expect(seen).not.toHaveProperty('kith-dyno');
  expect(seen).not.toHaveProperty('x_forwarded_proto');
  const line = await eventually(() => router.lines[0]);
  expect(line).toMatch(
    /^at=info method=GET path="\/p\?q=1" host=web\.example\.com request_id=\S+ fwd="9\.9\.9\.9, 127\.0\.0\.1" dyno=web\.1 connect=\d+ms service=\d+ms status=200 bytes=\d+ protocol=http$/,
  );
});

test('reports the original client to the app and the log behind a trusted proxy', async () => {
  await using dyno = await httpDyno((request, response) => response.end(JSON.stringify(request.headers)));
  await using router = await startRouter({}, { trustProxy: ['127.0.0.1'] });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const client = {
    'x-forwarded-for': '192.0.2.9',
    'x-forwarded-proto': 'https',
    'x-forwarded-port': '443',
    'x-forwarded-host': 'www.example.com',
  };
  const told = async (host: string): Promise<unknown> =>
    JSON.parse(
      (await send(router.handle.httpPort, { headers: { ...client, host, 'x-real-ip': '6.6.6.6' } })).body,
    );
  expect(await told('blog.localhost')).toMatchObject({
    ...client,
    host: 'blog.localhost',
    'x-real-ip': '192.0.2.9',
  });
  // A client can forge X-Forwarded-Host, so only the app's own hostnames are accepted.
  expect(await told(HOST)).toMatchObject({ ...client, 'x-forwarded-host': HOST });
  expect(await eventually(() => router.lines[0])).toMatch(/ fwd="192\.0\.2\.9" .* protocol=https$/);
});

test('trusts a local proxy only for the scheme, and reports it to the agent', async () => {
  await using dyno = await httpDyno((request, response) => response.end(JSON.stringify(request.headers)));
  await using router = await startRouter({}, { trustProxy: [] });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const headers = { 'x-forwarded-for': '192.0.2.9', 'x-forwarded-proto': 'https' };
  const seen: unknown = JSON.parse((await send(router.handle.httpPort, { headers })).body);
  expect(seen).toMatchObject({ 'x-forwarded-for': '192.0.2.9, 127.0.0.1', 'x-forwarded-proto': 'https' });
  expect(await eventually(() => router.handle.untrustedProxy)).toMatchObject({ address: '127.0.0.1' });
});

test('answers pipelined requests in order', async () => {
  await using dyno = await httpDyno((request, response) => response.end(`[${request.url}]`));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const get = (path: string, more = ''): string => `GET ${path} HTTP/1.1\r\nHost: ${HOST}\r\n${more}\r\n`;
  const answer = await sendRaw(
    router.handle.httpPort,
    get('/1') + get('/2') + get('/3', 'Connection: close\r\n'),
  );
  expect(answer.match(/\[\/\d\]/g)).toEqual(['[/1]', '[/2]', '[/3]']);
});

test('answers pending ACME challenges and forwards other requests under that path to the app', async () => {
  await using dyno = await httpDyno((_, response) => response.end('from the app'));
  await using router = await startRouter();
  const open = { token: 'abc', authorization: 'abc.thumb', expiresAt: Date.now() + 60_000 };
  const table = tableOf(routeApp([target({ port: dyno.port })]));
  await router.handle.setTable({ ...table, challenges: { [HOST]: [open] } });
  const port = router.handle.httpPort;
  const path = '/.well-known/acme-challenge/';
  expect(await send(port, { path: `${path}abc` })).toMatchObject({ status: 200, body: 'abc.thumb' });
  expect(await send(port, { path: `${path}abc`, headers: { host: 'blog.localhost' } })).toMatchObject({
    body: 'from the app',
  });
  expect(await send(port, { path: `${path}other` })).toMatchObject({ body: 'from the app' });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  expect(await send(port, { path: `${path}abc` })).toMatchObject({ body: 'from the app' });
});
