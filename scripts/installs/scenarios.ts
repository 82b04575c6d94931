import assert from 'node:assert/strict';
import { join } from 'node:path';
import { readScript } from '../../outside/read-script.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import { buildDebianPackage } from '../lib/debian-package.ts';
import { inNamespaces, underQemu } from './debian-13/scenario.ts';
import { DEPLOY_HELLO, getHello, inDyno, MOUNT_VOLUME } from './hello.ts';
import type { Lab } from './lab-types.ts';
import { docker } from './systemd-host.ts';
import { theft } from './theft.ts';
import { upgrade } from './upgrade/scenario.ts';

const ADD_WITH_PASSWORD = readScript(import.meta.dirname, 'add-with-password.sh');

export const SCENARIOS: Readonly<Record<string, (lab: Lab) => Promise<void>>> = {
  deb,
  ssh,
  takeover,
  containers,
  theft,
  upgrade,
  'debian-13': inNamespaces,
  qemu: underQemu,
};

const INSTALL = 'sudo /checkout/cli/kith service:install';
/** The hosts cannot download what the package recommends. */
const APT_INSTALL = 'sudo apt-get install -y --no-install-recommends';
const WRITE_NOTE = inDyno('umask 077; echo kept >/app/data/note');
const READ_NOTE = inDyno('grep kept /app/data/note');
const DOCKER_TRACES = 'sudo sh -ec "docker ps -a; docker network ls; ip link; iptables-save; ip6tables-save"';

async function deb({ dir, boot }: Lab): Promise<void> {
  const arch = process.arch === 'arm64' ? 'arm64' : 'amd64';
  for (const version of ['1', '2'])
    await buildDebianPackage(join(dir, `${version}.deb`), { arch, version, compression: 'none' });
  const host = await boot('attic');
  await host.sh(`${APT_INSTALL} /files/1.deb; ${DEPLOY_HELLO}`);
  await host.until(inDyno('touch /tmp/same-dyno'));
  await host.until(getHello(8001));
  await host.sh(
    `${APT_INSTALL} /files/2.deb & while [ -e /proc/$! ]; do ${getHello(8001)}; sleep 0.2; done; wait $!`,
  );
  await host.until(inDyno('test -e /tmp/same-dyno'));
  await host.sh('sudo apt-get remove -y kith; test ! -e /opt/kith; ! pgrep -u kith');
  await host.sh(`${APT_INSTALL} /files/2.deb`);
  await host.until(getHello(8001));
  await host.sh('sudo apt-get purge -y kith');
  assert.equal(await host.sh("sudo find /etc /usr /var/lib -name '*kith*'; getent passwd kith || true"), '');
}

async function ssh({ boot }: Lab): Promise<void> {
  const [attic, cellar] = [await boot('attic'), await boot('cellar')];
  const key = await attic.sh("ssh-keygen -qt ed25519 -N '' -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub");
  await cellar.sh(`mkdir .ssh; echo '${key}' >.ssh/authorized_keys; sudo cp -r .ssh /root/`);
  await cellar.sh(`echo 'Port 2222' | sudo tee -a /etc/ssh/sshd_config; sudo systemctl restart ssh`);
  await cellar.sh(`echo ada:sesame | sudo chpasswd; sudo sed -i s/NOPASSWD:// /etc/sudoers.d/ada`);
  await attic.sh(`ssh-keyscan -p 2222 cellar >.ssh/known_hosts; ${INSTALL}; ${DEPLOY_HELLO}`);
  await assert.rejects(attic.sh('kith peers:add ada@cellar'), /Connection refused/);
  await assert.rejects(attic.sh('kith peers:add ada@cellar -p 2222'), /sudo asks for a password/);
  await attic.sh(ADD_WITH_PASSWORD);
  await cellar.until(getHello(80));
  assert.match(await cellar.sh('test ! -e .kith-upload; kith apps'), /hello/);
  const again = JSON.parse(await attic.sh('kith peers:add root@cellar -p 2222 --json')) as {
    members: unknown[];
  };
  assert.equal(again.members.length, 2);
  await cellar.reboot();
  await cellar.until(getHello(80));
}

async function takeover({ boot }: Lab): Promise<void> {
  const host = await boot('attic');
  await host.sh(`sudo ln -s /checkout/cli/kith /usr/local/bin/kith`);
  await host.sh(`mkdir -p .local/share/kith; echo '{"http":8080}' >.local/share/kith/config.json`);
  await host.sh(`setsid kith agent >log 2>&1 & echo $! >pid`);
  await host.until('grep ready log');
  await host.sh(DEPLOY_HELLO + MOUNT_VOLUME);
  await host.until(WRITE_NOTE);
  await assert.rejects(host.sh(INSTALL), /started by hand/);
  await host.sh('kill $(cat pid)');
  await host.until('! pgrep -u ada -f node-[l]inux');
  await host.sh(INSTALL);
  await host.until(`${getHello(8080)} && ${READ_NOTE}`);
  await host.sh(
    `${inDyno('touch /tmp/same-dyno')}; sudo kill -9 $(pgrep -P $(sudo systemctl show -P MainPID kith)); ${getHello(8080)}`,
  );
  await host.until(inDyno('test -e /tmp/same-dyno'));
  await assert.rejects(host.sh('sudo kith service:install --api 22'), /failed to start.*22/s);
  await host.sh('sudo kith service:install --api 5002; kith apps');
}

async function containers({ dir, boot }: Lab): Promise<void> {
  const host = await boot('attic', 'docker.io');
  await docker('save', '--output', join(dir, 'stack.tar'), STACK_IMAGE);
  await host.sh(
    `sudo docker load -i /files/stack.tar; ${INSTALL} --runtime docker --http 80; ${DEPLOY_HELLO}${MOUNT_VOLUME}`,
  );
  await host.until(WRITE_NOTE);
  await host.sh(`${inDyno('touch /tmp/same-dyno')}; sudo kith service:install`);
  await host.until(inDyno('test -e /tmp/same-dyno'));
  await host.sh(
    'kith volumes:backup data --output data.tar.zst -a hello; kith volumes:restore data data.tar.zst -a hello --confirm data',
  );
  await host.reboot();
  await host.until(`${getHello(80)} && ${READ_NOTE}`);
  assert.match(await host.sh(DOCKER_TRACES), /kith0.*KITH-/s);
  await host.sh('sudo kith service:remove');
  assert.doesNotMatch(await host.sh(DOCKER_TRACES), /kith/i);
  await host.sh(`${INSTALL} --runtime process`);
  await host.until(READ_NOTE);
}
