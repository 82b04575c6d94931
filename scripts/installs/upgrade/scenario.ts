/* Upgrades three installed services with Docker while apps write, by doing what Kith's output says. */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { buildOf, parseBuild } from '../../../outside/build.ts';
import { readScript } from '../../../outside/read-script.ts';
import type { UpgradeStepsResource } from '../../../src/api/hosts/upgrade-step.ts';
import type { ServerStatus } from '../../../src/api/servers/status-types.ts';
import { eventually } from '../../../test/helpers/eventually.ts';
import { clusterProfile } from '../../../test/hosts/upgrades/cluster-profile.ts';
import { addStores } from '../../../test/hosts/upgrades/furnish.ts';
import { Writer } from '../../../test/hosts/upgrades/writer.ts';
import { ROOT } from '../../lib/agent-process.ts';
import { appRequest } from '../../lib/app-request.ts';
import { buildDebianPackage } from '../../lib/debian-package.ts';
import { buildOldDebianPackage, PREVIOUS_RELEASE } from '../../lib/old-package.ts';
import type { LabHost } from '../lab-host.ts';
import type { Lab } from '../lab-types.ts';
import { hostApi } from './host-api.ts';
import { furnishOldCluster, installOldCluster, type Hosts } from './old-cluster.ts';

const INSTALLED_FILES = readScript(import.meta.dirname, 'installed-files.sh');
const SETTINGS = 'sudo cat /var/lib/kith/kith.json';
const DYNOS = 'sudo docker ps --quiet --filter label=kith.dyno | sort';

export async function upgrade(lab: Lab): Promise<void> {
  renameSync(await buildOldDebianPackage(PREVIOUS_RELEASE, join(lab.dir, 'old')), join(lab.dir, 'old.deb'));
  const file = await buildNewPackage(lab);
  const hosts = await installOldCluster(lab);
  await furnishOldCluster(hosts);
  await upgradeUnderTraffic(hosts, file);
  await compare(hosts, await installNewHost(lab, file));
}

async function buildNewPackage({ dir }: Lab): Promise<string> {
  const [arch, version] = [
    process.arch === 'arm64' ? 'arm64' : 'amd64',
    buildOf(join(ROOT, 'dist')),
  ] as const;
  const file = `kith_${parseBuild(version).version}_${arch}.deb`;
  await buildDebianPackage(join(dir, file), { arch, version, compression: 'none' });
  return file;
}

async function upgradeUnderTraffic(hosts: Hosts, file: string): Promise<void> {
  const { attic, cellar } = hosts;
  const onEach = (script: string): Promise<string[]> =>
    Promise.all(Object.values(hosts).map((host) => host.sh(script)));
  const address = await cellar.address();
  await using writer = new Writer((app, path) => appRequest(`http://${address}:8001`, app, path));
  const check = async (phase: string): Promise<void> => {
    await whenReplicated(attic);
    const lost = await writer.lost();
    console.log(`${phase}\n${writer.report()}`);
    assert.deepEqual(lost, []);
  };
  await check('Before the upgrade');
  const settings = await onEach(SETTINGS);

  await attic.sh(`sudo cat /files/${file} >${file}`);
  await show(attic, `kith upgrade ${file}`);
  await check('During the upgrade');

  const dynos = await onEach(DYNOS);
  await runManualSteps(attic, 'installation:');
  await check('While the installations are renewed');
  assert.deepEqual([await onEach(SETTINGS), await onEach(DYNOS)], [settings, dynos]);

  await show(attic, 'kith upgrade:finish --confirm upgrade');
  await show(attic, 'kith redis:separate --all');
  await check('During the steps');
  await runManualSteps(attic, '');
  await check('During the manual steps');
  assert.match(await show(attic, 'kith upgrade:finish'), /No step is left/);
  await show(attic, 'kith doctor');
}

async function runManualSteps(host: LabHost, prefix: string): Promise<void> {
  const { steps } = await hostApi(host).call<UpgradeStepsResource>('/kith/upgrade/steps');
  for (const { id, command } of steps) {
    if (command === null || !id.startsWith(prefix)) continue;
    await show(host, command.text.replace('USER@HOST', `ada@${id.split(':')[1]}`));
  }
}

async function whenReplicated(host: LabHost): Promise<void> {
  await eventually(
    async () =>
      (await hostApi(host).call<ServerStatus[]>('/kith/apps/shop/servers')).every(
        ({ survives }) => survives === 'automatic',
      ),
    { withinMs: 300_000, everyMs: 2_000 },
  );
}

async function installNewHost({ boot }: Lab, file: string): Promise<LabHost> {
  const host = await boot('shed', 'docker.io');
  await host.sh(
    `sudo docker load -i /files/stack.tar; sudo apt-get install -y --no-install-recommends /files/${file}`,
  );
  await addStores(hostApi(host).kith);
  return host;
}

async function compare(hosts: Hosts, fresh: LabHost): Promise<void> {
  const files = await fresh.sh(INSTALLED_FILES);
  for (const host of Object.values(hosts)) assert.equal(await host.sh(INSTALLED_FILES), files);
  assert.deepEqual(await clusterProfile(hostApi(hosts.attic)), await clusterProfile(hostApi(fresh)));
}

async function show(host: LabHost, command: string): Promise<string> {
  const output = await host.sh(`exec 2>&1; ${command}`);
  console.log(`$ ${command}\n${output}\n`);
  return output;
}
