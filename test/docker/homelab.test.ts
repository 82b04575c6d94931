// @module-tag docker
// @module-tag homelab
import { Resolver } from 'node:dns/promises';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { must, run } from '../../scripts/lib/kith.ts';
import { writeProgramImage } from '../../scripts/lib/program-image.ts';
import { PROJECTS, type Program } from '../../scripts/netlab/homelab/home.ts';
import { dns } from '../../scripts/netlab/homelab/programs/dns.ts';
import { mqtt } from '../../scripts/netlab/homelab/programs/mqtt.ts';
import { useSharedCluster } from '../cluster/shared-cluster.ts';
import { eventually } from '../helpers/eventually.ts';
import { freePort } from '../helpers/free-port.ts';

const cluster = useSharedCluster('docker');
const ash = cluster.peer('ash');

/** @returns the published port */
async function install(name: string, { programs }: Program): Promise<string> {
  const [cwd, port] = [join(cluster.dir, name), String(await freePort())];
  cpSync(join(PROJECTS, name), cwd, { recursive: true });
  await writeProgramImage(join(cwd, 'image'), programs);
  await ash.kith(['compose:up', '--allow', 'all'], { cwd, env: { [`${name.toUpperCase()}_PORT`]: port } });
  return port;
}

test('dnsmasq from a Compose file answers on its published UDP port', async () => {
  const resolver = new Resolver({ timeout: 1_000, tries: 1 });
  resolver.setServers([`127.0.0.1:${await install('dns', dns)}`]);
  expect(await eventually(() => resolver.resolve4('lab.test'), { withinMs: 60_000 })).toEqual(['192.0.2.7']);
});

test('Mosquitto passes a message from an unlisted port to its published one', async () => {
  const args = ['-h', '127.0.0.1', '-p', await install('mqtt', mqtt), '-t', 'sensors', '-C', '1', '-W', '10'];
  const heard = await eventually(async () => must(await run('mosquitto_sub', args)), { withinMs: 60_000 });
  expect(heard.stdout).toBe('kitchen\n');
});
