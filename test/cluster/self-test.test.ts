// @module-tag curl
// @module-tag postgresql
// @module-tag python
// @module-tag redis
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer as createPlainServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { release } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { TryReport } from '../../cli/lib/monitoring/self-test/report.ts';
import { AgentProcess, agentLauncher, inNetwork } from '../../scripts/lib/agent-process.ts';
import { killHost } from '../../scripts/lib/host-processes.ts';
import { kith, must, run } from '../../scripts/lib/kith.ts';
import { certificateFor } from '../helpers/certificates.ts';
import { eventually } from '../helpers/eventually.ts';
import { startWebhook } from '../monitoring/notifications/receivers.ts';
import {
  checksOf,
  outcomesOf,
  RUN,
  scratchApps,
  skewLeases,
  startRun,
  traces,
  tryHost,
  tryWords,
} from '../monitoring/self-test/runs.ts';
import { deploy, formationMet, writeApp } from './apps.ts';
import { QUICK_RELEASES, SOON, useCluster } from './cluster.ts';

const cluster = useCluster(2, QUICK_RELEASES);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const [ca, nas] = [join(cluster.dir, 'ca.pem'), join(cluster.dir, "Anna's disk")];
const certificate = await certificateFor();
const files = createServer(certificate, (_, response) => response.end(Buffer.alloc(3_000_000)));
await once(files.listen(0, '127.0.0.1'), 'listening');
const url = `https://localhost:${(files.address() as AddressInfo).port}/private/file?token=s3cr3t`;
const webhook = await startWebhook();

/** A bucket that takes uploads of one part. It refuses the methods in `refused`. */
const objects = new Map<string, Buffer>();
const refused = new Set<string>();
const bucket = createPlainServer((request, response) => void answerAsBucket(request, response));
async function answerAsBucket(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://bucket');
  const [body, method] = [await buffer(request), request.method ?? ''];
  if (refused.has(method)) return response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
  if (method === 'POST' && searchParams.has('uploadId'))
    return response.end('<CompleteMultipartUploadResult><ETag>"1"</ETag></CompleteMultipartUploadResult>');
  if (method === 'POST') return response.end('<Result><UploadId>1</UploadId></Result>');
  if (method === 'PUT') objects.set(pathname, body);
  if (method === 'DELETE') objects.delete(pathname);
  if (method === 'PUT' || method === 'DELETE') return response.writeHead(200, { etag: '"1"' }).end();
  if (searchParams.has('list-type'))
    return response.end('<ListBucketResult><Contents><Key>.kith-backups</Key></Contents></ListBucketResult>');
  const found = objects.get(pathname);
  return response
    .writeHead(found === undefined ? 404 : 200, { 'content-length': found?.length ?? 0 })
    .end(found);
}
await once(bucket.listen(0, '127.0.0.1'), 'listening');

afterAll(() => {
  for (const server of [files, bucket]) server.close().closeAllConnections();
  webhook[Symbol.dispose]();
});

beforeAll(async () => {
  writeFileSync(ca, certificate.ca);
  await deploy(ash, 'family-blog', writeApp(join(cluster.dir, 'blog')));
  await formationMet(ash, 'family-blog', 1);
  await ash.kith(['ps:wait', '--strict', '-a', 'family-blog']);
  await ash.kith(['notify:add', `http://${webhook.host}/hook`]);
}, RUN.timeout);

function expectNoNames(output: string): void {
  for (const word of [
    'family',
    'Anna',
    's3cr3t',
    'photo-bucket',
    '127.0.0.1',
    cluster.dir,
    ash.id,
    ash.token,
  ])
    expect(output).not.toContain(word);
  expect(output).not.toMatch(/\b(?:ash|birch)\b/);
}

test('passes on a sound host, skips what does not apply, and leaves nothing behind', RUN, async () => {
  const before = [await traces(ash), await traces(birch)];
  const { status, report, output } = await tryHost(ash, { url, ca });
  expect(outcomesOf(report), output).toEqual({
    image: 'skipped',
    slug: 'passed',
    download: 'passed',
    lease: 'partial',
    limits: 'passed',
    programs: 'passed',
    targets: 'skipped',
    ports: 'partial',
    cleanup: 'passed',
  });
  expect([status, report.outcome]).toEqual([0, 'passed']);
  expect(checksOf(report, 'image')[0]?.text).toContain('without Docker');
  const pageBytes = Number(must(await run('getconf', ['PAGESIZE'])).stdout);
  expect(report.host).toMatchObject({ kernel: release(), page_bytes: pageBytes, engine: null, hosts: 2 });
  expect(report.host.file_systems.data).toMatch(/^\w+/);
  expectNoNames(output);
  expect(await scratchApps(ash)).toEqual([]);
  await expect.poll(async () => [await traces(ash), await traces(birch)], SOON).toEqual(before);
  expect(webhook.received).toEqual([]);
});

test(
  'notices a guard that lets its dyno live, and a certificate that the dyno does not trust',
  RUN,
  async () => {
    using _ = skewLeases(ash, 10 ** 12);
    const { status, stdout, stderr } = await ash.tryKith(
      tryWords({ url, only: ['slug', 'download', 'lease'] }),
    );
    expect(stdout).toMatch(
      /✘ Download 1 MB over TLS +\d+\.\d s {2}failed\n {2}The dyno does not trust.*--ca\n/s,
    );
    expect(stdout).toMatch(/✘ A slug .*\n {2}The dyno outlived its lease/);
    expect(stdout).toContain('2 failed (download, lease)');
    expect(status).toBe(1);
    expectNoNames(stdout + stderr);
  },
);

test('notices a guard that kills too early, and a server that dynos cannot reach', RUN, async () => {
  using _ = skewLeases(ash, 1);
  const { report, output } = await tryHost(ash, { only: ['slug', 'download', 'lease'] });
  expect(checksOf(report, 'lease')[0]).toMatchObject({
    outcome: 'failed',
    text: expect.stringContaining('another clock'),
  });
  expect(checksOf(report, 'download')).toMatchObject([{ text: 'The dyno cannot connect to the server' }]);
  expectNoNames(output);
});

test('a dyno that crashes fails its step, and causes no incident or notification', RUN, async () => {
  const before = await traces(ash);
  const { ended } = startRun(ash, { only: ['slug', 'lease'] });
  const dyno = await eventually(
    async () => (await Promise.all((await scratchApps(ash)).map((app) => ash.dynos(app)))).flat()[0],
    { withinMs: RUN.timeout },
  );
  // Perl now fails at its start, as with a damaged library.
  const body = JSON.stringify({ PERL5OPT: '-MMissing' });
  await ash.call(`/apps/${dyno.app.name}/config-vars`, { method: 'PATCH', body });
  const { status, stdout } = await ended;
  expect(outcomesOf(JSON.parse(stdout) as TryReport), stdout).toMatchObject({
    slug: 'failed',
    cleanup: 'passed',
  });
  expect(status).toBe(1);
  await expect.poll(() => traces(ash), SOON).toEqual(before);
  expect(webhook.received).toEqual([]);
});

async function startAndAwaitDyno(): Promise<ReturnType<typeof startRun>> {
  const started = startRun(ash, { url, ca });
  const isUp = async (app: string): Promise<boolean> =>
    (await ash.dynos(app)).some(({ state }) => state === 'up');
  await eventually(async () => (await Promise.all((await scratchApps(ash)).map(isUp))).includes(true), {
    withinMs: RUN.timeout,
  });
  return started;
}

test('cleans up after Ctrl-C', RUN, async () => {
  const before = await traces(ash);
  const { child, ended } = await startAndAwaitDyno();
  child.kill('SIGINT');
  const { status, stdout } = await ended;
  expect(JSON.parse(stdout)).toMatchObject({ outcome: 'interrupted', cleanup: { outcome: 'passed' } });
  expect(status).toBe(130);
  expect(await scratchApps(ash)).toEqual([]);
  await expect.poll(() => traces(ash), SOON).toEqual(before);
});

test("the next run cleans up after a killed one, and spares a user's app with such a name", RUN, async () => {
  await ash.kith(['apps:create', 'kith-try-0123abcd', '--no-remote']);
  const before = await traces(ash);
  const { child, ended } = await startAndAwaitDyno();
  child.kill('SIGKILL');
  await ended;
  // Another host cannot know that the run has ended.
  await tryHost(birch, { only: [] });
  expect(await scratchApps(ash)).toHaveLength(3);
  await tryHost(ash, { only: [] });
  expect(await scratchApps(ash)).toEqual(['kith-try-0123abcd']);
  await expect.poll(() => traces(ash), SOON).toEqual(before);
  await ash.kith(['apps:destroy', 'kith-try-0123abcd', '--confirm', 'kith-try-0123abcd']);
});

test('an agent that restarts removes the apps of its run', RUN, async () => {
  const { child, ended } = await startAndAwaitDyno();
  child.kill('SIGKILL');
  await ended;
  ash.kill();
  await ash.start();
  await expect.poll(() => scratchApps(ash), SOON).toEqual([]);
  await cluster.allAlive();
});

test(
  'tries each backup target, and notices an unmounted disk and a key that may not delete',
  RUN,
  async () => {
    mkdirSync(nas);
    await ash.kith(['volumes:create', 'data', '--peer', 'ash', '-a', 'family-blog']);
    const address = `http://127.0.0.1:${(bucket.address() as AddressInfo).port}/photo-bucket`;
    const env = {
      KITH_BACKUP_PASSPHRASE: 'twelve green apples',
      AWS_ACCESS_KEY_ID: 'id',
      AWS_SECRET_ACCESS_KEY: 's3cr3t',
    };
    const targets = ['--to', `ash:${nas}`, '--to', address];
    await ash.kith(
      ['backups:schedule', 'volume', 'data', '--engine', 'archive', ...targets, '-a', 'family-blog'],
      { env },
    );
    const stored = (): string[] => [...readdirSync(nas), ...objects.keys()];
    await expect.poll(() => stored().filter((name) => name.endsWith('.age')), SOON).toHaveLength(2);
    const before = stored();
    const tryTargets = async (peer = ash): Promise<Record<string, string | undefined>> => {
      const { report, output } = await tryHost(peer, { only: ['targets'] });
      expectNoNames(output);
      return Object.fromEntries(
        checksOf(report, 'targets').map(({ title, outcome, text }) => [title, text ?? outcome]),
      );
    };
    expect(await tryTargets()).toEqual({ 'Folder 1': 'passed', 'Bucket 1': 'passed' });
    expect(stored()).toEqual(before);
    expect(await tryTargets(birch)).toEqual({
      'Folder 1': expect.stringContaining('on another host'),
      'Bucket 1': 'passed',
    });

    renameSync(nas, `${nas}.away`);
    mkdirSync(nas);
    refused.add('DELETE');
    expect(await tryTargets()).toEqual({
      'Folder 1': 'It is not available',
      'Bucket 1': expect.stringContaining('It refused to delete'),
    });
    expect(readdirSync(nas)).toEqual([]);
    const { stdout } = await ash.tryKith([...tryWords({ only: ['targets'] }), '--unredacted']);
    expect(stdout).toContain(nas);
  },
);

test(
  'notices a firewall and lost multicast, from another host and from a laptop',
  { ...RUN, tags: ['netlab'] },
  async () => {
    const [one, two, laptop] = ['one', 'two', 'laptop'].map((name) => `kith-try-${name}-${process.pid}`) as [
      string,
      string,
      string,
    ];
    const [first, second] = [join(cluster.dir, 'one'), join(cluster.dir, 'two')];
    const ip = async (words: string): Promise<unknown> => must(await run('ip', words.split(' ')));
    onTestFinished(async () => {
      for (const dir of [first, second]) killHost(dir);
      for (const network of [one, two, laptop]) await run('ip', ['netns', 'del', network]);
    });
    // The laptop's network is also the switch.
    for (const network of [one, two, laptop]) await ip(`netns add ${network}`);
    await ip(`-n ${laptop} link add eth0 up type bridge mcast_snooping 0`);
    for (const [at, network] of [one, two, laptop].entries()) {
      if (network !== laptop)
        await ip(`-n ${laptop} link add port${at} master eth0 up type veth peer name eth0 netns ${network}`);
      await ip(`-n ${network} addr add 192.168.77.${at + 1}/24 dev eth0`);
      for (const link of ['lo', 'eth0']) await ip(`-n ${network} link set ${link} up`);
    }
    const start = (dir: string, network: string, args: string[]): Promise<AgentProcess> =>
      AgentProcess.start({
        dir,
        network,
        name: network,
        args: ['--host', '0.0.0.0', ...args],
        env: { KITH_RUNTIME: 'process' },
      });
    const agent = await start(first, one, []);
    const { token } = JSON.parse(must(await kith(first, ['invite', '--json'])).stdout) as { token: string };
    await start(second, two, ['--join', token]);
    const { port } = new URL(agent.ready.http);
    const tryPorts = async (): Promise<Record<string, string>> => {
      const [command, ...words] = inNetwork(laptop, agentLauncher());
      const env = {
        KITH_HOST: `http://192.168.77.1:${new URL(agent.ready.api).port}`,
        KITH_TOKEN: readFileSync(agent.token, 'utf8').trim(),
      };
      const { stdout, stderr } = await run(command, [...words, ...tryWords({ only: ['ports'] }), '--json'], {
        env,
      });
      expect(stdout, stderr).toMatch(/^\{/);
      expect(stdout + stderr).not.toContain('192.168');
      const checks = checksOf(JSON.parse(stdout) as TryReport, 'ports');
      return Object.fromEntries(
        checks.map(({ title, outcome, text }) => [title, `${outcome} ${text ?? ''}`]),
      );
    };
    expect(await tryPorts()).toMatchObject({
      'Ports, from another host': expect.stringMatching(`^passed Open: .*${port}$`),
      'kith.local, from another host': 'passed ',
      'Ports, from this computer': expect.stringMatching(/^passed/),
    });

    const rules = `table inet wall { chain in { type filter hook input priority 0; tcp dport ${port} drop; }; chain out { type filter hook output priority 0; udp dport 5353 drop; }; }`;
    must(await run('ip', ['netns', 'exec', one, 'nft', '-f', '-'], { input: `${rules}\n` }));
    expect(await tryPorts()).toMatchObject({
      'Ports, from another host': expect.stringContaining(`failed Not open: ${port} (silent).`),
      'kith.local, from another host': expect.stringMatching(/^failed .*multicast/),
      'Ports, from this computer': expect.stringContaining(`failed Not open: ${port} (silent).`),
      'kith.local, from this computer': expect.stringMatching(/^failed .*cannot resolve/),
    });
  },
);
