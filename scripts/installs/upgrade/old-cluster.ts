import { join } from 'node:path';
import { STACK_IMAGE } from '../../../src/api/stack.ts';
import { addCopyAndSchedules, furnish } from '../../../test/hosts/upgrades/furnish.ts';
import type { Lab } from '../lab-types.ts';
import { docker, type SystemdHost } from '../systemd-host.ts';
import { hostApi } from './host-api.ts';

export type Hosts = Readonly<Record<'attic' | 'cellar' | 'garage', SystemdHost>>;

/** Installs /files/old.deb on attic, which adds the other hosts over SSH. */
export async function installOldCluster(lab: Lab): Promise<Hosts> {
  await docker('save', '--output', join(lab.dir, 'stack.tar'), STACK_IMAGE);
  const [attic, cellar, garage] = [
    await lab.boot('attic', 'docker.io'),
    await lab.boot('cellar', 'docker.io'),
    await lab.boot('garage', 'docker.io'),
  ];
  await Promise.all([attic, cellar, garage].map((host) => host.sh('sudo docker load -i /files/stack.tar')));
  await attic.sh('sudo apt-get install -y --no-install-recommends /files/old.deb');
  const key = await attic.sh("ssh-keygen -qt ed25519 -N '' -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub");
  for (const [name, host] of Object.entries({ cellar, garage })) {
    await host.sh(`mkdir .ssh; echo '${key}' >.ssh/authorized_keys`);
    await attic.sh(
      `ssh-keyscan ${name} >>.ssh/known_hosts; kith peers:add ada@${name} --domain ${name}.test`,
    );
  }
  return { attic, cellar, garage };
}

export async function furnishOldCluster({ attic }: Hosts): Promise<void> {
  const { kith } = hostApi(attic);
  await attic.sh('cp -r /checkout/test/fixtures/writer .');
  await furnish(kith, 'writer');
  await kith(['ps:scale', 'web=2', '-a', 'shop']);
  await addCopyAndSchedules(kith, 'cellar');
}
