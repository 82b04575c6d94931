// @module-tag docker
import { execFile } from 'node:child_process';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { zstdCompressSync } from 'node:zlib';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { findEngine } from '../../agent/lib/docker/engine.ts';
import { BUILD_LABEL } from '../../agent/deploys/builds/sandbox/build-engine.ts';
import { ensureNetwork } from '../../agent/dynos/runtimes/docker/networks/network.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { openBuildPeer, writeFiles } from '../deploys/builds/build-peer.ts';
import { TINY_STACK } from './tiny-stack.ts';

const run = promisify(execFile);

const IN_CONTAINERS = { containerImage: STACK_IMAGE };

beforeAll(async () => {
  const docker = await findEngine();
  if (docker === null) throw new Error('No Docker Engine is available');
  // In production, the runtime creates the network before any build.
  await ensureNetwork(docker, 'kith');
});

/** A single-script buildpack, in a directory that the sandbox does not mount by default. */
async function buildpack(dir: string, compile: string): Promise<string> {
  await writeFiles(dir, {
    'bin/detect': '#!/bin/sh\necho Odd',
    'bin/compile': `#!/usr/bin/env bash\nset -eu\nbuild=$1 cache=$2 env=$3\n${compile}`,
    'bin/release': '#!/bin/sh\nprintf "default_process_types:\\n  web: ./run\\n"',
  });
  return dir;
}

test('buildpacks run in unprivileged containers with the app, its cache and its config, but no host access', async () => {
  await using dir = await tempDir('kith-pack-');
  await using peer = await openBuildPeer(IN_CONTAINERS);
  const pack = await buildpack(
    dir.path,
    `echo "user $(id -u), $(grep CapEff /proc/self/status | tr -d '\\t')"
     echo "peer's files: $(ls '${peer.dir}/blobs' 2>/dev/null | wc -l), config $(cat "$env/COLOUR")"
     echo "builds so far: $(cat "$cache/count" 2>/dev/null || echo none)"
     echo one >>"$cache/count"
     ln -sT "$build" /app/build
     echo made >/app/build/made`,
  );
  const app = peer.localPeer.createApp('odd', { buildpacks: [pack] });
  peer.localPeer.setConfig(app.id, { COLOUR: 'red' });
  const first = await peer.build(app, { run: '#!/bin/sh' });
  expect(first.outcome.status, first.output).toBe('succeeded');
  expect(first.output).toContain('user 65534, CapEff:0000000000000000');
  expect(first.output).toContain("peer's files: 0, config red");
  expect(first.output).toContain('builds so far: none');
  const second = await peer.build(app, { run: '#!/bin/sh' });
  expect(second.output).toContain('builds so far: one');
  expect(peer.localPeer.current(app.id).slug?.processTypes).toEqual({ web: './run' });
});

test('makes layers on a host that has only the newest stack', async () => {
  const name = 'kith/stack:trixie';
  await using peer = await openBuildPeer({ containerImage: name, slugImage: 'kith/stack:absent' });
  const { id: blob, bytes } = await peer.blobs.write(Readable.from([zstdCompressSync('')]));
  const container = (await run('docker', ['create', '--pull=never', STACK_IMAGE])).stdout.trim();
  await run('docker', ['commit', `--change=LABEL kith.stack=${blob}`, container, name]);
  onTestFinished(async () => void (await run('docker', ['rmi', name])));
  await run('docker', ['rm', container]);
  const arch = `${process.arch}/trixie`;
  peer.localPeer.stacks.set(arch, { name, arch, blob, bytes, setAt: 0 });
  const app = peer.localPeer.createApp('layered', { stack: 'debian-13' });
  const { outcome, output } = await peer.build(app, { 'package.json': '{}', Procfile: 'web: node .' });
  expect(outcome.status, output).toBe('succeeded');
  expect(peer.localPeer.current(app.id).slug?.layers).toHaveLength(2);
});

test('builds an app on its chosen stack and ships that stack with the slug', async () => {
  await using dir = await tempDir('kith-pack-');
  await using peer = await openBuildPeer(IN_CONTAINERS);
  const buffered = { encoding: 'buffer', maxBuffer: 512 * 1024 * 1024 } as const;
  const made = await run('docker', ['run', '--rm', STACK_IMAGE, 'sh', '-c', TINY_STACK], buffered);
  const { id: blob, bytes } = await peer.blobs.write(Readable.from([zstdCompressSync(made.stdout)]));
  const pack = await buildpack(dir.path, 'command -v git || echo no git here');
  const app = peer.localPeer.createApp('newer', { buildpacks: [pack], stack: 'debian-13' });
  const without = await peer.build(app, { run: '#!/bin/sh' });
  expect(without.output).toContain('the cluster has no image of the stack debian-13');
  const arch = `${process.arch}/trixie`;
  peer.localPeer.stacks.set(arch, { name: 'kith/stack:trixie', arch, blob, bytes, setAt: 0 });
  const { outcome, output } = await peer.build(app, { run: '#!/bin/sh' });
  expect(outcome.status, output).toBe('succeeded');
  expect(output).toContain('no git here');
  expect(peer.localPeer.current(app.id).slug).toMatchObject({
    stack: 'debian-13',
    arch: process.arch,
    layers: [{ id: blob, bytes }],
  });
  await run('docker', ['rmi', 'kith/stack:trixie']);
  await using elsewhere = await openBuildPeer({}, undefined, 'b', peer.localPeer);
  expect((await elsewhere.build(app, { run: '#!/bin/sh' })).output).toContain('needs Docker');
});

test('a build that times out is killed with its container and releases nothing', async () => {
  await using dir = await tempDir('kith-pack-');
  await using peer = await openBuildPeer({ ...IN_CONTAINERS, deadlineMs: 6_000 });
  const pack = await buildpack(dir.path, 'trap "" TERM; sleep 1000 & sleep 1000');
  const app = peer.localPeer.createApp('slow', { buildpacks: [pack] });
  const { outcome } = await peer.build(app, { run: '#!/bin/sh' });
  expect(outcome).toMatchObject({ status: 'failed', reason: 'the build took longer than 0.1 minutes' });
  expect(peer.localPeer.current(app.id).slug).toBeNull();
  const docker = await findEngine();
  const left = (await docker?.listContainers({ all: true, filters: { label: [BUILD_LABEL] } })) ?? [];
  expect(left.filter(({ Command }) => Command.includes(peer.dir))).toEqual([]);
});

test('builds an app from its Dockerfile unless a buildpack is set', async () => {
  await using dir = await tempDir('kith-pack-');
  await using peer = await openBuildPeer(IN_CONTAINERS);
  const app = peer.localPeer.createApp('boxed', { stack: 'container' });
  const files = {
    Dockerfile: 'FROM scratch\nCOPY run /run\nCMD ["/run"]\n',
    run: '#!/bin/sh',
    Procfile: 'web: /run',
  };
  const { outcome, output } = await peer.build(app, files);
  expect(outcome.status, output).toBe('succeeded');
  expect(peer.localPeer.current(app.id).slug).toMatchObject({
    format: 'image',
    buildpack: 'Dockerfile',
    processTypes: { web: '/run' },
  });
  // Purging the cache also removes the images that the Engine kept for the next build.
  await peer.builds.purgeCache(app.id);
  const docker = await findEngine();
  expect(await docker?.listImages({ filters: { reference: [`kith/build:*${app.id}`] } })).toEqual([]);
  const other = peer.localPeer.createApp('packed', { buildpacks: [await buildpack(dir.path, 'true')] });
  await peer.build(other, files);
  expect(peer.localPeer.current(other.id).slug?.format).toBeUndefined();
});

test('without an Engine, rejects heroku.yml, and falls back from a Dockerfile to a buildpack with a notice', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('boxed', { stack: 'container' });
  const files = { Dockerfile: 'FROM scratch\n', Procfile: 'web: ./run', run: '#!/bin/sh' };
  const refused = await peer.build(app, {
    ...files,
    'heroku.yml': 'build:\n  docker:\n    web: Dockerfile\n',
  });
  expect(refused.outcome).toMatchObject({
    status: 'failed',
    reason: 'this app is built from a Dockerfile, but this peer has no Docker Engine',
  });
  expect(refused.output).toContain('Push to a peer whose runtime is docker');
  const built = await peer.build(app, files);
  expect(built.outcome.status).toBe('succeeded');
  expect(built.output).toContain('This app has a Dockerfile, but this peer has no Docker Engine');
});
