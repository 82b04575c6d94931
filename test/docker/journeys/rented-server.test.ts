// @module-tag docker-current
// @module-tag pebble
/* Follows `docs/guides/rented-server.md` on a host with a public address. `service.test.ts` runs the installer itself. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { settingsFor } from '../../../cli/lib/hosts/service/findings/findings.ts';
import { judgePlace, readPlaceFacts } from '../../../outside/host-place.ts';
import { saveSettings } from '../../../cli/lib/hosts/service/settings.ts';
import { must, run } from '../../../scripts/lib/kith.ts';
import { writeApp } from '../../cluster/apps.ts';
import { commandsOf, GuideReader } from '../../cluster/journeys/guide-reader.ts';
import { useJourney } from '../../cluster/journeys/journey.ts';
import { Repo } from '../../cluster/repo.ts';
import { eventually } from '../../helpers/eventually.ts';
import { startRegistry, webImage, type TestRegistry } from '../../helpers/images.ts';
import { Pebble } from '../../network/certificates/pebble.ts';
import { OWNER, ProviderNetwork, SERVER, VISITORS, type Visitor } from '../provider-network.ts';

const GUIDE = 'guides/rented-server.md';
const SLOWLY = { withinMs: 900_000 };
const PATIENT = { timeout: 400_000, interval: 500 };
const FIRST_USER = 'Create the administrator';
const EVERYONE = Object.keys(VISITORS) as Visitor[];

vi.setConfig({ hookTimeout: 1_200_000, testTimeout: 1_200_000 });

const { KITH_TEST_SERVICE: program = '', KITH_TEST_STACK: stackFile = '' } = process.env;
beforeAll(() => assert(program !== '', 'This file needs its own host. Run `sudo .ci/run rented-server`.'));

const cluster = useJourney(1, {}, { program });
const server = cluster.stranger('server');
const provider = new ProviderNetwork();
const pebble = new Pebble();
const [code, root] = [join(cluster.dir, 'blog'), join(cluster.dir, 'root.pem')];
let registry: TestRegistry;

const guide = new GuideReader(GUIDE, async (line) => {
  // The test's own requests come from loopback, as the tunnel's do.
  if (line.startsWith('ssh ')) return '';
  const adapted = line
    .replace('--agree', `--agree --directory ${pebble.directory} --ca ${pebble.caFile}`)
    .replace('catalogue:install', `catalogue:install --mirror ${registry.host}`);
  const env = {
    PATH: `${join(dirname(program), 'dist', 'cli')}:${process.env['PATH']}`,
    HOME: cluster.dir,
    KITH_DATA: server.dir,
    SSH_CONNECTION: `${OWNER} 50000 ${SERVER} 22`,
  };
  const { stdout, stderr } = must(
    await run('sh', ['-c', adapted], { cwd: code, env, isBare: true, ...SLOWLY }),
  );
  return stdout + stderr;
});

/** @returns the status, a space and the body. Certificates are checked. */
async function visit(who: Visitor, url: string): Promise<string> {
  const { from, to } = VISITORS[who];
  const way = ['--interface', from, '--connect-to', `::${to}:`, '--noproxy', '*', '--cacert', root];
  const { stdout, stderr } = await provider.outside(
    'curl',
    '-sS',
    '-m',
    '60',
    '-w',
    '%{stderr}%{http_code}',
    ...way,
    url,
  );
  return `${stderr} ${stdout}`;
}

async function expectRefused(url: string, visitors = EVERYONE): Promise<void> {
  for (const who of visitors) expect(await visit(who, url), `${who}, ${url}`).toMatch(/^403 /);
}

beforeAll(async () => {
  // The server must find its address and settings before it founds a cluster, which the journey's own host has done.
  await cluster.peer('ash').stop();
  await provider.start();
  await pebble.start();
  pebble.router = provider.webPort;
  writeFileSync(root, await pebble.issuingRoot());
  registry = await startRegistry();
  await registry.push('neosmemo/memos:stable', webImage(FIRST_USER, 5230));
  await Repo.create(writeApp(code), {});

  mkdirSync(server.dir);
  saveSettings(server.dir, settingsFor(judgePlace(readPlaceFacts()), {}));
  await server.start({ args: ['--host', '::', '--api', '5001', '--http', '8001'] });
  server.agent.followRestarts();
  // This Engine has the image already, so the agent may restart before it answers. A refusal has status 2.
  const { status, stderr } = await server.tryKith(['stack:import', stackFile], SLOWLY);
  assert.notEqual(status, 2, stderr);
  await eventually(() => server.agent.ready.runtime === 'docker', SLOWLY);
  await server.kith(['cluster:set', 'web-ports=80,443']);
  await registry.allow(server);
});

afterAll(async () => {
  await server.stop();
  for (const part of [provider, pebble, registry]) await part[Symbol.asyncDispose]();
});

test('the sign-in link works through the tunnel, and nobody else reaches the dashboard, the API or git', async () => {
  const { stdout, stderr } = must(
    await server.tryKith(['dashboard'], { env: { USER: 'root', SUDO_USER: 'root' } }),
  );
  expect(stderr).toContain(commandsOf(GUIDE)[0]);
  const link = new URL(stdout);
  expect(link.origin).toBe('http://localhost:5001');
  const used = await fetch(`${link.origin}/kith/sign-ins/${link.hash.split('/').at(-1)}`, { method: 'POST' });
  const { token } = (await used.json()) as { token: string };
  const named = await fetch(`${link.origin}/kith/first-admin`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: JSON.stringify({ user: 'ada', password: 'four quiet hosts' }),
  });
  expect(named.status).toBe(201);
  for (const path of ['/', '/health', '/apps', '/blog.git/info/refs'])
    await expectRefused(`http://server:5001${path}`);
});

test('a pushed app is private, has no local name, and shows who pushed it', async () => {
  const output = await guide.through('git push');
  expect(output).toContain('http://blog.localhost:8001/');
  expect(output).not.toMatch(/\.local\b/);
  expect((await fetch('http://127.0.0.1:8001/')).status).toBe(404);
  expect(await server.request('blog')).toMatchObject({ status: 200 });
  for (const port of [80, 8001]) await expectRefused(`http://blog.localhost:${port}/`);
  const releases =
    await server.call<{ description: string; user: { email: string } }[]>('/apps/blog/releases');
  expect(
    releases.filter(({ description }) => /^(Initial|Deploy)/.test(description)).map(({ user }) => user.email),
  ).toEqual(['ada', 'ada']);
});

test("the database answers its app, but not a neighbour who calls the containers' gateway", async () => {
  const url = new URL(await server.kith(['ps:exec', '-a', 'blog', 'echo $DATABASE_URL']));
  expect(await server.kith(['ps:exec', '-a', 'blog', 'psql "$DATABASE_URL" -Atc "SELECT 6 * 7"'])).toBe(
    '42\n',
  );
  // PostgreSQL answers a request for TLS with one letter.
  const ask = ['sh', '-c', String.raw`(printf '\0\0\0\10\4\322\26\57'; sleep 2) | busybox nc "$0" "$1"`];
  expect((await run('sh', [...ask.slice(1), url.hostname, url.port])).stdout).toMatch(/^[NS]$/);
  for (const address of [url.hostname, SERVER])
    expect((await provider.outside(...ask, address, url.port)).stdout).toBe('');
});

test('a domain makes the app public, with a certificate that visitors trust', async () => {
  await guide.through('routing:https on');
  expect(await visit('stranger', 'https://www.example.com/')).toMatch(/^200 one web\.1/);
  expect(await visit('stranger', 'http://www.example.com/')).toMatch(/^301 /);
  await expectRefused('http://blog.localhost/');
});

test("a program gets a certificate, and only its owner's address reaches the page for the first user", async () => {
  const output = await guide.through('catalogue:install');
  expect(output).toContain(commandsOf(GUIDE).find((line) => line.includes('routing:set')));
  await expect.poll(() => visit('owner', 'https://notes.example.com/'), PATIENT).toMatch(/^403 /);
  await expectRefused('https://notes.example.com/');
  await guide.through('routing:set');
  expect(await visit('owner', 'https://notes.example.com/')).toBe(`200 ${FIRST_USER}`);
  await expectRefused(
    'https://notes.example.com/',
    EVERYONE.filter((who) => who !== 'owner'),
  );
  await guide.finish();
  for (const who of EVERYONE)
    expect(await visit(who, 'https://notes.example.com/'), who).toBe(`200 ${FIRST_USER}`);
});

test('a program with a published port is not installed without consent', async () => {
  const { status, stderr } = await server.tryKith(['catalogue:install', 'mosquitto']);
  expect(status).not.toBe(0);
  expect(stderr).toContain('the whole internet');
});
