import { expect, test } from 'vitest';
import { RequestHeadParser, ResponseHeadParser } from '../../../src/network/routing/http1/head-parser.ts';
import {
  isBrokenResponse,
  parseRouterLogLine,
  routerLogLine,
  type RequestRecord,
} from '../../../src/lib/reports/router-log-line.ts';
import type { RequestHead } from '../../../src/network/routing/http1/request-head.ts';
import type { ResponseHead } from '../../../src/network/routing/http1/response-head.ts';
import {
  forwardRequest,
  forwardResponse,
  relayRequest,
  requestIdOf,
  type ForwardedRequest,
} from '../../../src/network/routing/http1/rewrite.ts';
import type { DynoId } from '../../../src/ids.ts';

function request(lines: string): RequestHead {
  const parsed = new RequestHeadParser().parse(
    Buffer.from(`GET /p HTTP/1.1\r\nHost: a\r\n${lines}\r\n`, 'latin1'),
  );
  if (parsed?.tag !== 'parsed') throw new Error('not a request');
  return parsed.head;
}

function response(text: string): ResponseHead {
  const parsed = new ResponseHeadParser('GET').parse(Buffer.from(text, 'latin1'));
  if (parsed?.tag !== 'parsed') throw new Error('not a response');
  return parsed.head;
}

const CLIENT: ForwardedRequest = {
  client: { client: '1.2.3.4', forwardedFor: '9.9.9.9, 1.2.3.4', protocol: 'http', port: 80, host: 'a' },
  requestId: 'id',
  startMs: 1_700_000_000_000,
  connectMs: 1,
  routeMs: 2,
  close: true,
  via: null,
};

test('adds the client details to a request and strips hop-by-hop and reserved headers', () => {
  const head = request(
    'Connection: keep-alive, X-Hop, Host\r\nX-Hop: 1\r\nKeep-Alive: 5\r\nX-Forwarded-Proto: https\r\nx_forwarded_for: 6\r\n' +
      'Forwarded: for=6;host=b\r\nX-Forwarded-For: 9.9.9.9\r\nTE: trailers\r\nVia: 1.0 other\r\nKith-Dyno: x\r\nX: \xe9\r\n',
  );
  expect(forwardRequest(head, CLIENT)).toBe(
    'GET /p HTTP/1.1\r\nHost: a\r\nX: \xe9\r\nX-Forwarded-For: 9.9.9.9, 1.2.3.4\r\nX-Real-IP: 1.2.3.4\r\n' +
      'X-Forwarded-Proto: http\r\nX-Forwarded-Port: 80\r\nX-Forwarded-Host: a\r\nX-Request-Id: id\r\nX-Request-Start: 1700000000000\r\n' +
      'Via: 1.0 other, 1.1 kith\r\nConnect-Time: 1\r\nTotal-Route-Time: 2\r\nConnection: close\r\n\r\n',
  );
});

const FORGED = ['X-Real-IP', 'x-real-ip', 'X-REAL-IP', 'X_Real_IP', 'x-real_ip', 'X.Real.IP', 'x~real-ip']
  .map((name) => `${name}: 6.6.6.6\r\n`)
  .join('');
const realLines = (text: string): unknown => text.match(/^x.real.ip:.*/gim);

test('replaces every spelling of X-Real-IP, even if Connection lists it', () => {
  for (const lines of [FORGED, `${FORGED}Connection: X-Real-IP\r\n`])
    expect(realLines(forwardRequest(request(lines), CLIENT))).toEqual(['X-Real-IP: 1.2.3.4']);
});

test('the far router sets X-Real-IP once, also if the near router passed on forged ones', () => {
  const forged = request(`${FORGED}X-Forwarded-For: 6.6.6.6, 2001:db8::1\r\n`);
  expect(realLines(relayRequest(forged, false))).toEqual(['X-Real-IP: 2001:db8::1']);
  const current = forwardRequest(request(FORGED), CLIENT).replace(/^.*\r\n.*\r\n|\r\n$/g, '');
  expect(realLines(relayRequest(request(current), false))).toEqual(['X-Real-IP: 1.2.3.4']);
});

test('names the dyno, writes one Content-Length and repeats the upgrade between routers', () => {
  const text = (lines: string): string =>
    forwardRequest(request(lines), { ...CLIENT, via: 'd' as DynoId, close: false });
  expect(text('Content-Length: 5\r\nContent-Length: 5\r\n')).toMatch(
    /\r\nkith-dyno: d\r\nContent-Length: 5\r\n\r\n$/,
  );
  expect(text('Content-Length: 0\r\n')).toMatch(/\r\nContent-Length: 0\r\n\r\n$/);
  expect(text('Transfer-Encoding: Chunked\r\n')).toMatch(/\r\nTransfer-Encoding: chunked\r\n\r\n$/);
  expect(text('Connection: upgrade\r\nUpgrade: websocket\r\n')).toMatch(
    /kith-dyno: d\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n$/,
  );
});

test("keeps a client's request id only if it has 20 to 200 allowed characters", () => {
  const idOf = (id: string): string => requestIdOf(request(`X-Request-Id: ${id}\r\n`), () => 'fresh');
  expect(idOf('0b0e75c1-0b0e-75c1-0b0e-75c10b0e75c1')).toBe('0b0e75c1-0b0e-75c1-0b0e-75c10b0e75c1');
  expect(idOf('short')).toBe('fresh');
  expect(idOf('x'.repeat(201))).toBe('fresh');
  expect(idOf(`${'x'.repeat(30)}"`)).toBe('fresh');
});

test('forwards response headers with one Content-Length and a new Connection header', () => {
  const head = response(
    'HTTP/1.1 200 OK\r\nContent-Length: 3\r\nContent-Length: 3\r\nConnection: close, X-Hop\r\nX-Hop: 1\r\nkith-error: x\r\n' +
      'Set-Cookie: a\r\nSet-Cookie: b\r\n\r\n',
  );
  expect(forwardResponse(head, 'GET', true, 3, () => 'now')).toBe(
    'HTTP/1.1 200 OK\r\nContent-Length: 3\r\nSet-Cookie: a\r\nSet-Cookie: b\r\nVia: 1.1 kith\r\nDate: now\r\nConnection: keep-alive\r\n\r\n',
  );
  const chunked = response('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n');
  expect(forwardResponse(chunked, 'GET', true, 'chunked', null)).toBe(
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nConnection: keep-alive\r\n\r\n',
  );
  const none = response('HTTP/1.1 204 No Content\r\nContent-Length: 0\r\n\r\n');
  expect(forwardResponse(none, 'GET', false, 0, null)).toBe(
    'HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n',
  );
});

test('preserves Date and the Upgrade header of a 426 through two routers', () => {
  const text =
    'HTTP/1.1 426 Upgrade Required\r\ndate: then\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n';
  const far = forwardResponse(response(text), 'GET', true, 0, null);
  expect(forwardResponse(response(far), 'GET', false, 0, () => 'now')).toBe(
    'HTTP/1.1 426 Upgrade Required\r\ndate: then\r\nVia: 1.1 kith\r\nUpgrade: websocket\r\nConnection: upgrade, close\r\n\r\n',
  );
});

const SERVED: RequestRecord = {
  code: null,
  method: 'GET',
  path: '/p?q',
  host: 'h',
  requestId: 'id',
  fwd: '1.2.3.4',
  dyno: 'web.1',
  connectMs: 0.6,
  serviceMs: 18,
  status: 200,
  bytes: 13,
  protocol: 'https',
  tlsVersion: 'TLSv1.3',
};

test.for([
  [
    {},
    'at=info method=GET path="/p?q" host=h request_id=id fwd="1.2.3.4" dyno=web.1 connect=1ms service=18ms status=200 bytes=13 protocol=https tls=true tls_version=tls1.3',
  ],
  [
    { code: 'H14', dyno: null, connectMs: null, serviceMs: null, status: 503, bytes: null, path: '/"x' },
    'at=error code=H14 desc="No web processes running" method=GET path="/%22x" host=h request_id=id fwd="1.2.3.4" dyno= connect= service= status=503 bytes= protocol=https tls=true tls_version=tls1.3',
  ],
  [
    { code: 'H27', status: 499 },
    'at=warning code=H27 desc="Client Request Interrupted" method=GET path="/p?q" host=h request_id=id fwd="1.2.3.4" dyno=web.1 connect=1ms service=18ms status=499 bytes=13 protocol=https tls=true tls_version=tls1.3 sock=client',
  ],
] as const)('formats a log line as Heroku does: %o', ([fields, line]) => {
  expect(routerLogLine({ ...SERVED, ...fields })).toBe(line);
});

test.for([
  {},
  { code: 'H14', dyno: null, connectMs: null, serviceMs: null, status: 503, bytes: null },
  { code: 'H26', status: 400, protocol: 'http', tlsVersion: null },
  { code: 'H27', status: 499, wasUploading: true, queuedMs: 40, serviceMs: 0, bytes: 0 },
  { path: '/ status=500 queued=9ms', fwd: '6.6.6.6, uploading=true rule=', host: '' },
] as const)('reads back the log line that it has written: %o', (fields) => {
  const record: RequestRecord = { ...SERVED, connectMs: 1, ...fields };
  const { protocol: _protocol, tlsVersion: _version, ...kept } = record;
  const expected = { wasUploading: false, queuedMs: 0, ...kept, isByRule: false };
  const line = routerLogLine(record);
  expect(parseRouterLogLine(line)).toEqual(expected);
  expect(parseRouterLogLine(`${line} rule="deny queued=7ms"`)).toEqual({ ...expected, isByRule: true });
});

test('reads no request from the other lines of the router', () => {
  expect(parseRouterLogLine('Error L10 (output buffer overflow): 3 messages dropped')).toBeNull();
});

test.for([
  ['H13', 5_000, true],
  ['H17', 5_000, true],
  ['H25', 5_000, true],
  ['H18', 20, true],
  ['H18', 5_000, false],
  ['H27', 20, false],
] as const)('%s after %d ms counts as a broken response: %s', ([code, serviceMs, isBroken]) => {
  expect(isBrokenResponse(parseRouterLogLine(routerLogLine({ ...SERVED, code, serviceMs }))!)).toBe(isBroken);
});
