import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { request, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import { connect } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { brotliCompressSync, constants, createGunzip, gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { routingRules } from '../../../src/ledger/traffic/routing-rules.ts';
import type { RouteApp } from '../../../src/network/routing/table.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { eventually } from '../../helpers/eventually.ts';
import { httpDyno } from './helpers/dynos.ts';
import { APP, HOST, PATIENT, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const HOUR_MS = 3_600_000;
const HTML = { 'content-type': 'text/html' };
const PAGE = Buffer.from(Array.from({ length: 30_000 }, (_, at) => `<li>Row ${at}</li>\n`).join(''));
const SMALL_PAGE = PAGE.subarray(0, 5_000);
const NOISE = createHash('shake256', { outputLength: 1_000_000 }).update('seed').digest();

let serve: (response: ServerResponse, request: IncomingMessage) => void = () => {};
const parts = new AsyncDisposableStack();
const dyno = parts.use(await httpDyno((asked, response) => serve(response, asked)));
const steady = { ...PATIENT, dynoIdleMs: HOUR_MS, dynoReuseMs: HOUR_MS };
const generous = { ...steady, compressionWaitMs: HOUR_MS, compressionBurstMs: HOUR_MS };
const [own, other, tight] = await Promise.all([
  startRouter(generous),
  startRouter(generous),
  startRouter({ ...steady, compressionBurstMs: HOUR_MS, compressionsMax: 1 }),
]);
for (const router of [own, other, tight]) parts.use(router);
const certificate = await certificateFor(HOST);
for (const { handle } of [own, other])
  handle.setCerts({ certs: {}, ofDomains: {}, ofApps: { [APP]: certificate }, fallback: certificate });
const local = target({ port: dyno.port, peer: own.peer });
await setApp({ compresses: true });
afterAll(() => parts.disposeAsync());

async function setApp(fields: Partial<RouteApp>): Promise<void> {
  const remote = { ...local, local: false, port: own.handle.proxyPort };
  const members = [own.peer, other.peer];
  const misleadingDates = { [local.dyno]: [{ firstMs: 2_000, lastMs: 3_000 }] };
  await own.handle.setTable(tableOf(routeApp([local], fields), { members, self: own.peer, misleadingDates }));
  await other.handle.setTable(tableOf(routeApp([remote], fields), { members, self: other.peer }));
  await tight.handle.setTable(tableOf(routeApp([local], fields)));
}

async function open(
  port: number,
  headers: OutgoingHttpHeaders = {},
  method = 'GET',
): Promise<IncomingMessage> {
  const all = { host: HOST, 'accept-encoding': 'gzip, br', ...headers };
  const [response] = await once(
    request({ host: '127.0.0.1', port, method, headers: all, agent: false }).end(),
    'response',
  );
  return response as IncomingMessage;
}

function answerWith(body: Buffer, headers: OutgoingHttpHeaders = {}, status = 200): void {
  serve = (response) =>
    void response.writeHead(status, { ...HTML, 'content-length': body.length, ...headers }).end(body);
}

/** Returns the dyno's next response, which has sent `start`. */
function streamFrom(start: Buffer, headers: OutgoingHttpHeaders = {}): Promise<ServerResponse> {
  return new Promise((resolve) => {
    serve = (response) => {
      response.writeHead(200, { ...HTML, ...headers }).flushHeaders();
      response.write(start);
      resolve(response);
    };
  });
}

describe.each([
  ['its own', own],
  ['another', other],
])('an app behind %s host', (_where, router) => {
  const port = router.handle.httpPort;
  const get = async (headers: OutgoingHttpHeaders = {}, method = 'GET') => {
    const response = await open(port, headers, method);
    return { status: response.statusCode, headers: response.headers, body: await buffer(response) };
  };

  test.each([SMALL_PAGE, PAGE])('has a page of $length bytes compressed once', async (page) => {
    answerWith(page, { 'accept-ranges': 'bytes', vary: 'Cookie' });
    // The second request finds a kept connection, and starts as a shortcut.
    for (const { headers, body } of [await get(), await get()]) {
      expect(headers).toMatchObject({ 'content-encoding': 'gzip', vary: 'Cookie, Accept-Encoding' });
      expect(headers['accept-ranges']).toBeUndefined();
      expect(body.length).toBeLessThan(page.length / 3);
      expect(gunzipSync(body).equals(page)).toBe(true);
    }
  });

  test.each([SMALL_PAGE, PAGE])('has a page of $length bytes compressed over HTTP/2', async (page) => {
    answerWith(page);
    const session = connect(`https://127.0.0.1:${port}`, { servername: HOST, rejectUnauthorized: false });
    onTestFinished(() => session.destroy());
    const stream = session.request({ ':authority': HOST, 'accept-encoding': 'gzip' });
    expect((await once(stream, 'response'))[0]).toMatchObject({ 'content-encoding': 'gzip' });
    expect(gunzipSync(await buffer(stream)).equals(page)).toBe(true);
  });

  test('keeps its own encoding', async () => {
    const encoded = brotliCompressSync(PAGE, { params: { [constants.BROTLI_PARAM_QUALITY]: 2 } });
    serve = (response, { headers }) =>
      void response
        .writeHead(200, { ...HTML, 'content-encoding': 'br', seen: headers['accept-encoding'] })
        .end(encoded);
    const { headers, body } = await get();
    expect(headers).toMatchObject({ 'content-encoding': 'br', seen: 'gzip, br' });
    expect(body.equals(encoded)).toBe(true);
  });

  test('gets no Via that would stop nginx from compressing', async () => {
    serve = (response, { headers }) => void response.end(String(headers.via));
    for (const { body } of [await get(), await get()]) expect(body.toString()).toBe('undefined');
    expect((await get({ via: '1.1 cdn' })).body.toString()).toBe('1.1 cdn, 1.1 kith');
  });

  test.each([{ 'content-length': NOISE.length }, {}])(
    'keeps a body that does not shrink, with %j',
    async (length) => {
      serve = (response) => void response.writeHead(200, { ...HTML, ...length }).end(NOISE);
      const { headers, body } = await get();
      expect([headers['content-encoding'], headers.vary]).toEqual([undefined, 'Accept-Encoding']);
      expect(body.equals(NOISE)).toBe(true);
    },
  );

  test('sends Vary also to clients without gzip, and for HEAD', async () => {
    answerWith(SMALL_PAGE);
    for (const { headers } of [await get({ 'accept-encoding': 'gzip;q=0, *' }), await get({}, 'HEAD')]) {
      expect(headers).toMatchObject({ vary: 'Accept-Encoding', 'content-length': '5000' });
      expect(headers['content-encoding']).toBeUndefined();
    }
  });

  test('gets its own ETag back in conditions, except in If-Range', async () => {
    serve = (response, { headers }) => {
      const status = headers['if-none-match'] === '"v1"' ? 304 : 200;
      const seen = String(headers['if-match'] ?? headers['if-range']);
      response.writeHead(status, { ...(status === 200 && HTML), etag: '"v1"', seen }).end(SMALL_PAGE);
    };
    const { etag } = (await get()).headers;
    expect(etag).toBe('"v1-kith-gzip"');
    const unchanged = { status: 304, headers: { etag } };
    expect(await get({ 'if-none-match': etag })).toMatchObject(unchanged);
    expect(await get({ 'if-none-match': '"v1"' })).toMatchObject({ status: 304, headers: { etag: '"v1"' } });
    expect((await get({ 'if-match': etag }, 'PUT')).headers['seen']).toBe('"v1"');
    expect((await get({ 'if-range': etag, range: 'bytes=9-' })).headers).toMatchObject({
      seen: etag,
      etag: '"v1"',
    });
  });

  test('gets If-Modified-Since, unless the date belongs to newer code', async () => {
    serve = (response, { headers }) => void response.end(String('if-modified-since' in headers));
    const dates = [1_000, 2_000, 3_000, 4_000].map((ms) => new Date(ms).toUTCString());
    const seen = [];
    for (const date of [...dates, 'no date'])
      seen.push(String(await buffer(await open(port, { 'if-modified-since': date }))));
    expect(seen).toEqual(['true', 'false', 'false', 'true', 'true']);
  });

  test('has each piece of a stream passed on at once, and its trailers too', async () => {
    const [source, response] = await Promise.all([streamFrom(SMALL_PAGE), open(port)]);
    let text = '';
    const decoded = response.pipe(createGunzip()).on('data', (piece: Buffer) => (text += piece.toString()));
    for (const line of ['one\n', 'two\n']) {
      source.write(line);
      await eventually(() => text.endsWith(line));
    }
    source.addTrailers({ rows: '2' });
    source.end();
    await once(decoded, 'end');
    expect([text, response.trailers]).toEqual([`${SMALL_PAGE.toString()}one\ntwo\n`, { rows: '2' }]);
  });

  test.each([{ 'content-length': PAGE.length + 1 }, {}])(
    'has a truncated body look truncated, with %j',
    async (length) => {
      const [source, response] = await Promise.all([streamFrom(PAGE, length), open(port)]);
      expect(response.headers['content-encoding']).toBe('gzip');
      const pieces: Buffer[] = [];
      const ended = once(
        response.on('data', (piece: Buffer) => pieces.push(piece)),
        'end',
      );
      source.destroy();
      await expect(ended).rejects.toThrow('aborted');
      expect(() => gunzipSync(Buffer.concat(pieces))).toThrow('unexpected end');
    },
  );

  test('has its headers set and removed, but not those of the error page', async () => {
    const rules = {
      'header:x-frame-options': 'DENY',
      'header:vary': 'Origin',
      'remove-headers': 'server,x-a',
    };
    const policy = {
      canaryPercent: 0,
      hasAffinity: false,
      redirect: null,
      hsts: null,
      ...routingRules(new Map(Object.entries(rules))),
    };
    await setApp({ compresses: true, policy });
    onTestFinished(() => setApp({ compresses: true }));
    answerWith(SMALL_PAGE, { 'X-Frame-Options': ['a', 'b'], Server: 'old', 'x-b': 'kept' });
    for (const { headers } of [await get(), await get({ 'accept-encoding': '' })]) {
      expect(headers).toMatchObject({
        'x-frame-options': 'DENY',
        vary: 'Origin, Accept-Encoding',
        'x-b': 'kept',
      });
      expect(headers['server']).toBeUndefined();
    }
    await setApp({ maintenance: true, policy });
    const { status, headers } = await get();
    expect([status, headers['x-frame-options']]).toEqual([503, undefined]);
  });

  test.each([
    [{ 'header:Cache-Control': 'max-age=60' }, { 'cache-control': 'no-transform' }],
    [{ 'remove-headers': 'X-Accel-Buffering' }, { 'x-accel-buffering': 'no' }],
  ])('is not compressed against its wish because of the rule %j', async (rules, wish) => {
    const policy = {
      canaryPercent: 0,
      hasAffinity: false,
      redirect: null,
      hsts: null,
      ...routingRules(new Map(Object.entries(rules))),
    };
    await setApp({ compresses: true, policy });
    onTestFinished(() => setApp({ compresses: true }));
    answerWith(SMALL_PAGE, wish);
    const { headers, body } = await get();
    expect(headers).not.toMatchObject(wish);
    expect(body.equals(SMALL_PAGE)).toBe(true);
  });

  test('has nothing changed without the rule', async () => {
    await setApp({});
    onTestFinished(() => setApp({ compresses: true }));
    answerWith(SMALL_PAGE);
    const { headers, body } = await get();
    expect([headers.vary, body]).toEqual([undefined, SMALL_PAGE]);
  });
});

test.each(['', 'waiting\n'])('a stream that starts with only %j is not held back', async (start) => {
  const [source, response] = await Promise.all([streamFrom(Buffer.from(start)), open(tight.handle.httpPort)]);
  source.end(SMALL_PAGE);
  expect((await buffer(response)).toString()).toBe(start + SMALL_PAGE.toString());
});

test('a body that breaks off during its sample looks truncated too', async () => {
  serve = (response) => void response.writeHead(200, HTML).write('start', () => response.destroy());
  const response = await open(own.handle.httpPort);
  expect([response.statusCode, response.headers['content-encoding']]).toEqual([200, undefined]);
  await expect(buffer(response)).rejects.toThrow('aborted');
});

test('a response beyond the limit stays uncompressed, until a client leaves', async () => {
  const port = tight.handle.httpPort;
  // The sample can miss its short wait on a busy machine.
  const first = await eventually(async () => {
    void streamFrom(SMALL_PAGE);
    const response = await open(port);
    if (response.headers['content-encoding'] === 'gzip') return response;
    response.destroy();
    return null;
  });
  answerWith(SMALL_PAGE);
  const encoding = async (): Promise<unknown> => (await open(port)).resume().headers['content-encoding'];
  expect(await encoding()).toBeUndefined();
  first.destroy();
  await eventually(async () => (await encoding()) === 'gzip');
});

test('a client that reads nothing stops the dyno', async () => {
  const piece = Buffer.from(NOISE.toString('hex'));
  const [source, response] = await Promise.all([streamFrom(piece), open(own.handle.httpPort)]);
  onTestFinished(() => void response.destroy());
  expect(response.headers['content-encoding']).toBe('gzip');
  let pieces = 0;
  const isTaken = (): Promise<boolean> =>
    new Promise((resolve) => {
      source.write(piece, () => resolve(true));
      setTimeout(resolve, 1_000, false);
    });
  while (pieces < 100 && (await isTaken())) pieces += 1;
  expect(pieces).toBeLessThan(100);
});

test('sends the current body of a repeated page, even if its ETag and length stay the same', async () => {
  await setApp({ compresses: true });
  const changed = PAGE.subarray(1, SMALL_PAGE.length + 1);
  for (const body of [SMALL_PAGE, SMALL_PAGE, SMALL_PAGE, changed, changed, SMALL_PAGE]) {
    answerWith(body, { etag: '"same"' });
    expect(gunzipSync(await buffer(await open(own.handle.httpPort))).equals(body)).toBe(true);
  }
});
