import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ByteWriter } from '../../../src/network/routing/http1/byte-writer.ts';
import { tellOfClient, type Caller } from '../../../src/network/routing/client-story.ts';
import { RequestHeadParser, ResponseHeadParser } from '../../../src/network/routing/http1/head-parser.ts';
import { routerLogLine } from '../../../src/lib/reports/router-log-line.ts';
import { HOST, parseRequestHead } from '../../../src/network/routing/http1/request-head.ts';
import { RequestPolicy } from '../../../src/network/routing/request-policy.ts';
import { leavesOpen, mayShareConnection, risksStrayBody } from '../../../src/network/routing/reuse.ts';
import { forwardRequest, forwardResponse, requestIdOf } from '../../../src/network/routing/http1/rewrite.ts';
import {
  addSimpleLogLine,
  dynoPart,
  endingPart,
} from '../../../src/network/routing/simple/simple-log-line.ts';
import { SimpleRequest } from '../../../src/network/routing/simple/simple-request.ts';
import { SimpleResponse } from '../../../src/network/routing/simple/simple-response.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';

const ID = '0a1b2c3d-0000-4000-8000-00000000abcd';
const DATE = 'Fri, 25 Dec 2026 21:47:31 GMT';
const START_MS = 1_798_235_221_446;
const CALLER: Caller = { address: '2001:db8::7', client: '2001:db8:0:0', port: 8443, protocol: 'https' };
const RUNS = { numRuns: 20_000, seed: 13 };

const USUAL = [
  'Accept: */*',
  'User-Agent: a\tb \xe9\xff~',
  'X-Empty: ',
  'A: b',
  'Connection: keep-alive',
  'content-type: text/html',
  'Cookie: a=b; c=d',
];
const SPECIAL = [
  ...['close', 'Close', 'Keep-Alive', 'upgrade', 'close, a', 'a', ''].map((value) => `connection: ${value}`),
  ...['Bearer a', 'basic a=', 'NTLM a', 'Bearer ntlm a', 'Bearer '].map((value) => `Authorization: ${value}`),
  ...['0', '2', '02', '+2', '2, 2', ''].map((value) => `Content-Length: ${value}`),
  ...`Host Close TE te Via Upgrade Expect Keep-Alive Date Forwarded X-Forwarded-For X-Forwarded-Proto X-Forwarded-Other
  X-Request-Id X_Request_Id Content_Length Kith-Dyno kith-error Kith Proxy-Connection HTTP2-Settings Connect-Time
  Strict-Transport-Security X-Real-IP x-real-ip X_Real_IP X.Real.IP`
    .split(/\s+/)
    .map((name) => `${name}: ${'a'.repeat(20)}`),
  'Transfer-Encoding: chunked',
  'A:b',
  'A:  b',
  'A: b ',
  'A : b',
  ' folded',
  `${'A'.repeat(1_001)}: b`,
];

const headers = fc.array(
  fc.oneof({ arbitrary: fc.constantFrom(...USUAL), weight: 3 }, fc.constantFrom(...SPECIAL)),
  { maxLength: 5 },
);
const oddByte = fc.oneof(fc.constantFrom(0, 9, 10, 13, 32, 34, 35, 58, 127, 255), fc.nat(255));
/** Inserts, replaces or removes one byte in half of the messages. */
const damage = fc.option(fc.tuple(fc.nat(), fc.nat(1), fc.array(oddByte, { maxLength: 1 })), { freq: 2 });

function messages(first: string[], needed: string, ends: string[]) {
  return fc
    .tuple(fc.constantFrom(...first), headers, headers, fc.constantFrom(...ends), damage)
    .map(([line, before, after, end, change]) => {
      const bytes = [...Buffer.from([line, ...before, needed, ...after, '', end].join('\r\n'), 'latin1')];
      if (change !== null) bytes.splice(change[0] % bytes.length, change[1], ...change[2]);
      return Buffer.from(bytes);
    });
}

function textOf({ bytes, length }: ByteWriter): string {
  return bytes.toString('latin1', 0, length);
}

function forwarded(request: SimpleRequest): SimpleRequest {
  request.forward(CALLER, (out) => out.addLatin1(ID), START_MS);
  return request;
}

test('a simple request is forwarded and logged exactly as by the full parser', () => {
  const lines = ['/', '/a?b=\\c', '/', '/.well-known/a', '/"', 'http://a.example/'].map(
    (path) => `GET ${path} HTTP/1.1`,
  );
  const [request, response] = [new SimpleRequest(), new SimpleResponse()];
  response.read(Buffer.from('HTTP/1.1 404 Not Found\r\nContent-Length: 10\r\n\r\n0123456789'));
  let taken = 0;
  const check = (data: Buffer): void => {
    if (!request.read(data) || !HOST.test(request.host)) return;
    taken += 1;
    const parsed = new RequestHeadParser().parse(data);
    if (parsed?.tag !== 'parsed') throw new Error('The full parser did not accept the request');
    const { head, end } = parsed;
    const client = tellOfClient(head, CALLER, 'all', { includes: () => true }, () => true);
    const requestId = requestIdOf(head, () => ID);
    const how = { client, requestId, startMs: START_MS, connectMs: 0, routeMs: 0, close: false, via: null };
    const line = new ByteWriter(10_000);
    addSimpleLogLine(line, forwarded(request), response, 12.5, dynoPart('web.1'), endingPart('TLSv1.3'));
    const again = parseRequestHead(request.text, true);
    expect({
      sent: textOf(request.out),
      resent: again.tag === 'request' && forwardRequest(again, how),
      logged: textOf(line),
      facts: [data.length, request.host, request.closes, true],
    }).toEqual({
      sent: forwardRequest(head, how),
      resent: forwardRequest(head, how),
      logged: visibleText(
        routerLogLine({
          code: null,
          method: head.method,
          path: head.target,
          host: head.host,
          requestId,
          fwd: client.forwardedFor,
          dyno: 'web.1',
          connectMs: 0,
          serviceMs: 12.5,
          status: 404,
          bytes: 10,
          protocol: client.protocol,
          tlsVersion: 'TLSv1.3',
        }),
      ),
      facts: [end, head.host, head.connection.includes('close'), mayShareConnection(head)],
    });
  };
  fc.assert(
    fc.property(
      messages([...lines, 'GET / HTTP/1.0', 'HEAD / HTTP/1.1'], 'Host: a.example:80', ['', '', '', 'x']),
      check,
    ),
    RUNS,
  );
  expect(taken).toBeGreaterThan(1_000);
});

test('a simple response is forwarded exactly as by the full parser', () => {
  const lines = ['200 OK', '200 ', '200', '204 a', '304 a', '408 a', '426 a', '103 a', '999 \xe9'].map(
    (rest) => `HTTP/1.1 ${rest}`,
  );
  const response = new SimpleResponse();
  const asked = parseRequestHead('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
  if (asked.tag !== 'request') throw new Error('The request is invalid');
  const client = { ...CALLER, forwardedFor: '', host: 'a' };
  let taken = 0;
  const check = (data: Buffer, keepsAlive: boolean, hsts: string | null): void => {
    if (!response.read(data)) return;
    taken += 1;
    const parser = new ResponseHeadParser('GET', true);
    const parsed = parser.parse(data);
    if (parsed?.tag !== 'parsed') throw new Error('The full parser did not accept the response');
    const { head, end } = parsed;
    const policy = new RequestPolicy(
      { hsts, canaryPercent: 0, hasAffinity: false, redirect: null },
      asked,
      client,
      0,
      () => ID,
    );
    response.forward(keepsAlive, () => DATE, hsts);
    expect([textOf(response.out), response.status, response.bodyBytes, data.length - end]).toEqual([
      policy.amend(forwardResponse(head, 'GET', keepsAlive, head.body, () => DATE)) +
        data.toString('latin1', end),
      head.status,
      head.body,
      head.body,
    ]);
    expect(!parser.isMended && leavesOpen(head) && !risksStrayBody(head, 'GET')).toBe(true);
  };
  const responses = fc.oneof(
    messages([...lines, 'HTTP/1.0 200 OK'], 'Content-Length: 2', ['ok', 'ok', '\r\n', 'o', 'ok!']),
    messages(lines, 'ETag: "a"', ['', 'ok']),
  );
  fc.assert(fc.property(responses, fc.boolean(), fc.constantFrom(null, 'max-age=60'), check), RUNS);
  expect(taken).toBeGreaterThan(1_000);
});

test("a browser's request and a typical app's response are simple", () => {
  const request = `GET /assets/app.css?v=3 HTTP/1.1
Host: blog.example.com
Connection: keep-alive
sec-ch-ua: "Chromium";v="140", "Not=A?Brand";v="24"
User-Agent: Mozilla/5.0 (X11; Linux x86_64)
Accept-Encoding: gzip, deflate, br, zstd
Cookie: session=${'a'.repeat(2_000)}\n\n`;
  const response = `HTTP/1.1 200 OK
X-Request-Id: ${ID}
Content-Length: 14000
Connection: keep-alive
Keep-Alive: timeout=5\n\n${'a'.repeat(14_000)}`;
  expect(new SimpleRequest().read(Buffer.from(request.replaceAll('\n', '\r\n')))).toBe(true);
  expect(new SimpleResponse().read(Buffer.from(response.replaceAll('\n', '\r\n')))).toBe(true);
});

test('the start of a message is never completed by the bytes of an earlier one', () => {
  for (const [reader, text] of [
    [new SimpleRequest(), 'GET / HTTP/1.1\r\nHost: a\r\nA: b\r\n\r\n'],
    [new SimpleResponse(), 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok'],
  ] as const) {
    const data = Buffer.from(text);
    for (let end = 0; end < data.length; end += 1)
      expect([reader.read(data), reader.read(data.subarray(0, end))]).toEqual([true, false]);
  }
});

test('a ByteWriter copies any bytes unchanged, up to its last byte', () => {
  const parts = fc.array(fc.uint8Array({ maxLength: 400, size: 'max' }), { maxLength: 5 });
  const check = (arrays: Uint8Array[]): void => {
    const out = new ByteWriter(Buffer.concat(arrays).length);
    for (const bytes of arrays) {
      const part = new ByteWriter(bytes.length);
      part.addBytes(Buffer.from(bytes), 0, bytes.length);
      out.add(part);
    }
    expect(textOf(out)).toBe(Buffer.concat(arrays).toString('latin1'));
  };
  fc.assert(fc.property(parts, check), { numRuns: 300, seed: 13 });
});

test.for([0, 9, 10, 65_535, 2 ** 31 - 1])('a ByteWriter writes the integer %i', (value) => {
  const out = new ByteWriter(10);
  out.addInteger(value);
  expect(textOf(out)).toBe(String(value));
});

test.for([0, 7, 999, 1_000, START_MS - 446, START_MS - 439, START_MS - 400, START_MS])(
  'a ByteWriter writes the time %i',
  (ms) => {
    const out = new ByteWriter(13);
    out.addTime(ms);
    expect(textOf(out)).toBe(String(ms));
  },
);
