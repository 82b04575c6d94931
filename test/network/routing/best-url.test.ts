import { expect, test } from 'vitest';
import { bestUrl, type UrlSight } from '../../../src/api/routing/best-url.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { emptyFold } from '../../../src/ledger/fold.ts';
import type { View } from '../../../src/ledger/view.ts';
import { STANDARD_PORTS } from '../../../src/ledger/web-ports/web-port-types.ts';
import { otherUrlLines, urlToOpen } from '../../../src/lib/names/app-urls.ts';
import { toldUrlProblems } from '../../../src/monitoring/problems/checks/told-urls.ts';
import { fingerprint } from '../../../src/lib/settings/compose-marker.ts';
import { bareApp } from '../../helpers/bare-app.ts';
import { sightOf } from '../../monitoring/problems/sights.ts';

const blog = (fields: object): App => bareApp({ name: 'blog' as App['name'], ...fields });
const domains = (...names: string[]) => ({
  domains: new Map(names.map((hostname, createdAt) => [hostname, { hostname, createdAt }])),
});
const cert = (name: string) => ({ certs: new Map([['id', { facts: { names: [name] } }]]) });
const rule = (key: string, value: string) => ({ routing: new Map([[key, value]]) });
const URLS = {
  name: 'blog',
  web_url: 'http://blog.localhost/',
  local_url: 'http://blog.local/',
  best_url: 'http://blog.local/',
};

function urlOf(fields: object, sight: Partial<UrlSight> = {}, changes: Partial<View> = {}): string {
  const app = blog(fields);
  const view: View = {
    ...emptyFold().view,
    webPorts: STANDARD_PORTS,
    settings: new Set(['local-names'] as const),
    domains: new Map(app.domains.keys().map((name) => [name, app.id])),
    ...changes,
  };
  const router = { httpPort: 8001, httpsPort: null, webPorts: { listening: [80, 443], failed: [] } };
  return bestUrl(app, { view, router, peers: [], hostDomain: null, ...sight });
}

test("behind a tunnel, only a private app's address has the host's own port", () => {
  const webPorts = { listening: [80, 443], failed: [] };
  const router = { httpPort: 8001, httpsPort: null, webPorts, isTunnelled: true };
  expect(urlOf({}, { router }, { settings: new Set() })).toBe('http://blog.localhost:8001/');
  expect(urlOf(domains('www.example.com'), { router })).toBe('http://www.example.com/');
});

test.each([
  ['no domain', {}, 'http://blog.local/'],
  ["the dashboard's name", { name: 'kith' }, 'http://kith.localhost/'],
  ['several domains', domains('*.a.test', 'z.test', 'b.test'), 'http://z.test/'],
  ['a certificate', { ...domains('a.test', 'www.b.test'), ...cert('*.b.test') }, 'https://www.b.test/'],
  [
    'a redirected domain',
    { ...domains('a.test', 'b.test'), ...rule('redirect:a.test', 'b.test') },
    'http://b.test/',
  ],
  ['forced HTTPS', { ...domains('a.test'), redirect: { port: 8443 } }, 'https://a.test:8443/'],
  ['a program that speaks TLS', rule('protocol', 'https'), 'https://blog.local/'],
  ['only the hosts allowed', rule('allow', '127.0.0.0/8,::1'), 'http://blog.localhost/'],
])('chooses the address of an app with %s', (_, fields, url) => {
  expect(urlOf(fields)).toBe(url);
});

test('only a custom domain with a certificate outranks the shared domain', () => {
  expect(urlOf(domains('a.test'), { hostDomain: 'home.lan' })).toBe('http://blog.home.lan/');
  expect(urlOf({ ...domains('a.test'), ...cert('a.test') }, { hostDomain: 'home.lan' })).toBe(
    'https://a.test/',
  );
});

test('uses no name that the cluster does not serve for the app', () => {
  expect(urlOf(domains('a.test'), {}, { settings: new Set(), domains: new Map() })).toBe(
    'http://blog.localhost/',
  );
});

test("a worker in its host's network is at its floating address, or else at its live host", () => {
  const { id } = blog({});
  const worker = (port: number) => ({
    containers: new Map([['worker', { settings: {}, privileges: [{ kind: 'host_network' }] }]]),
    group: { services: [{ type: 'worker', ports: [port] }] },
  });
  const host = (verdict: string, http: string) =>
    ({ verdict, facts: { addrs: { http }, dynos: [{ app: id, type: 'worker' }] } }) as unknown as PeerStatus;
  const peers = [host('down', '10.0.0.1:8001'), host('alive', '10.0.0.2:8001')];
  const addresses = new Map([['fd00::5', { address: 'fd00::5', app: id }]]);
  expect(urlOf(worker(8123), { peers })).toBe('http://10.0.0.2:8123/');
  expect(urlOf(worker(32_400), { peers }, { addresses })).toBe('http://[fd00::5]:32400/web');
  expect(urlOf(worker(1883), { peers })).toBe('http://blog.local/');
  const slug = { origin: { image: 'ghcr.io/home-assistant/home-assistant:stable' } };
  const pulled = { ...worker(1883), current: 'v1', releases: new Map([['v1', { slug }]]) };
  expect(urlOf(pulled, { peers })).toBe('http://10.0.0.2:8123/');
});

test('shows a local name first, unless the host does not announce it', () => {
  expect([urlToOpen(URLS), ...otherUrlLines(URLS)]).toEqual([URLS.local_url, `On a host: ${URLS.web_url}`]);
  expect(urlToOpen({ ...URLS, local_url: undefined })).toBe(URLS.web_url);
});

function findings(value: string, fields: object = {}, urls: object = {}) {
  const app = blog({ group: { id: 'g', name: 'blog' }, formation: new Map([['web', { quantity: 1 }]]) });
  const catalogue = { entry: 'wordpress', url: null };
  const marker = {
    project: 'blog',
    service: 'app',
    catalogue,
    config: { HOME: fingerprint(value) },
    ...fields,
  };
  const programs = {
    urlsOf: () => ({ ...URLS, ...urls }),
    configVar: (_: App, key: string) => (key === 'HOME' ? value : JSON.stringify(marker)),
  };
  const view = { ...emptyFold().view, apps: new Map([[app.id, app]]) };
  const host = { facts: { addrs: { http: '10.0.0.1:8001' }, webPorts: [] } } as unknown as PeerStatus;
  return toldUrlProblems(sightOf(view, [host], { programs }));
}

test.each(["define('WP_HOME', 'http://blog.localhost');", 'blog.localhost:8001', 'http://blog.local:81'])(
  'offers the best address to an older installation that was told %s',
  (value) => {
    expect(findings(value)).toMatchObject([{ severity: 'warning', remedy: { url: 'http://blog.local' } }]);
  },
);

test('warns of a chosen address that the app has lost', () => {
  const url = 'https://old.local';
  expect(findings(url, { catalogue: { entry: 'gitea', url } })).toMatchObject([{ severity: 'warning' }]);
});

test('warns of a lost address, and only mentions a better one', () => {
  expect(
    findings('http://old.local', { catalogue: undefined, urls: { app: 'http://old.local' } }),
  ).toMatchObject([{ severity: 'warning', hint: expect.stringContaining('compose:up') }]);
  expect(findings('http://blog.local', {}, { best_url: 'https://a.test/' })).toMatchObject([
    { severity: 'info' },
  ]);
});

test.each([
  ['the best address', URLS.best_url, {}, {}],
  ["a host's own port", 'http://blog.local:8001', {}, {}],
  ['an edited value', URLS.web_url, { config: { HOME: 'other' } }, {}],
  ['a chosen URL', URLS.web_url, { catalogue: { entry: 'wordpress', url: 'http://blog.localhost' } }, {}],
  ['a damaged marker', URLS.web_url, { urls: { app: 'http://:' } }, {}],
  ['no announced name to offer', URLS.web_url, {}, { local_url: undefined }],
])('finds nothing with %s', (_, value, marker, urls) => {
  expect(findings(value, marker, urls)).toEqual([]);
});
