// @module-tag docker
import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { globSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { BuildContainer } from '../../agent/deploys/stack/build-container.ts';
import { StackBuilder } from '../../agent/deploys/stack/stack-builder.ts';
import { REMOVE_DOCKER_TRACES, REMOVE_PORT_RULES } from '../../cli/lib/hosts/service/network-traces.ts';
import { agentLauncher } from '../../scripts/lib/agent-process.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { writeSmallStack } from '../../scripts/lib/small-stack.ts';
import { deploy } from '../cluster/apps.ts';
import { Peer } from '../cluster/peer.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { OwnEngine } from './own-engine.ts';
import { STATE_DIR } from '../../cli/lib/hosts/service/network-unit.ts';
import { prepareWelcome } from '../../cli/lib/hosts/service/welcome.ts';
import { Client } from '../../cli/lib/api/client.ts';
import { resolveEndpoint } from '../../cli/lib/api/endpoint.ts';
import type { World } from '../../cli/lib/line/world.ts';

// The tests follow one host without internet access from its first start to its removal.
const STAND_IN =
  '[ $6 != --helpers ] || exit 0; echo pmstatus:bash:42.0:Unpacking; until [ -e /tmp/go ]; do sleep 0.1; done';
const PUSH =
  'git init -q $1 && cd $1 && git -c user.name=a -c user.email=a@example.com commit -qm a --allow-empty && ! git push $2 HEAD:refs/heads/main 2>&1';
const SOON = { withinMs: 120_000, everyMs: 300 };
let dir: string;
let engine: OwnEngine;
let ash: Peer;

vi.setConfig({ hookTimeout: 300_000, testTimeout: 300_000 });

const start = (): Promise<void> => ash.start({ program: join(dir, 'kith') });
const clientOf = (peer: Peer): Client =>
  new Client(resolveEndpoint({ host: undefined, data: peer.dir }, {}), { env: {} } as World);
const builds = async (): Promise<string> =>
  (await engine.docker('ps', '-aq', '--filter=name=kith-stack')).trim();
const dynos = (): Promise<string> => engine.docker('ps', '-q', '--filter=label=kith.role=dyno');

async function onHost(script: string, ...args: string[]): Promise<string> {
  const shell = ['env', `DOCKER_HOST=${engine.host}`, 'sh', '-c', script, 'sh', ...args];
  return must(await run('nsenter', [...engine.namespace(), ...shell])).stdout;
}

beforeAll(async () => {
  await using parts = new AsyncDisposableStack();
  dir = parts.use(await tempDir('kith-stack-')).path;
  engine = parts.use(await OwnEngine.start(join(dir, 'engine'), { type: 'tmpfs', mib: 500 }));
  await engine.docker('create', '--pull=never', '--name=base', engine.image, 'true');
  await engine.docker('commit', `--change=ENTRYPOINT ["sh","-c","${STAND_IN}"]`, 'base', 'debian:trixie');
  const launcher = `#!/bin/sh\nexec nsenter ${engine.namespace().join(' ')} '${agentLauncher()}' "$@"\n`;
  await writeFile(join(dir, 'kith'), launcher, { mode: 0o755 });
  ash = new Peer(join(dir, 'ash'), 'ash', { KITH_RUNTIME: 'auto', DOCKER_HOST: engine.host });
  parts.defer(() => ash.kill());
  await start();
  const opened = parts.move();
  return () => opened.disposeAsync();
});

test('gives up without a base image, and remembers why after a restart', async () => {
  const open = (): StackBuilder =>
    new StackBuilder({
      path: join(dir, 'attempts.json'),
      container: async () => new BuildContainer(await connectEngine(engine.host), 'test'),
      onChange: () => {},
      log: pino({ level: 'silent' }),
      retry: { firstMs: 1, maxMs: 1 },
    });
  await open().build(
    { order: 'a', suite: 'trixie', base: '127.0.0.1:1/debian' },
    async () => {},
    new AbortController().signal,
  );
  expect(open().fact).toMatchObject({
    state: 'failed',
    detail: expect.stringMatching(/cannot fetch|MiB free/),
  });
});

test('builds nothing unasked, and says that Docker is unused', async () => {
  expect(await ash.kith(['doctor'])).toMatch(/although it has Docker[^]*kith stack:build/);
  expect(await builds()).toBe('');
});

test('the installer orders the stack, which fails on a small disk', async () => {
  const api = clientOf(ash);
  expect(
    await prepareWelcome(api, await api.get('/kith/cluster'), { progress: (_, work) => work(() => {}) }),
  ).toMatchObject({
    runtime: { state: 'pending', runtime: 'process' },
    sign_in: expect.stringContaining(`${ash.api}/#/sign-in/`),
  });
  await eventually(async () => (await ash.kith(['stack'])).includes('MiB free'), SOON);
  expect(await ash.kith(['stack:cancel'])).toContain('although it has Docker');
});

test('a host runs containers before it has the stack, and returns to processes if none will come', async () => {
  await engine.resizeDisk(8_000);
  expect(await ash.kith(['stack:build'])).toContain('runs ready-made images now');
  expect(await engine.docker('images', '--filter=label=kith.helpers')).toContain('kith/helpers');
  expect(await onHost('iptables-save')).toContain('-A KITH-IN-kith0 -j DROP');
  expect(await ash.kith(['stack:cancel'])).toContain('runs dynos as processes, although it has Docker');
  expect(await engine.docker('images', '-q', 'kith/helpers')).toBe('');
});

test('an image runs without the stack, and keeps its host on containers', async () => {
  const image = '127.0.0.1:5000/notes:1';
  const settings = { version: '0.1', storage: { inmemory: {} }, http: { addr: '127.0.0.1:5000' } };
  await writeFile(join(dir, 'registry.yml'), JSON.stringify(settings));
  const serve = [...engine.namespace(), 'docker-registry', 'serve', join(dir, 'registry.yml')];
  const registry = spawn('nsenter', serve, { stdio: 'ignore' });
  onTestFinished(() => void registry.kill());
  await engine.docker('commit', '--change=CMD ["sleep","1000"]', 'base', image);
  await eventually(() => engine.docker('push', image), SOON);
  await ash.kith(['stack:build']);
  await ash.kith(['networks:allow', '127.0.0.1']);
  await ash.kith(['registries:add', '127.0.0.1:5000', '--plain-http', '--shared']);
  await ash.kith(['apps:create', 'notes', '--no-remote']);
  await ash.kith(['deploy', image, '-a', 'notes']);
  await eventually(async () => (await dynos()) !== '', SOON);
  expect(await ash.kith(['stack:cancel'])).toContain('runs only ready-made images');
  await eventually(async () => (await builds()) === '', SOON);
});

test('a test restore without the stack calls an SQLite file neither sound nor damaged', async () => {
  await ash.kith(['volumes:create', 'data', '--peer', 'ash', '-a', 'notes']);
  const folders = (): string[] => globSync(join(ash.dir, 'volumes', '*'));
  await eventually(() => folders().length > 0, SOON);
  using database = new DatabaseSync(join(folders()[0]!, 'notes.db'));
  database.exec("CREATE TABLE notes AS SELECT 'one'");
  const [api, path] = [clientOf(ash), join(dir, 'backups')];
  await mkdir(path);
  const { id } = await api.post('/kith/backup-schedules', {
    subject: { type: 'volume', app: 'notes', name: 'data' },
    target: { type: 'directory', peer: 'ash', path },
    passphrase: 'correct horse battery',
    cron: '0 0 29 2 *',
    keep: 1,
  });
  await ash.kith(['backups:run', id]);
  const { stdout, stderr } = await ash.tryKith(['backups:run', id, '--verify']);
  expect(stdout + stderr).toMatch(/could not[^]*this host has no stack yet/i);
});

test('a build survives a killed agent, holds up a deploy, and restarts nothing', async () => {
  await ash.kith(['stack:build']);
  await eventually(async () => (await ash.kith(['doctor'])).includes('installing packages, 40%'), SOON);
  const [container, running] = [await builds(), await dynos()];
  ash.kill();
  await start();
  const source = join(dir, 'blog');
  await mkdir(source);
  await writeFile(join(source, 'Procfile'), 'clock: sleep 1000\n');
  await ash.kith(['apps:create', 'blog', '--no-remote', '--buildpack', 'procfile']);
  const old = new Peer(join(dir, 'old'), 'old', { KITH_RUNTIME: 'process' });
  onTestFinished(() => old.stop());
  await old.start();
  await old.kith(['apps:create', 'wiki', '--no-remote']);
  const [move, env] = [['import', 'wiki', '--from', old.api], { KITH_FROM_TOKEN: old.token }];
  const importing = ash.tryKith([...move, '--stack', 'debian-13', '--code', 'none'], { env });
  expect(must(await ash.tryKith([...move, '--dry-run'], { env })).stderr).toContain('not ready yet');
  const deploying = ash.tryKith(['builds:create', '--source', source, '-a', 'blog']);
  await eventually(async () => (await ash.kith(['builds', '-a', 'blog'])).includes('pending'), SOON);
  await engine.docker('exec', '--detach', container, 'mkdir', '/tmp/go');
  const shown = await ash.kith(['stack', '--wait']);
  expect(shown).toContain('runs dynos in containers, because');
  expect(shown).toContain('New apps get the stack debian-13');
  const { stdout, stderr } = await deploying;
  expect(stdout + stderr).toMatch(
    /Waiting for the stack[^]*packages, 40%[^]*Using the stack debian-13[^]*Released/,
  );
  must(await importing);
  expect([await builds(), await dynos()]).toEqual(['', running]);
});

test('removes network, bridge and chains only when no other agent uses them', async () => {
  const traces = (): Promise<string> => onHost('iptables-save; ip6tables-save; ip link; docker network ls');
  await eventually(async () => (await engine.docker('ps', '-q', '--filter=network=kith')) !== '', SOON);
  expect(await onHost(REMOVE_DOCKER_TRACES, join(dir, 'other'))).toContain('kept');
  expect(await traces()).toContain('KITH-IN-kith0');
  await ash.stop();
  await onHost(
    'iptables -N $1 && iptables -A INPUT -j $1',
    `KITH-PUB-${hash('sha256', STATE_DIR).slice(0, 8)}-IN`,
  );
  await onHost(REMOVE_PORT_RULES);
  expect(await onHost(REMOVE_DOCKER_TRACES, ash.dir)).toBe('done\n');
  expect(await traces()).not.toMatch(/kith/i);
  expect(await onHost(REMOVE_DOCKER_TRACES, ash.dir)).toBe('done\n');
});

test(
  'an earlier installation leaves no usable stack, and a restart ends no wait in silence',
  { tags: ['redis', 'postgresql'] },
  async () => {
    const elm = new Peer(join(dir, 'elm'), 'elm', { KITH_RUNTIME: 'auto', DOCKER_HOST: engine.host });
    onTestFinished(() => elm.stop());
    await engine.resizeDisk(8_000);
    await engine.docker('commit', 'base', 'kith/stack:trixie');
    await elm.start({ program: join(dir, 'kith') });
    expect(await elm.kith(['stack:build'])).toContain('runs ready-made images now');

    await elm.kith(['apps:create', 'shop', '--no-remote']);
    const { git_url: url } = await clientOf(elm).get('/apps/shop');
    const pushing = onHost(PUSH, join(dir, 'shop'), url.replace('//', `//git:${elm.token}@`));
    const creating = elm.tryKith(['addons:create', 'kith-redis', '-a', 'shop']);
    const running = elm.tryKith(['providers:run', 'kith-postgresql']);
    await eventually(async () => (await elm.kith(['builds', '-a', 'shop'])).includes('pending'), SOON);
    await eventually(async () => (await elm.kith(['addons', '-a', 'shop'])).includes('kith-redis'), SOON);
    await eventually(async () => (await elm.kith(['apps'])).includes('kith-postgresql'), SOON);
    await elm.kith(['stack:cancel']);

    expect(await pushing).toMatch(/Waiting for the stack[^]*Nothing was deployed[^]*kith stack --wait/);
    expect(await elm.kith(['builds', '-a', 'shop'])).toContain('failed');
    expect(must(await creating).stdout).toContain('as REDIS_URL');
    expect(must(await running).stdout).toContain('The server is ready');
  },
);

test('dynos that ran as processes move into containers after a confirmation', async () => {
  const [oak, source] = [
    new Peer(join(dir, 'oak'), 'oak', { KITH_RUNTIME: 'auto', DOCKER_HOST: engine.host }),
    join(dir, 'app'),
  ];
  onTestFinished(() => oak.kill());
  await oak.start({ program: join(dir, 'kith') });
  await engine.docker('commit', '--change=ENTRYPOINT ["true"]', 'base', 'debian:bookworm');
  await mkdir(source);
  await writeFile(join(source, 'Procfile'), 'worker: sleep 1000\n');
  await deploy(oak, 'blog', source);
  await oak.kith(['ps:scale', 'worker=1', '-a', 'blog']);
  await eventually(async () => (await oak.kith(['ps', '-a', 'blog', '--json'])).includes('"up"'), SOON);
  expect((await oak.tryKith(['stack:build'])).stderr).toContain('--confirm heroku-24');
  await oak.kith(['stack:build', '--confirm', 'heroku-24']);
  await eventually(
    async () => (await engine.docker('ps', '-q', '--filter=label=kith.name=worker.1')) !== '',
    SOON,
  );
});

test('a host without internet access runs containers as soon as stack:import returns', async () => {
  const fir = new Peer(join(dir, 'fir'), 'fir', { KITH_RUNTIME: 'auto', DOCKER_HOST: engine.host });
  onTestFinished(() => fir.kill());
  await engine.docker('rmi', '--force', 'kith/stack:bookworm');
  await Promise.all([fir.start({ program: join(dir, 'kith') }), writeSmallStack(join(dir, 'stack'))]);
  await fir.kith(['stack:build', '--base', '127.0.0.1:1/debian']);
  expect(await fir.json(['stack:import', join(dir, 'stack')])).toMatchObject({
    awaited: null,
    hosts: [{ runtime: 'docker' }],
  });
});
