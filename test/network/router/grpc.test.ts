import { once } from 'node:events';
import { connect } from 'node:net';
import { Client, credentials, Metadata, status, type StatusObject } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { certificateFor } from '../../helpers/certificates.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { decode, encode, grpcDyno, http2Dyno } from './helpers/http2.ts';
import { PATIENT, APP, HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const parts = new AsyncDisposableStack();
const near = parts.use(await startRouter(PATIENT));
const far = parts.use(await startRouter());
const grpc = parts.use(await grpcDyno());
const own = await certificateFor(HOST);
near.handle.setCerts({ certs: {}, ofDomains: {}, ofApps: { [APP]: own }, fallback: own });
afterAll(() => parts.disposeAsync());

async function route({ port }: { port: number }): Promise<void> {
  const members = [near.peer, far.peer];
  const local = target({ port });
  const remote = { ...local, local: false, peer: far.peer, port: far.handle.proxyPort };
  await far.handle.setTable(
    tableOf(routeApp([local]), { self: far.peer, members, http2Dynos: [local.dyno] }),
  );
  await near.handle.setTable(tableOf(routeApp([remote]), { self: near.peer, members }));
}

describe.for([
  ['in cleartext to a local dyno', far, credentials.createInsecure()],
  ['over TLS through another peer', near, credentials.createSsl(Buffer.from(own.ca))],
] as const)('gRPC %s', ([way, router, trust]) => {
  const client = new Client(`127.0.0.1:${router.handle.httpPort}`, trust, {
    'grpc.default_authority': HOST,
    'grpc.ssl_target_name_override': HOST,
    'grpc.enable_http_proxy': 0,
  });
  beforeAll(() => route(grpc));
  afterAll(() => client.close());

  async function ask(message: string, metadata = new Metadata()): Promise<StatusObject & { answer: string }> {
    let answer = '';
    const call = client.makeUnaryRequest(
      '/Echo/One',
      encode,
      decode,
      message,
      metadata,
      (_error, value) => (answer = value ?? ''),
    );
    const [ended] = (await once(call, 'status')) as [StatusObject];
    return { ...ended, answer };
  }

  test('carries a large unary call with metadata and trailers', async () => {
    const sent = new Metadata();
    sent.add('note-bin', Buffer.from([0, 255]));
    const { code, answer, metadata } = await ask('a'.repeat(2_000_000), sent);
    expect([code, answer === 'A'.repeat(2_000_000)]).toEqual([status.OK, true]);
    expect(metadata.get('note-bin')).toEqual([Buffer.from([0, 255])]);
    await eventually(() => router.lines.some((line) => /^at=info .*"\/Echo\/One"/.test(line)));
  });

  test('carries a trailers-only error', async () => {
    expect(await ask('nothing')).toMatchObject({ code: status.NOT_FOUND, details: 'Nothing – at all' });
  });

  test('carries an error that ends a stream while the client is still sending', async () => {
    const call = client.makeBidiStreamRequest('/Echo/None', encode, decode);
    expect(await once(call, 'error')).toMatchObject([{ code: status.UNIMPLEMENTED }]);
  });

  test('streams in both directions at once', async () => {
    const call = client.makeBidiStreamRequest('/Echo/Many', encode, decode);
    for (const message of ['one', 'two', 'three']) {
      call.write(message);
      expect(await once(call, 'data')).toEqual([message]);
    }
    expect(await once(call.end(), 'status')).toMatchObject([{ code: status.OK }]);
  });

  test('passes a cancellation on', async () => {
    const call = client.makeBidiStreamRequest('/Echo/Many', encode, decode).on('error', () => {});
    call.write(way);
    await once(call, 'data');
    call.cancel();
    await eventually(() => grpc.events.includes(`cancelled after ${way}`));
  });
});

test('HTTP/1.1 clients reach an HTTP/2 dyno', async () => {
  await using dyno = await http2Dyno((stream, headers) => {
    stream.respond({ 'x-host': headers[':authority'], 'set-cookie': ['a=1', 'b=2'] });
    if (stream.writable) stream.pipe(stream);
  });
  await route(dyno);
  for (const { handle } of [far, near]) {
    expect(await send(handle.httpPort, { method: 'POST', body: 'hello' })).toMatchObject({
      body: 'hello',
      headers: { 'x-host': HOST, 'set-cookie': ['a=1', 'b=2'] },
    });
    for (const method of ['GET', 'HEAD']) expect((await send(handle.httpPort, { method })).status).toBe(200);
  }
});

test('a response that the dyno resets without an error code does not look complete', async () => {
  const streams: { destroy(): void }[] = [];
  await using dyno = await http2Dyno((stream) => {
    stream.respond();
    stream.write('half');
    streams.push(stream);
  });
  await route(dyno);
  let received = '';
  const client = connect(far.handle.httpPort, '127.0.0.1').on('error', () => {});
  client.on('data', (data: Buffer) => (received += data.toString()));
  client.write(`GET /cut HTTP/1.1\r\nHost: ${HOST}\r\nConnection: close\r\n\r\n`);
  await eventually(() => received.includes('half'));
  streams[0]?.destroy();
  await eventually(() => client.closed);
  expect(received).not.toContain('\r\n0\r\n');
  await eventually(() => far.lines.some((line) => /code=H18.*"\/cut"/.test(line)));
});

test('a dyno that does not speak HTTP/2 causes H13', async () => {
  await using dyno = await httpDyno((_request, response) => response.end());
  await route(dyno);
  expect((await send(far.handle.httpPort, { path: '/old' })).status).toBe(503);
  await eventually(() => far.lines.some((line) => /code=H13.*"\/old"/.test(line)));
});
