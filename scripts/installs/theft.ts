import assert from 'node:assert/strict';
import type { Lab } from './lab-types.ts';
import type { SystemdHost } from './systemd-host.ts';

const INSTALL = 'sudo /checkout/cli/kith service:install --runtime process';

/** Follows docs/network/https.md from another host, and then docs/trouble/stolen.md with a Docker that trusts the old CA. */
export async function theft({ boot }: Lab): Promise<void> {
  const [attic, cellar] = [await boot('attic'), await boot('cellar', 'docker.io')];
  const printed = await attic.sh(`${INSTALL} 2>&1`);
  const address = await attic.sh('hostname -i');
  await firstVisit(cellar, printed, address);

  const join = async (): Promise<string> => cellar.sh(`${INSTALL} --join ${await attic.sh('kith invite')}`);
  const logIn = async (): Promise<string> =>
    cellar.sh(`sudo docker login -u _ -p ${await attic.sh('kith tokens:create --mine -S')} ${address}:5001`);
  const trust = (): Promise<string> =>
    cellar.sh(
      `sudo curl -fsS --create-dirs -o /etc/docker/certs.d/${address}:5001/ca.crt ${address}:5001/kith/ca.pem`,
    );
  await join();
  await trust();
  await logIn();
  await attic.sh('kith peers:remove cellar --stolen -c cellar');
  await assert.rejects(logIn(), /unknown authority/);
  await trust();
  await logIn();

  await cellar.sh('sudo kith service:remove; sudo rm -r /var/lib/kith');
  await join();
  assert.match(await cellar.sh('kith peers'), /attic/);
}

async function firstVisit(visitor: SystemdHost, printed: string, address: string): Promise<void> {
  const link = new URL(/https:\/\/\S+/.exec(printed)?.[0] ?? assert.fail(printed));
  const port = link.port || '443';
  const seen = await visitor.until(
    `openssl s_client -connect ${address}:${port} -servername ${link.hostname} </dev/null 2>/dev/null | openssl x509 -noout -sha256 -fingerprint`,
  );
  assert.ok(digitsOf(printed).includes(digitsOf(seen).slice(-64)), `${seen}\n${printed}`);
}

function digitsOf(text: string): string {
  return text.replaceAll(/[\s:]/g, '').toLowerCase();
}
