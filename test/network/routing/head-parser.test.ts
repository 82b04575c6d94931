import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  RequestHeadParser,
  ResponseHeadParser,
  type Parsed,
} from '../../../src/network/routing/http1/head-parser.ts';
import type { Rejection } from '../../../src/network/routing/http1/http-syntax.ts';
import type { RequestHead } from '../../../src/network/routing/http1/request-head.ts';
import { forwardResponse, relayRequest } from '../../../src/network/routing/http1/rewrite.ts';
import { SMUGGLING_CASES } from './helpers/smuggling-corpus.ts';

type Result = Parsed<RequestHead> | Rejection | null;

function parse(text: string | Buffer): Result {
  return new RequestHeadParser().parse(typeof text === 'string' ? Buffer.from(text, 'latin1') : text);
}

function mustParse(text: string): RequestHead {
  const result = parse(text);
  if (result?.tag !== 'parsed') throw new Error(`Not parsed: ${JSON.stringify(result)}`);
  return result.head;
}

/** Feeds the parser in pieces, as a socket would, and returns the first result. */
function parseInPieces(bytes: Buffer, ends: readonly number[]): Result {
  const parser = new RequestHeadParser();
  for (const end of [...ends, bytes.length]) {
    const result = parser.parse(bytes.subarray(0, end));
    if (result !== null) return result;
  }
  return null;
}

test.for(SMUGGLING_CASES)('rejects $name', ({ bytes, status }) => {
  expect(parse(bytes)).toMatchObject({ tag: 'rejected', status });
});

test('rejects each smuggling case the same way however the input is split', () => {
  const long = SMUGGLING_CASES.map((each) => Buffer.from(each.bytes, 'latin1'));
  fc.assert(
    fc.property(fc.constantFrom(...long), fc.array(fc.nat(), { maxLength: 6 }), (bytes, at) => {
      const ends = at.map((each) => each % bytes.length).sort((a, b) => a - b);
      expect(parseInPieces(bytes, ends)).toEqual(parse(bytes));
    }),
    { numRuns: 2_000 },
  );
});

test('parses a request with common headers', () => {
  const head = mustParse(
    'POST /a?b=%20 HTTP/1.1\r\nHost: Web.example.com:8080\r\nContent-Length: 5\r\nContent-Length: 5\r\nX: \t y z \r\n' +
      'Connection: Keep-Alive, X\r\n\r\n',
  );
  expect(head).toMatchObject({
    method: 'POST',
    target: '/a?b=%20',
    minor: 1,
    host: 'Web.example.com:8080',
    body: 5,
    connection: ['keep-alive', 'x'],
    upgrade: null,
  });
  expect(head.headers.at(-2)).toMatchObject({ name: 'X', key: 'x', value: 'y z' });
});

test('skips one empty line before a request and returns the offset past the head', () => {
  expect(parse('\r\nGET / HTTP/1.1\r\nHost: a\r\n\r\nrest')).toMatchObject({ tag: 'parsed', end: 29 });
});

test('accepts absolute-form targets, OPTIONS * and bracketed IPv6 addresses', () => {
  expect(mustParse('GET http://a?x HTTP/1.1\r\nHost: A\r\n\r\n').target).toBe('/?x');
  expect(mustParse('OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n').target).toBe('*');
  expect(mustParse('GET / HTTP/1.1\r\nHost: [::1]:80\r\n\r\n').host).toBe('[::1]:80');
  expect(mustParse('GET / HTTP/1.0\r\n\r\n').host).toBe('');
});

test('ignores upgrades to h2c or TLS, and upgrades not listed in Connection', () => {
  const upgradeOf = (lines: string): string | null =>
    mustParse(`GET / HTTP/1.1\r\nHost: a\r\n${lines}\r\n`).upgrade;
  expect(upgradeOf('Connection: Upgrade\r\nUpgrade: websocket\r\n')).toBe('websocket');
  expect(upgradeOf('Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n')).toBe(null);
  expect(upgradeOf('Connection: Upgrade\r\nUpgrade: TLS/1.2\r\n')).toBe(null);
  expect(upgradeOf('Upgrade: websocket\r\n')).toBe(null);
});

test('gives the same result for arbitrary input however it is split', () => {
  const line = fc.constantFrom(
    'GET / HTTP/1.1\r\n',
    'POST /x HTTP/1.0\r\n',
    'Host: a\r\n',
    'Content-Length: 3\r\n',
    'X: y\r\n',
    '\r\n',
    '\n',
    '\r',
    'Transfer-Encoding: chunked\r\n',
    ' ',
    ':',
    'abc',
    '\0',
    '\xff',
  );
  const bytes = fc.oneof(
    fc.array(line, { maxLength: 12 }).map((lines) => Buffer.from(lines.join(''), 'latin1')),
    fc.uint8Array({ maxLength: 200 }).map((array) => Buffer.from(array)),
  );
  fc.assert(
    fc.property(bytes, fc.array(fc.nat({ max: 200 }), { maxLength: 5 }), (buffer, at) => {
      const ends = at.filter((each) => each < buffer.length).sort((a, b) => a - b);
      expect(parseInPieces(buffer, ends)).toEqual(parse(buffer));
    }),
    { numRuns: 3_000 },
  );
});

test('the next router parses a forwarded head as the same request', () => {
  const token = fc.stringMatching(/^[!#$%&'*+.^`|~0-9A-Za-z-]{1,20}$/);
  const value = fc.stringMatching(/^[!-~]([ -~\x80-\xff]{0,30}[!-~])?$/); // oxlint-disable-line no-control-regex
  const skipped =
    /^(?:host|connection|keep-alive|te|upgrade|expect|content-length|transfer-encoding|proxy-.*|http2-settings|kith-.*)$/i;
  const request = fc.record({
    method: token.filter((each) => each !== 'CONNECT'),
    target: fc.stringMatching(/^\/[!$-~]{0,40}$/),
    headers: fc.array(
      fc.tuple(
        token.filter((each) => !skipped.test(each)),
        value,
      ),
      { maxLength: 8 },
    ),
    body: fc.oneof(fc.nat(), fc.constant('chunked' as const)),
  });
  fc.assert(
    fc.property(request, ({ method, target, headers, body }) => {
      const framing = body === 'chunked' ? 'Transfer-Encoding: chunked' : `Content-Length: ${body}`;
      const lines = ['Host: a', ...headers.map(([name, text]) => `${name}: ${text}`), framing];
      const first = mustParse(`${method} ${target} HTTP/1.1\r\n${lines.join('\r\n')}\r\n\r\n`);
      const second = mustParse(relayRequest(first, false));
      expect({ ...second, headers: null }).toEqual({ ...first, headers: null });
      expect(mustParse(relayRequest(second, false))).toEqual(second);
      const ofClient = (head: RequestHead) => head.headers.filter((each) => !skipped.test(each.key));
      expect(ofClient(second)).toEqual(ofClient(first));
    }),
    { numRuns: 1_000 },
  );
});

test.for([
  ['HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n', 'GET', 3],
  ['HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n', 'HEAD', 0],
  ['HTTP/1.1 304 Not Modified\r\nContent-Length: 3\r\n\r\n', 'GET', 0],
  ['HTTP/1.1 200 \r\nTransfer-Encoding: Chunked\r\n\r\n', 'GET', 'chunked'],
  ['HTTP/1.0 200 OK\r\n\r\n', 'GET', 'close'],
] as const)('the response %j to a %s has body length %s', ([text, method, body]) => {
  expect(new ResponseHeadParser(method).parse(Buffer.from(text))).toMatchObject({
    tag: 'parsed',
    head: { body },
  });
});

test.for([
  'HTTP/1.1 200\r\n\r\n',
  'HTTP/2 200 OK\r\n\r\n',
  'HTTP/1.1 99 Low\r\n\r\n',
  'HTTP/1.1 200 OK\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n',
  'HTTP/1.1 200 OK\r\nContent-Length: 3\r\nContent-Length: 4\r\n\r\n',
  'HTTP/1.1 200 OK\r\nX: a\r\n b\r\n\r\n',
  'HTTP/1.1 200 OK\nX: a\n\n',
])('rejects the response %j', (text) => {
  expect(new ResponseHeadParser('GET').parse(Buffer.from(text))).toMatchObject({ tag: 'rejected' });
});

const MENDED: readonly (readonly [
  name: string,
  text: string,
  status: string,
  headers: string[],
  body: unknown,
])[] = [
  ['no reason phrase', '200\r\nA: b', '200 ', ['A: b'], 'close'],
  ['bare LFs', '200 OK\nA: b\nContent-Length: 3', '200 OK', ['A: b', 'Content-Length: 3'], 3],
  ['LF and CRLF', '200 OK\nA: b\r\nC: d', '200 OK', ['A: b', 'C: d'], 'close'],
  [
    'both Transfer-Encoding and Content-Length',
    '200 OK\r\nContent-Length: 3\r\nTransfer-Encoding: chunked',
    '200 OK',
    ['Transfer-Encoding: chunked'],
    'chunked',
  ],
  [
    'a repeated Transfer-Encoding',
    '200 OK\r\nTransfer-Encoding: chunked\r\ntransfer-encoding: Chunked',
    '200 OK',
    ['Transfer-Encoding: chunked'],
    'chunked',
  ],
  [
    'identity',
    '200 OK\r\nTransfer-Encoding: identity\r\nContent-Length: 3',
    '200 OK',
    ['Content-Length: 3'],
    3,
  ],
  [
    'three identical lengths',
    '200 OK\r\nContent-Length: 3, 3\r\nContent-Length: 03',
    '200 OK',
    ['Content-Length: 3'],
    3,
  ],
  ['a folded header', '200 OK\r\nX: a\r\n \tb\r\nY: c', '200 OK', ['X: a b', 'Y: c'], 'close'],
  ['a space before the colon', '200 OK\r\nX \t: a', '200 OK', ['X: a'], 'close'],
];

test.for(MENDED)(
  'accepts a response with %s on a single-use connection',
  ([, text, status, headers, body]) => {
    const bytes = Buffer.from(`HTTP/1.1 ${text}${text.includes('\r') ? '\r\n\r\n' : '\n\n'}rest`);
    const parsed = new ResponseHeadParser('GET', true).parse(bytes);
    if (parsed?.tag !== 'parsed') throw new Error(`Not parsed: ${JSON.stringify(parsed)}`);
    expect(bytes.subarray(parsed.end).toString()).toBe('rest');
    expect(`${parsed.head.status} ${parsed.head.reason}`).toBe(status);
    expect(parsed.head.headers.map(({ name, value }) => `${name}: ${value}`)).toEqual(headers);
    expect(parsed.head.body).toBe(body);
  },
);

test('accepts chunked encoding in an HTTP/1.0 response', () => {
  const text = 'HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n';
  expect(new ResponseHeadParser('GET', true).parse(Buffer.from(text))).toMatchObject({
    head: { body: 'chunked' },
  });
});

test.for([
  'HTTP/1.1 200 OK\r\nContent-Length: 3\r\nContent-Length: 4\r\n\r\n',
  'HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n',
  'HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n',
  'HTTP/1.1 200 OK\r\nno header\r\n\r\n',
  'HTTP/2 200 OK\r\n\r\n',
  'HTTP/1.1 200 OK\r\nX: a\0b\r\n\r\n',
])('rejects the response %j even on a single-use connection', (text) => {
  expect(new ResponseHeadParser('GET', true).parse(Buffer.from(text))).toMatchObject({ tag: 'rejected' });
});

test('repairs a response the same way however it is split, and the result passes strict parsing', () => {
  const line = fc.constantFrom(
    'HTTP/1.1 200 OK',
    'HTTP/1.0 404',
    'X: y',
    ' z',
    'X : y',
    'Content-Length: 3',
    'Content-Length: 3, 3',
    'Transfer-Encoding: chunked',
    '',
  );
  const ending = fc.constantFrom('\r\n', '\n');
  fc.assert(
    fc.property(fc.array(fc.tuple(line, ending)), fc.array(fc.nat({ max: 200 })), (lines, at) => {
      const bytes = Buffer.from(`HTTP/1.1 200 OK\r\n${lines.flat().join('')}\r\n\r\n`);
      const whole = new ResponseHeadParser('GET', true).parse(bytes);
      const pieces = new ResponseHeadParser('GET', true);
      const ends = [...at.filter((each) => each < bytes.length).sort((a, b) => a - b), bytes.length];
      expect(
        ends
          .values()
          .map((end) => pieces.parse(bytes.subarray(0, end)))
          .find((each) => each !== null),
      ).toEqual(whole);
      if (whole?.tag !== 'parsed') return;
      const sent = Buffer.from(forwardResponse(whole.head, 'GET', true, whole.head.body, null), 'latin1');
      expect(new ResponseHeadParser('GET').parse(sent)).toMatchObject({ head: { body: whole.head.body } });
    }),
    { numRuns: 1_000 },
  );
});

test('treats every byte at every place alike in a whole head and in one that arrives in pieces', () => {
  const valid = 'GET /a HTTP/1.1\r\nHost: a\r\nX: y\r\n\r\n';
  const heads = Array.from({ length: valid.length * 256 }, (_, n) =>
    Buffer.from(valid).fill(n & 255, n >> 8, (n >> 8) + 1),
  );
  const differing = heads.filter(
    (bytes) => JSON.stringify(parse(bytes)) !== JSON.stringify(parseInPieces(bytes, [1])),
  );
  expect(differing).toEqual([]);
});

test.for(['/a HTTP/1.1', '/a HTTP/1.0', 'http://a/a HTTP/1.1'])(
  'keeps the order of copied and tidied lines after GET %s',
  (rest) => {
    const head = mustParse(
      `GET ${rest}\r\nTE: x\r\nHost: a\r\nA:1\r\nB: 2\r\nC: 3\r\nKith_Dyno: x\r\nD: 4 \r\nTE: y\r\nE: 5\r\n\r\n`,
    );
    expect(relayRequest(head, false)).toBe(
      'GET /a HTTP/1.1\r\nHost: a\r\nA: 1\r\nB: 2\r\nC: 3\r\nD: 4\r\nE: 5\r\n\r\n',
    );
  },
);
