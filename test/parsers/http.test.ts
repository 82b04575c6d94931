import { isIP } from 'node:net';
import { posix } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { tokenOf } from '../../agent/api/auth.ts';
import { headersOf } from '../../agent/network/router/gate/verdict.ts';
import { parseRange } from '../../src/api/range.ts';
import { ipBytes } from '../../src/lib/outside/ip-address.ts';
import { sessionOf } from '../../src/network/routing/affinity.ts';
import { clientOf } from '../../src/network/routing/client-of.ts';
import { isBelow } from '../../src/network/routing/gate/paths.ts';
import { parseRulesHeader, rulesLine } from '../../src/network/routing/gate/rules-header.ts';
import { visitorOf } from '../../src/network/routing/gate/visitor.ts';
import { RequestHeadParser, ResponseHeadParser } from '../../src/network/routing/http1/head-parser.ts';
import { readRefused } from '../../src/network/routing/http1/refused-request.ts';
import type { RequestHead } from '../../src/network/routing/http1/request-head.ts';
import { requestToHttp1 } from '../../src/network/routing/http2/to-http1.ts';
import { parseLinkRequest, writeLinkRequest } from '../../src/network/routing/link-request.ts';
import { parsePortKey, writePortKey } from '../../src/network/routing/ports/port-key.ts';
import { damaged, orRefusal, SEEDED, textOf } from './inputs.ts';

const ID = '01234567-89ab-cdef-0123-456789abcdef';
const NO_HEAD = { host: '', headers: [] };

function headOf(text: string): RequestHead | null {
  const parsed = new RequestHeadParser().parse(Buffer.from(text, 'latin1'));
  return parsed?.tag === 'parsed' ? parsed.head : null;
}

// A pattern that backtracks would need hours for these.
test.each([' ', '1', 'a', '.', '\t '])('reads headers with a million times "%s"', async (unit) => {
  const run = unit.repeat(1_000_000);
  expect(readRefused(Buffer.from(`GET / HTTP/1.1\r\nHost:${run}x`)).host).toBeNull();
  expect(clientOf(`:${run}.x`)).toHaveLength(run.length + 3);
  expect(await orRefusal(() => parseRange(`id${run}[x`, ['id']))).toBeNull();
  expect(await orRefusal(() => parseRange(`id ..${run}]`, ['id']))).toBeNull();
  expect(tokenOf(`Bearer ${run}a b`)).toBeNull();
  expect(isBelow(`/open/..${run}x`, '/open')).toBe(unit !== '\t ');
  expect(sessionOf(headersOf({ Cookie: `;${run}` }), false, 0, () => ID).id).toBe(ID);
});

test('the details of a refused request are printable', () => {
  fc.assert(
    fc.property(damaged('GET /a?b HTTP/1.1\r\nHost:  blog.test \r\n\r\n'), (sent) => {
      const { method, path, host } = readRefused(sent);
      expect(method + path + (host ?? '')).toMatch(/^[!-~]*$/);
    }),
    SEEDED,
  );
});

test('a mended response has at most one header that frames its body', () => {
  const lines = textOf(
    'Content-Length: 1\r\n',
    'Content-Length : 01, 1\n',
    'Content-Length: 2\r\n',
    'Transfer-Encoding: chunked\r\n',
    ' folded\r\n',
    'A: b\n',
  );
  fc.assert(
    fc.property(lines, (text) => {
      const parsed = new ResponseHeadParser('GET', true).parse(Buffer.from(`HTTP/1.1 200\n${text}\r\n`));
      expect(parsed).not.toBeNull();
      const headers = parsed?.tag === 'parsed' ? parsed.head.headers : [];
      expect(headers.filter(({ key }) => key !== 'a').length).toBeLessThanOrEqual(1);
    }),
    SEEDED,
  );
});

test('no value in an HTTP/2 request becomes another header', () => {
  const value = fc.oneof(fc.constant('a'), textOf('a', '\r\n', '\n', 'added: 1', ' HTTP/1.1', '\0'));
  fc.assert(
    fc.property(value, value, fc.constantFrom('cookie', 'accept'), value, (path, host, name, text) => {
      const fields = [':method', 'GET', ':path', `/${path}`, ':authority', host, name, text];
      const keys = headOf(requestToHttp1(fields, false, null).text)?.headers.map(({ key }) => key) ?? [];
      expect(['host', 'connection', name]).toEqual(expect.arrayContaining(keys));
    }),
    SEEDED,
  );
});

test('a path below a prefix stays there, however the app decodes it', () => {
  const rest = textOf('/', '/', '.', '..', '%2e', '%2f', '%252e', '%5c', '\\', 'a', ';', '?');
  fc.assert(
    fc.property(rest, (text) => {
      fc.pre(isBelow(`/open/${text}`, '/open'));
      const path = decodeURIComponent(decodeURIComponent(new URL(`http://a/open/${text}`).pathname));
      expect(posix.normalize(path.replaceAll('\\', '/'))).toMatch(/^\/open(?:\/|$)/);
    }),
    SEEDED,
  );
});

test('a client cannot choose its address with X-Forwarded-For', () => {
  const proxies = ['10.0.0.1'];
  fc.assert(
    fc.property(textOf('10.0.0.1', '::1', ',', ' ', '"', '[', ':80'), (claim) => {
      const [direct, passed] = [claim, `${claim}, 192.0.2.7`].map((list) =>
        headersOf({ 'X-Forwarded-For': list }),
      );
      expect(visitorOf(direct ?? [], '192.0.2.7', proxies).address).toBe('192.0.2.7');
      expect(visitorOf(passed ?? [], '10.0.0.1', proxies).address).toBe('192.0.2.7');
    }),
    SEEDED,
  );
});

test('accepts the IP addresses that Node accepts', () => {
  fc.assert(
    fc.property(
      fc.oneof(fc.ipV4Extended(), fc.ipV6(), textOf('1', '256', '.', ':', '::', 'f', '1.2.3.4')),
      (text) => {
        expect(ipBytes(text)?.length ?? 0).toBe(isIP(text) === 6 ? 16 : isIP(text));
      },
    ),
    SEEDED,
  );
});

test('a damaged affinity cookie adds nothing to the new one', () => {
  fc.assert(
    fc.property(damaged(`a=b; heroku-session-affinity=${ID}.500`), (sent) => {
      const { id } = sessionOf(headersOf({ Cookie: sent.toString('latin1') }), false, 0, () => ID);
      expect(id).toMatch(/^[\da-f-]{36}$/);
    }),
    SEEDED,
  );
});

test('takes any password of a Basic login as the token', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (token) => {
      expect(tokenOf(`basic  ${Buffer.from(`me:${token}`).toString('base64')}`)).toBe(token);
    }),
    SEEDED,
  );
});

test('a router reads the headers that another one writes', () => {
  const requests = fc.array(fc.record({ link: fc.uuid(), count: fc.nat() }), { minLength: 1 });
  const timeouts = fc.record({ firstByteMs: fc.nat(), idleMs: fc.nat() });
  fc.assert(
    fc.property(requests, timeouts, textOf('5', '/tcp', '/udp', 'db', ':'), (sent, times, key) => {
      expect(parseLinkRequest(headOf(writeLinkRequest(sent)) ?? NO_HEAD)).toEqual(sent);
      const { headers } = headOf(`GET / HTTP/1.1\r\nHost: a\r\n${rulesLine(times)}\r\n`) ?? NO_HEAD;
      expect(parseRulesHeader(headers)).toEqual(times);
      expect(writePortKey(parsePortKey(key))).toBe(key);
    }),
    SEEDED,
  );
});
