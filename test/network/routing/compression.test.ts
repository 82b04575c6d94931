import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseChangedHeader, parseHeaderValue } from '../../../src/api/routing/parse-header-rule.ts';
import { PlatformError } from '../../../src/errors.ts';
import { routingRules } from '../../../src/ledger/traffic/routing-rules.ts';
import { acceptsGzip } from '../../../src/network/routing/compression/accepts-gzip.ts';
import { markedTag, withAppTags } from '../../../src/network/routing/compression/entity-tags.ts';
import { negotiate } from '../../../src/network/routing/compression/negotiate.ts';
import { withPlainDestination } from '../../../src/network/routing/dav-destination.ts';
import { withHeaders } from '../../../src/network/routing/http1/edit-head.ts';
import { roleOf } from '../../../src/network/routing/http1/header-role.ts';
import { valueOf } from '../../../src/network/routing/http1/http-syntax.ts';
import { parseRequestHead, type RequestHead } from '../../../src/network/routing/http1/request-head.ts';
import { parseResponseHead, type ResponseHead } from '../../../src/network/routing/http1/response-head.ts';
import { forwardResponse } from '../../../src/network/routing/http1/rewrite.ts';
import { SimpleResponse } from '../../../src/network/routing/simple/simple-response.ts';

type Fields = Readonly<Record<string, string | null>>;

const RUNS = { numRuns: 2_000, seed: 47 };

function linesOf(fields: Fields): string {
  const lines = Object.entries(fields).map(([name, value]) =>
    value === null ? '' : `${name}: ${value}\r\n`,
  );
  return `${lines.join('')}\r\n`;
}

function asked(fields: Fields = {}, first = 'GET / HTTP/1.1'): RequestHead {
  const head = parseRequestHead(
    `${first}\r\n${linesOf({ host: 'a.example', 'accept-encoding': 'gzip', ...fields })}`,
  );
  if (head.tag === 'rejected') throw new Error(head.reason);
  return head;
}

function answered(fields: Fields = {}, status = 200): ResponseHead {
  const all = { 'content-type': 'text/html', 'content-length': '2000', ...fields };
  const head = parseResponseHead(`HTTP/1.1 ${status} X\r\n${linesOf(all)}`, 'GET');
  if (head.tag === 'rejected') throw new Error(head.reason);
  return head;
}

test('gzip is accepted if its weight is positive and not below that of identity', () => {
  const weight = fc.constantFrom(null, '0', '0.000', '0.001', '0.5', '1', '1.0');
  const weights = fc.dictionary(fc.constantFrom('gzip', 'identity', '*', 'br', 'gzipped'), weight);
  const check = (given: Record<string, string | null>, blank: string, isUpper: boolean): void => {
    const header = Object.entries(given)
      .map(([name, q]) => (q === null ? name : `${name}${blank};${blank}q=${q}`))
      .join(`${blank},${blank}`);
    const of = (name: string): number => {
      const listed = [name, '*'].find((each) => each in given);
      return listed === undefined ? 0 : Number(given[listed] ?? 1);
    };
    expect(acceptsGzip(isUpper ? header.toUpperCase() : header)).toBe(
      of('gzip') > 0 && of('gzip') >= of('identity'),
    );
  };
  fc.assert(fc.property(weights, fc.constantFrom('', ' ', '\t'), fc.boolean(), check), RUNS);
  fc.assert(
    fc.property(fc.string(), (text) => !acceptsGzip(`${text},gzip;q=0`)),
    RUNS,
  );
  expect([null, '', 'gzip;q=2', 'gzip;q=', 'x-gzip'].map(acceptsGzip)).toEqual([
    false,
    false,
    false,
    false,
    true,
  ]);
});

test.each<[Fields, Fields, number?]>([
  [{}, { 'content-type': 'Application/JSON; charset=utf-8', etag: 'W/"a"' }],
  [{}, { 'content-type': 'application/xml' }, 207],
  [{}, { 'content-type': 'image/svg+xml', etag: '"a"' }],
  [{}, { 'content-length': null }, 404],
  [{ 'sec-fetch-site': 'cross-site' }, {}],
  [{ 'sec-fetch-site': 'same-origin', cookie: 'a=b' }, {}],
])('a request with %j may get a response with %j compressed', (request, response, status) => {
  expect(negotiate(asked(request), answered(response, status)).gzip).not.toBeNull();
});

test.each<[Fields, Fields, number?]>([
  [{ range: 'bytes=0-' }, {}],
  [{ 'cache-control': 'no-transform' }, {}],
  [{ 'sec-fetch-site': 'cross-site', cookie: 'a=b' }, {}],
  [{ authorization: 'Basic YTpi' }, { etag: '"a"' }],
  [{}, { 'content-type': 'text/calendar', etag: '"a"' }],
  [{}, { etag: 'unquoted' }],
  [{}, { 'content-type': 'text/event-stream' }],
  [{}, { 'content-type': 'application/grpc-web+json' }],
  [{}, { 'content-type': 'image/jpeg' }],
  [{}, { 'content-type': null }],
  [{}, { 'content-encoding': 'br' }],
  [{}, { 'content-length': '1023' }],
  [{}, { 'content-length': '40000000' }],
  [{}, { 'cache-control': 'public, No-Transform' }],
  [{}, { 'content-digest': 'sha-256=:a:' }],
  [{}, { 'content-length': null, trailer: 'Server-Timing, Content-Digest' }],
  [{}, { 'content-disposition': 'attachment; filename=a.html' }],
  [{}, { 'x-accel-buffering': 'no' }],
  [{}, {}, 204],
  [{}, {}, 206],
  [{}, {}, 304],
])('a request with %j gets a response with %j as it is (status %s)', (request, response, status) => {
  const { plain, gzip } = negotiate(asked(request), answered(response, status));
  expect([gzip, valueOf(plain.headers, 'etag')]).toEqual([null, response['etag'] ?? null]);
});

test.each([
  [null, null],
  ['Cookie', 'Cookie, Accept-Encoding'],
])('a 304 with Vary %j leaves a cache with all that the stored response varies by', (vary, expected) => {
  const { plain } = negotiate(asked(), answered({ 'content-type': null, vary }, 304));
  expect(valueOf(plain.headers, 'vary')).toBe(expected);
});

test('an HTTP/1.0 client gets no compression', () => {
  expect(negotiate(asked({}, 'GET / HTTP/1.0'), answered()).gzip).toBeNull();
});

test('the app gets back the tags that it sent', () => {
  const tags = fc.array(fc.tuple(fc.stringMatching(/^"[!#-~]{0,9}(?:-gzip)?"$/), fc.boolean()), {
    minLength: 1,
  });
  const check = (sent: [string, boolean][], name: string): void => {
    const value = sent.map(([tag, isMarked]) => (isMarked ? markedTag(tag) : tag)).join(', ');
    const seen = (fields: Fields): unknown =>
      valueOf(withAppTags(asked({ [name]: value, ...fields })).headers, name);
    expect(seen({})).toBe(sent.map(([tag]) => tag).join(', '));
    expect([seen({ range: 'bytes=1-' }), seen({ 'accept-encoding': null })]).toEqual([value, value]);
  };
  fc.assert(fc.property(tags, fc.constantFrom('if-match', 'if-none-match', 'if'), check), {
    ...RUNS,
    numRuns: 300,
  });
});

test('the shortcut sends what the full path would, and keeps small and incompressible responses', () => {
  const fields = fc.record({
    'content-type': fc.constantFrom(null, 'text/html', 'image/png'),
    'content-length': fc.constantFrom('2', '1023', '1024'),
    'content-encoding': fc.constantFrom(null, null, 'br'),
    vary: fc.constantFrom(null, null, 'Cookie', 'accept-encoding'),
  });
  const simple = new SimpleResponse();
  const check = (given: Fields, status: number, encodings: string | null): void => {
    const head = answered(status === 304 ? { ...given, 'content-length': null } : given, status);
    const body = 'a'.repeat(Number(head.body));
    expect(simple.read(Buffer.from(head.text + body))).toBe(true);
    const isKept = simple.negotiate(encodings !== null);
    const isPlain = given['content-type'] === 'image/png' || (status === 200 && body.length < 1024);
    expect(isKept || !isPlain).toBe(true);
    if (!isKept) return;
    const { plain, gzip } = negotiate(asked({ 'accept-encoding': encodings }), head);
    simple.forward(true, () => 'now', null);
    expect([simple.out.bytes.toString('latin1', 0, simple.out.length), gzip]).toEqual([
      forwardResponse(plain, 'GET', true, plain.body, () => 'now') + body,
      null,
    ]);
  };
  fc.assert(
    fc.property(fields, fc.constantFrom(200, 206, 304, 404), fc.constantFrom(null, 'gzip'), check),
    RUNS,
  );
});

test('an accepted header rule adds exactly one header, and keeps the framing', () => {
  const names = fc.oneof(
    fc.string({ maxLength: 4 }),
    fc.constantFrom('X-A', 'Content-Length', 'Transfer_Encoding'),
  );
  const values = fc.string({
    unit: fc.constantFrom('a', 'b', ' ', ':', ';', '"', '\r', '\n', '\0', 'é'),
    maxLength: 4,
  });
  let accepted = 0;
  const check = (name: string, value: string): void => {
    let rule: [string, string];
    try {
      rule = [
        `header:${parseChangedHeader(name, 'set', (key) => roleOf(key) === 'hop')}`,
        parseHeaderValue('header', value),
      ];
    } catch (error) {
      if (error instanceof PlatformError) return;
      throw error;
    }
    accepted += 1;
    const changed = withHeaders(answered(), routingRules(new Map([rule])).headers ?? []);
    expect(parseResponseHead(forwardResponse(changed, 'GET', true, 2_000, null), 'GET')).toMatchObject({
      body: 2_000,
      headers: [{}, {}, { key: name.toLowerCase(), value: value.trim() }, { key: 'connection' }],
    });
  };
  fc.assert(fc.property(names, values, check), RUNS);
  expect(accepted).toBeGreaterThan(20);
});

test('a refused MOVE is repeated once, and only for a target on the same host', () => {
  const client = { client: '', forwardedFor: '', protocol: 'https', port: 443, host: 'a.example' } as const;
  const origins = [
    'https://a.example',
    'HTTPS://A.example:443',
    'http://a.example',
    'https://a.example.org',
    '',
  ];
  const check = (origin: string, path: string, method: string, status: number): void => {
    const again = withPlainDestination(
      asked({ destination: origin + path }, `${method} / HTTP/1.1`),
      client,
      status,
    );
    const isDue = origins.indexOf(origin) < 2 && method !== 'POST' && (status === 400 || status === 502);
    expect(again && valueOf(again.headers, 'destination')).toBe(isDue ? `http://a.example${path}` : null);
    expect(again && withPlainDestination(again, client, status)).toBeNull();
  };
  const [methods, statuses] = [fc.constantFrom('MOVE', 'COPY', 'POST'), fc.constantFrom(201, 400, 412, 502)];
  fc.assert(
    fc.property(fc.constantFrom(...origins), fc.stringMatching(/^\/[!-~]*$/), methods, statuses, check),
    RUNS,
  );
});
