import { expect, test } from 'vitest';
import type { DynoId, PeerId } from '../../../src/ids.ts';
import { tellOfClient, type Trust } from '../../../src/network/routing/client-story.ts';
import { parseRequestHead } from '../../../src/network/routing/http1/request-head.ts';
import { RequestPolicy } from '../../../src/network/routing/request-policy.ts';
import type { RoutePolicy, RouteTarget } from '../../../src/network/routing/table.ts';

const OK = 'HTTP/1.1 200 OK\r\n\r\n';
const SECURE = { header: 'X-Forwarded-Proto: https', trust: 'scheme' } as const;
const IDS = Array.from({ length: 2_000 }, (_, at) => String(at).padStart(36, '0'));

type Asked = { line?: string; host?: string; header?: string; trust?: Trust; id?: string; nowMs?: number };

function ask(rules: Partial<RoutePolicy>, asked: Asked = {}): RequestPolicy {
  const {
    line = 'GET /a?b',
    host = 'blog.lan',
    header = 'Accept: */*',
    trust = 'nothing',
    id = 'a'.repeat(36),
    nowMs = 0,
  } = asked;
  const head = parseRequestHead(`${line} HTTP/1.1\r\nHost: ${host}\r\n${header}\r\n\r\n`);
  if (head.tag !== 'request') throw new Error(head.reason);
  const client = tellOfClient(
    head,
    { address: '::1', client: '::1', protocol: 'http', port: 8080 },
    trust,
    [] as string[],
    () => true,
  );
  return new RequestPolicy(
    { canaryPercent: 0, hasAffinity: false, redirect: null, hsts: null, ...rules },
    head,
    client,
    nowMs,
    () => id,
  );
}

function web(index: number): RouteTarget {
  const place = { peer: 'p' as PeerId, local: true, host: '::1', port: 1 };
  return {
    ...place,
    dyno: `d${index}` as DynoId,
    name: `web.${index}`,
    ...(index > 100 ? { canary: true } : {}),
  };
}

function choices(rules: Partial<RoutePolicy>, ...indexes: number[]): readonly (string | undefined)[] {
  return IDS.map((id) => ask(rules, { id }).prefer(indexes.map((index) => web(index)))[0]?.name);
}

const share = (names: readonly unknown[], name: string): number =>
  (100 * names.filter((each) => each === name).length) / names.length;

test('a canary gets its share while it is available, and none after it has ended', () => {
  expect(Math.abs(share(choices({ canaryPercent: 5 }, 1, 101), 'web.101') - 5)).toBeLessThan(1.5);
  expect(share(choices({ canaryPercent: 5 }, 1), 'web.1')).toBe(100);
  expect(share(choices({ canaryPercent: 0 }, 101, 1), 'web.1')).toBe(100);
});

test('requests for the stable release wait while only the canary is up', () => {
  const waking = { starting: true, up: [web(101)] };
  expect(ask({}).waitsForStable(waking)).toBe(true);
  expect(ask({ canaryPercent: 100 }).waitsForStable(waking)).toBe(false);
  expect(ask({}).waitsForStable({ ...waking, starting: false })).toBe(false);
});

test('a new dyno takes its share of sessions and moves no others, in any order of dynos', () => {
  const before = choices({ hasAffinity: true }, 1, 2, 3);
  const after = choices({ hasAffinity: true }, 4, 3, 2, 1);
  expect(Math.abs(share(after, 'web.4') - 25)).toBeLessThan(3);
  expect(after.every((name, at) => name === 'web.4' || name === before[at])).toBe(true);
});

test('renews an ageing cookie with the same session, and replaces an invalid one', () => {
  const header = `Cookie: x=1; heroku-session-affinity=${'b'.repeat(36)}.0; y=2`;
  const response = (asked: Asked): string => ask({ hasAffinity: true }, asked).amend(OK);
  expect(response({ header })).toBe(OK);
  expect(response({ header, nowMs: 3 * 3_600_000 })).toContain(`=${'b'.repeat(36)}.3; Max-Age=86400`);
  expect(response({ header: 'Cookie: heroku-session-affinity=AECD' })).toContain(`=${'a'.repeat(36)}.0;`);
});

test.each<[Asked, string | null]>([
  [{}, '301 https://blog.lan/a?b'],
  [{ line: 'POST //x' }, '308 https://blog.lan//x'],
  [{ host: 'blog.lan:8080' }, '301 https://blog.lan:8443/a?b'],
  [{ host: 'blog.lan:9000' }, '301 https://blog.lan:9000/a?b'],
  [{ header: 'X-Forwarded-Proto: http', trust: 'all' }, '301 https://blog.lan/a?b'],
  [{ ...SECURE, trust: 'nothing' }, '301 https://blog.lan/a?b'],
  [SECURE, null],
  [{ line: 'GET /.well-known/acme-challenge/x' }, null],
])('redirects %j with %s', (asked, expected) => {
  const { redirect } = ask({ redirect: { chosen: null, https: 8443 } }, asked);
  expect(redirect && `${redirect.status} ${redirect.location}`).toBe(expected);
});

test('adds HSTS only over HTTPS, and only if the app sent none', () => {
  const rules = { hsts: 'max-age=5' };
  const own = 'HTTP/1.1 200 OK\r\nstrict-transport-security: max-age=9\r\n\r\n';
  expect(ask(rules).amend(OK)).toBe(OK);
  expect(ask(rules, SECURE).amend(OK)).toContain('\r\nStrict-Transport-Security: max-age=5\r\n\r\n');
  expect(ask(rules, SECURE).amend(own)).toBe(own);
});
