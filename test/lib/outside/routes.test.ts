import { expect, test } from 'vitest';
import { planRoutes } from '../../../src/lib/outside/plan-routes.ts';
import { proxyFor, type Env } from '../../../src/lib/outside/proxy-for.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';

test.for<[url: string, env: Env, proxy: string | undefined]>([
  ['https://a.example', { https_proxy: 'http://low:1', HTTPS_PROXY: 'http://up:1' }, 'http://low:1/'],
  ['https://a.example', { https_proxy: '', HTTPS_PROXY: 'up:3128' }, 'http://up:3128/'],
  ['https://a.example', { http_proxy: 'http://plain:1' }, undefined],
  ['http://a.example', { HTTP_PROXY: 'https://me:pw@up:1', all_proxy: 'all:1' }, 'https://me:pw@up:1/'],
  ['http://a.example', { ALL_PROXY: 'all:1' }, 'http://all:1/'],
  ['git://a.example', { all_proxy: 'all:1' }, undefined],
  ['https://a.example', { https_proxy: 'http://[' }, undefined],
  ['https://a.example', { https_proxy: 'low:1', NO_PROXY: 'a.example' }, undefined],
])('chooses the proxy for %s from %o', ([url, env, proxy]) => {
  expect(proxyFor(new URL(url), env)?.href).toBe(proxy);
});

test.for<[list: string, direct: string[], proxied: string[]]>([
  ['*', ['a.example', '1.1.1.1'], []],
  [
    ' b.test , A.Example. c.test,',
    ['a.example', 'x.a.example', 'a.example.', 'c.test'],
    ['na.example', 'example'],
  ],
  ['.a.example', ['a.example', 'x.a.example'], ['na.example']],
  ['*.a.example', ['x.a.example'], ['a.example']],
  ['a.example:443,b.example:8443', ['a.example', 'b.example:8443'], ['a.example:8443', 'b.example']],
  ['1.1.1.1,8.8.0.0/16,1.2,9.0.0.0/', ['1.1.1.1', '8.8.4.4'], ['1.1.1.10', '8.9.0.1', '1.1.1.2', '9.9.9.9']],
  [
    '2606::1,[2607::1]:443,2a00::/16',
    ['[2606:0::1]', '[2607::1]', '[2a00:1::1]'],
    ['[2606::2]', '[2607::1]:1'],
  ],
])('reads no_proxy="%s" as curl and Go do', ([no_proxy, direct, proxied]) => {
  const isDirect = (host: string): boolean =>
    proxyFor(new URL(`https://${host}`), { https_proxy: 'proxy:1', no_proxy }) === null;
  expect([...direct, ...proxied].filter(isDirect)).toEqual(direct);
});

const MEMBER = { allowed: [] };
const ADMIN = { allowed: [], trustsProxy: true };

test.for<[url: string, rules: UrlRules | null, addresses: string[], routes: string[]]>([
  ['https://a.example', MEMBER, ['1.1.1.1'], ['a.example:443', 'direct']],
  ['https://a.example', MEMBER, [], ['a.example:443']],
  ['http://a.example', MEMBER, ['2606::1', '1.1.1.1'], ['1.1.1.1:80', 'direct']],
  ['http://a.example', MEMBER, ['2606::1'], ['[2606::1]:80', 'direct']],
  ['http://1.1.1.1', MEMBER, ['1.1.1.1'], ['forward', 'direct']],
  ['http://a.example', MEMBER, [], []],
  ['https://wiki', MEMBER, [], []],
  ['https://wiki.corp.internal.', MEMBER, [], []],
  ['https://wiki.corp.internal', ADMIN, [], ['wiki.corp.internal:443']],
  ['http://a.example', ADMIN, ['1.1.1.1'], ['forward', 'direct']],
  ['http://a.example', null, [], ['forward']],
  ['https://nas.example', null, ['192.168.1.9'], ['direct']],
  ['https://localhost', ADMIN, ['::1'], ['direct']],
  ['https://own.example', ADMIN, ['2a00::9'], ['direct']],
])('with a proxy, plans the routes to %s under %o at %o', ([url, rules, addresses, routes]) => {
  const around = { proxy: new URL('http://proxy:1'), addresses, own: ['2a00::/64'] };
  const planned = planRoutes(new URL(url), rules, around);
  expect(planned.map((route) => (route.via === 'tunnel' ? route.authority : route.via))).toEqual(routes);
});

test('leaves a SOCKS proxy to git', () => {
  const around = { proxy: new URL('socks5://proxy:1'), addresses: ['1.1.1.1'], own: [] };
  expect(planRoutes(new URL('https://a.example'), null, around)).toMatchObject([{ via: 'direct' }]);
});
