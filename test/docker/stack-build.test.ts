// @module-tag docker
import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { BuildContainer } from '../../agent/stack/build-container.ts';
import { StackBuilder } from '../../agent/stack/stack-builder.ts';
import { REMOVE_DOCKER_TRACES, REMOVE_PORT_RULES } from '../../cli/lib/service/network-traces.ts';
import { agentLauncher } from '../../scripts/lib/agent-process.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { deploy } from '../cluster/apps.ts';
import { Peer } from '../cluster/peer.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { OwnEngine } from './own-engine.ts';
import { STATE_DIR } from '../../cli/lib/service/network-unit.ts';
import { prepareWelcome } from '../../cli/lib/service/welcome.ts';
import { Client } from '../../cli/lib/api/client.ts';
import { resolveEndpoint } from '../../cli/lib/api/endpoint.ts';
import type { World } from '../../cli/lib/line/world.ts';

// The tests follow one host without internet access from its first start to its removal.
const STAND_IN =
  '[ $5 != --helpers ] || exit 0; echo pmstatus:bash:42.0:Unpacking; until [ -e /tmp/go ]; do sleep 0.1; done';
const SOON = { withinMs: 120_000, everyMs: 300 };
let dir: string;
let engine: OwnEngine;
let ash: Peer;

vi.setConfig({ hookTimeout: 300_000, testTimeout: 300_000 });

const start = (): Promise<void> => ash.start({ program: join(dir, 'kith') });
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
    detail: expect.stringMatching(/cannot fetch|needs 4 GB/),
  });
});

test('builds nothing unasked, and says that Docker is unused', async () => {
  expect(await ash.kith(['doctor'])).toMatch(/although it has Docker[^]*kith stack:build/);
  expect(await builds()).toBe('');
});

test('the installer orders the stack, which fails on a small disk', async () => {
  const api = new Client(resolveEndpoint({ host: undefined, data: ash.dir }, {}), { env: {} } as World);
  expect(
    await prepareWelcome(api, await api.get('/kith/cluster'), { progress: (_, work) => work(() => {}) }),
  ).toMatchObject({
    runtime: { state: 'pending', runtime: 'process' },
    sign_in: expect.stringContaining(`${ash.api}/#/sign-in/`),
  });
  await eventually(async () => (await ash.kith(['stack'])).includes('needs 4 GB'), SOON);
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
