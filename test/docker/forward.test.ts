// @module-tag docker
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { formationMet } from '../cluster/apps.ts';
import { SOON } from '../cluster/cluster.ts';
import { useSharedCluster } from '../cluster/shared-cluster.ts';
import { exchange, forwardAt, unusedPort } from '../helpers/forwards.ts';
import { startRegistry, type ImageSpec } from '../helpers/images.ts';

const SLOW = { timeout: 300_000 };
const cluster = useSharedCluster('docker');
const ash = cluster.peer('ash');
const GET = 'GET / HTTP/1.0\r\n\r\n';
const PAGE = 'page '.repeat(400_000);

function imageOn(...places: readonly string[]): ImageSpec {
  const servers = places.map((place) => `/bin/busybox httpd -p ${place} -h /www`);
  return {
    files: { 'www/index.html': PAGE },
    config: { Cmd: ['/bin/sh', '-c', `${servers.join('; ')} -f`], StopSignal: 'SIGKILL' },
  };
}

async function deploy(app: string, image: ImageSpec, ...flags: readonly string[]): Promise<void> {
  await using registry = await startRegistry();
  await registry.allow(ash);
  await ash.kith(['apps:create', app, '--no-remote']);
  await ash.kith(['deploy', await registry.push(app, image), '--type', 'worker', ...flags, '-a', app]);
  await formationMet(ash, app, 1);
}

const hasPage = async (port: number) => String(await exchange(port, GET)).endsWith(PAGE);

test("reaches a container's ports, also one that is open only on its loopback", SLOW, async () => {
  await deploy('inner', imageOn('8000', '127.0.0.1:9229'));
  const [open, inner, closed] = [await unusedPort(), await unusedPort(), await unusedPort()];
  using forward = await forwardAt(ash, `${open}:8000,${inner}:9229,${closed}:7000 -a inner`);
  expect(await Promise.all([open, inner, inner, inner].map(hasPage))).toEqual([true, true, true, true]);
  await expect(exchange(closed, GET)).rejects.toThrow(/ECONNRESET/);
  await expect.poll(() => forward.stderr, SOON).toContain('"worker.1" does not listen on port 7000');
  await ash.kith(['ps:restart', '-a', 'inner']);
  await formationMet(ash, 'inner', 1);
  expect(await hasPage(inner)).toBe(true);
});

test("finds a server from an image in the app's group, and prints its login", SLOW, async () => {
  // The image's name marks it as a server.
  await deploy('postgres', imageOn('5432'));
  await ash.kith(['config:set', 'POSTGRES_PASSWORD=p@ss/word', 'POSTGRES_DB=shop', '-a', 'postgres']);
  await ash.kith([
    'names:set',
    'db',
    '--type',
    'worker',
    '--port',
    '5432',
    '--group',
    'shop',
    '-a',
    'postgres',
  ]);
  await ash.kith(['apps:create', 'site', '--no-remote']);
  await ash.kith(['names:set', '--group', 'shop', '-a', 'site']);
  using forward = await forwardAt(ash, '-a site');
  expect(forward.url).toMatch(/^postgres:\/\/postgres:p%40ss%2Fword@127\.0\.0\.1:2\d{4}\/shop$/);
  await expect.poll(() => hasPage(Number(new URL(forward.url).port)), SOON).toBe(true);
});

test("in the host's network, reaches only the dyno's own ports", SLOW, async () => {
  await using other = createServer((socket) => socket.end('secret')).listen(0, '127.0.0.1');
  await once(other, 'listening');
  const [port, own, foreign] = [await unusedPort(), await unusedPort(), await unusedPort()];
  await deploy('on-host', imageOn(`127.0.0.1:${port}`), '--network', 'host');
  using _ = await forwardAt(
    ash,
    `${own}:${port},${foreign}:${(other.address() as AddressInfo).port} -a on-host`,
  );
  expect(await hasPage(own)).toBe(true);
  await expect(exchange(foreign, GET)).rejects.toThrow(/ECONNRESET/);
});
