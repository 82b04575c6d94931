/* Follows a host as people have it from the install to a restore. Only under qemu is the kernel Debian's too. */
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { packInstallation } from '../../../cli/lib/hosts/service/pack-installation.ts';
import { writeProgramImage } from '../../lib/program-image.ts';
import { writeSmallStack } from '../../lib/small-stack.ts';
import type { LabHost } from '../lab-host.ts';
import { SystemdHost } from '../systemd-host.ts';
import { QemuHost } from './qemu-host.ts';
import { ensureSystem } from './system.ts';
import { BULK_UNIT, GIVE_WAY } from '../../../src/lib/limits/give-way.ts';

type Step = (host: LabHost) => Promise<void>;

const INSTALL = 'sudo /files/kith/cli/kith service:install 2>&1';
const REINSTALL = 'sudo kith service:install 2>&1';
const GET_NOTE = 'curl -fsS -m 30 http://home-app.localhost/note';
const SLICE = '/sys/fs/cgroup/system.slice';
const MIB = 2 ** 20;
const STEPS = [installAgain, importStack, deploy, backUpAndRestore, copyLive];

export async function inNamespaces({ dir }: { readonly dir: string }): Promise<void> {
  const { image } = await ensureSystem();
  await writeFiles(join(dir, 'files'));
  await using host = await SystemdHost.boot(image, 'attic', [
    '--network=none',
    // A privileged app asks for every device.
    '--device-cgroup-rule=a *:* rwm',
    `--volume=${dir}/files:/files:ro`,
    '--volume=/var/lib',
  ]);
  await play(host, [crowdHost, install, ...STEPS]);
}

export async function underQemu({ dir }: { readonly dir: string }): Promise<void> {
  const system = await ensureSystem();
  await writeFiles(join(dir, 'files'));
  await using host = await QemuHost.boot(system, dir);
  assert.match(await host.sh('sudo docker info'), /Cgroup Version: 2.*apparmor/s);
  await play(host, [crowdHost, installAsInLxc, ...STEPS, checkRanks]);
}

async function writeFiles(files: string): Promise<void> {
  await packInstallation(join(files, 'kith'), { isBuilt: true });
  await writeSmallStack(join(files, 'stack.tar.zst'));
  await writeProgramImage(join(files, 'home'), []);
  copyFileSync(join(import.meta.dirname, 'compose.yaml'), join(files, 'home/compose.yaml'));
}

async function play(host: LabHost, steps: readonly Step[]): Promise<void> {
  process.stdout.write(`  ${await host.sh('sudo dockerd --version')}\n`);
  for (const step of steps) {
    await step(host);
    process.stdout.write(`  ok ${step.name}\n`);
  }
}

/** Takes port 80, and gives containerd too small a disk to build a stack. Docker's own folder has room. */
async function crowdHost(host: LabHost): Promise<void> {
  await host.sh('sudo systemd-run --unit=other-server busybox httpd -f -h /srv');
  await host.sh(
    'sudo systemctl stop docker containerd; sudo mount -t tmpfs -o size=2G small /var/lib/containerd',
  );
  assert.match(
    await host.sh('sudo systemctl start containerd docker; sudo docker info'),
    /io\.containerd\.snapshotter/,
  );
  // If the check for room fails, Kith must still not ask Docker Hub for Debian.
  await host.sh('sudo docker import /files/home/root.tar debian:trixie');
}

async function install(host: LabHost): Promise<void> {
  assert.match(await host.sh(INSTALL), /nftables and conntrack.*Another program uses port 80/s);
  await host.sh('sudo nft --version; sudo conntrack --version; restic version');
  assert.equal(await host.sh('ps -o user= "$(systemctl show -P MainPID kith)"'), 'kith');
}

/** The kernel has not loaded br_netfilter yet. Only the mark of LXC is imitated. */
async function installAsInLxc(host: LabHost): Promise<void> {
  await host.sh('test ! -e /proc/sys/net/bridge; echo lxc | sudo tee /run/systemd/container');
  await install(host);
  assert.match(await host.sh('kith stack'), /modprobe br_netfilter/);
  await host.sh('sudo rm /run/systemd/container');
}

async function installAgain(host: LabHost): Promise<void> {
  assert.match(await host.sh(`sudo systemctl stop other-server; ${REINSTALL}`), /Opening ports 80 and 443/);
  await host.sh(': </dev/tcp/127.0.0.1/80; : </dev/tcp/127.0.0.1/443');
}

async function importStack(host: LabHost): Promise<void> {
  await host.until(`kith stack | grep 'MiB in "/var/lib/containerd"'`);
  await host.sh('kith stack:cancel; kith stack:import /files/stack.tar.zst');
  await host.sh(awaitLog('kith', '"ready":true.*"runtime":"docker"'));
}

async function deploy(host: LabHost): Promise<void> {
  await host.sh('cp -r /files/home .; cd home; kith compose:up --allow all');
  await writeNote(host, 'first');
}

async function backUpAndRestore(host: LabHost): Promise<void> {
  const idOf = async (command: string): Promise<string> =>
    (JSON.parse(await host.sh(`${command} --json`)) as { id: string }).id;
  const schedule = await idOf('kith backups:schedule volume config --to attic --engine restic -a home-app');
  const backup = await idOf(`kith backups:run ${schedule}`);
  await writeNote(host, 'mistake');
  await host.sh(`kith backups:restore ${backup} --confirm config`);
  assert.equal(await host.until(GET_NOTE), 'first');
}

/** The second peer shares the host, because a second virtual machine would double the time. */
async function copyLive(host: LabHost): Promise<void> {
  const agent =
    'kith agent --data /var/lib/cellar --name cellar --host 127.0.0.1 --http 0 --api 0 --mesh 0 --web-ports off';
  await host.sh(`sudo systemd-run --unit=cellar ${agent} --join "$(kith invite | tail -n 1)"`);
  await host.sh(awaitLog('cellar', '"ready":true'));
  await host.sh('kith volumes:replicate config --peer cellar -a home-app');
  await writeNote(host, 'copied');
  // The round waits in the copy's journal for some minutes.
  await host.until('sudo grep -rl copied /var/lib/cellar/volumes');
}

/** Needs cgroup v2, and a finished backup. */
async function checkRanks(host: LabHost): Promise<void> {
  const read = async (file: string): Promise<number> => Number(await host.sh(`cat ${SLICE}/${file}`));
  const { kith, networkHelper, app, bulk } = GIVE_WAY;
  assert.equal(await read('kith.service/cpu.weight'), kith.cpuWeight);
  assert.equal(await read('kith.service/memory.low'), kith.keptMiB * MIB);
  assert.equal(await read('memory.low'), (kith.keptMiB + networkHelper.keptMiB) * MIB);
  assert.equal(await read(`${BULK_UNIT}/cpu.weight`), bulk.cpuWeight);
  // The unit's own `sleep` needs far less than restic.
  assert.ok((await read(`${BULK_UNIT}/memory.peak`)) > 16 * MIB, 'restic ran outside the bulk unit');
  const pid = await host.sh("pgrep -nf '^httpd -f -p 8123'");
  const scope = await host.sh(`cut -d/ -f3 /proc/${pid}/cgroup`);
  const weight = await read(`${scope}/cpu.weight`);
  assert.ok(bulk.cpuWeight < weight && weight < kith.cpuWeight, `the app has the weight ${weight}`);
  assert.equal(await read(`${scope}/memory.low`), 0);
  const score = Number(await host.sh(`cat /proc/${pid}/oom_score_adj`));
  assert.ok(app.score <= score && score < bulk.score, `the app has the score ${score}`);
}

async function writeNote(host: LabHost, text: string): Promise<void> {
  await host.sh(`kith ps:exec -a home-app -- 'echo ${text} >/config/note'`);
  assert.equal(await host.until(GET_NOTE), text);
}

/** Under emulation, polling with the CLI would slow the agent down. */
function awaitLog(unit: string, pattern: string): string {
  return `grep -q '${pattern}' <(sudo journalctl --follow --no-tail --output=cat -u ${unit} 2>&1)`;
}
