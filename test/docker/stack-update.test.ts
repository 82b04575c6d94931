// @module-tag docker
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { readScript } from '../../outside/read-script.ts';
import { agentLauncher } from '../../scripts/lib/agent-process.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { ShiftedClock } from '../../scripts/lib/shifted-clock.ts';
import type { StacksResource } from '../../src/api/hosts/kith-stack.ts';
import { inviteOf } from '../cluster/cluster.ts';
import { Peer } from '../cluster/peer.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { OwnEngine } from './own-engine.ts';

const IMAGE = 'kith/stack:bookworm';
const SOON = { withinMs: 120_000, everyMs: 300 };
let dir: string;
let engine: OwnEngine;
let clock: ShiftedClock;
let ash: Peer;

vi.setConfig({ hookTimeout: 300_000, testTimeout: 300_000 });

const start = () => ash.start({ program: join(dir, 'kith') });
const stacks = () => ash.json<StacksResource>(['stack', '--wait']);
const stack = async () => (await stacks()).stacks[0]!;
const containers = async (flags: string) =>
  (await engine.docker('ps', flags, '--filter=name=-renewal')).trim();

async function importStack(change: string): Promise<string> {
  const script = `docker run --rm --log-driver=none --network=none ${IMAGE} bash -c "$0" - "$1" | zstd -1 -f -o "$2"`;
  const pack = readScript(import.meta.dirname, 'apt-stack.sh');
  must(await run('bash', ['-o', 'pipefail', '-c', script, pack, change, join(dir, 'stack')]));
  await ash.kith(['stack:import', join(dir, 'stack')]);
  // Without an order, the import does not wait for the switch to containers.
  await eventually(async () => (await stacks()).hosts?.some(({ runtime }) => runtime === 'docker'), SOON);
  return (await stack()).blob;
}

beforeAll(async () => {
  await using parts = new AsyncDisposableStack();
  dir = parts.use(await tempDir('kith-stack-')).path;
  engine = parts.use(await OwnEngine.start(join(dir, 'engine'), { type: 'tmpfs', mib: 4_000 }));
  const launcher = `#!/bin/sh\nexec nsenter ${engine.namespace().join(' ')} '${agentLauncher()}' "$@"\n`;
  await writeFile(join(dir, 'kith'), launcher, { mode: 0o755 });
  clock = new ShiftedClock(join(dir, 'clock'));
  ash = new Peer(join(dir, 'ash'), 'ash', { ...clock.env, KITH_RUNTIME: 'auto', DOCKER_HOST: engine.host });
  parts.defer(() => ash.kill());
  await start();
  const opened = parts.move();
  return () => opened.disposeAsync();
});

test('refuses an unknown stack, and one without an image', async () => {
  expect((await ash.tryKith(['stack:update', 'cedar'])).stderr).toContain('Unknown stack "cedar"');
  expect((await ash.tryKith(['stack:update'])).stderr).toContain('has no image');
});

test('makes a new image only if a package has changed, and sends only the changes', async () => {
  const elm = new Peer(join(dir, 'elm'), 'elm', { KITH_RUNTIME: 'process' });
  onTestFinished(() => elm.stop());
  const untilCopied = () => eventually(async () => (await stack()).peers.includes('elm'), SOON);
  await importStack('true');
  await elm.start({ program: join(dir, 'kith'), args: ['--join', await inviteOf(ash)] });
  await importStack('touch /etc/ssl/private/ssl-cert-snakeoil.key');
  await untilCopied();
  expect(await ash.kith(['stack:update'])).toMatch(
    /Updated heroku-24 for \w+: greeting 2\n.*on hold.*pinned 2/,
  );
  const { blob } = await stack();
  expect(await ash.kith(['stack:update'])).toContain('apt had nothing to install');
  expect(await stack()).toMatchObject({ blob, checked_at: expect.any(String) });
  const look = 'cat /etc/greeting /etc/pinned; ls /etc/ssl/private; ls /var/lib/apt/lists; ls /usr/sbin';
  expect(await engine.docker('run', '--rm', IMAGE, 'sh', '-c', look)).toBe('2\n1\nchroot\n');
  await untilCopied();
  expect(elm.logTail()).toContain('"isSame":true');
});

test.each([
  ['cannot read all of its sources', 'echo "deb [trusted=yes] file:/absent ./" >>/etc/apt/sources.list'],
  [
    'the new packages break "sleep"',
    'mkdir -p /tmp/p/usr/bin; cp /usr/bin/false /tmp/p/usr/bin/sleep; package greeting 3',
  ],
  ['has no apt sources', 'rm /etc/apt/sources.list'],
  [
    'would change Debian 12 to Debian 13',
    'mkdir -p /tmp/p/etc; echo 13.0 >/tmp/p/etc/debian_version; package greeting 3',
  ],
])('keeps the image and fails with "%s"', async (cause, change) => {
  const blob = await importStack(change);
  expect(await ash.tryKith(['stack:update'])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(cause),
  });
  expect(await stack()).toMatchObject({ blob, checked_at: null });
});

test('updates unasked after a week, and continues after a kill', async () => {
  await importStack(
    `echo 'DPkg::Pre-Invoke {"until [ -e /tmp/go ]; do sleep 0.1; done";};' >/etc/apt/apt.conf`,
  );
  await ash.stop();
  await clock.moveDate(7 * 24 * 3_600_000);
  await start();
  await eventually(async () => (await containers('-q')) !== '', SOON);
  const container = await containers('-q');
  ash.kill();
  await start();
  expect((await stack()).update?.state).toBe('pending');
  await engine.docker('exec', '--detach', container, 'mkdir', '/tmp/go');
  await eventually(async () => (await containers('-aq')) === '', SOON);
  expect((await stack()).changes).toEqual({ count: 1, first: ['greeting=2'] });
});
