/*
 * Tries every way to install Kith, on minimal Debian hosts with real systemd and sshd, and without Node or internet
 * access: `npm run installs -- [SCENARIO…]`. Needs root, debootstrap and a Docker Engine with the stack image.
 * The scenarios `debian-13` and `qemu` need x64, mmdebstrap, BusyBox and zstd. `qemu` also needs qemu-system-x86.
 */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { readScript } from '../outside/read-script.ts';
import type { Lab } from './installs/lab-types.ts';
import { SCENARIOS } from './installs/scenarios.ts';
import { buildHostImage, docker, hasImage, SystemdHost } from './installs/systemd-host.ts';
import { must, run } from './lib/kith.ts';

const DEBIAN = 'kith-test/debian';
const PACKAGES =
  'bubblewrap ca-certificates conntrack curl git iproute2 iptables libatomic1 nftables openssh-server procps restic';
const BOOTSTRAP = readScript(import.meta.dirname, 'installs/bootstrap.sh', { DEBIAN });

async function play(scenario: (lab: Lab) => Promise<void>): Promise<void> {
  await using parts = new AsyncDisposableStack();
  const dir = parts.use(await mkdtempDisposable(join(tmpdir(), 'kith-installs-'))).path;
  const network = await docker('network', 'create', '--internal', basename(dir));
  parts.defer(async () => void (await docker('network', 'rm', network)));
  await scenario({
    dir,
    async boot(name, extra = '') {
      if (!(await hasImage(DEBIAN)))
        must(await run('sh', ['-ec', BOOTSTRAP, join(dir, 'root')], { withinMs: 900_000 }));
      const image = `kith-test/host${extra === '' ? '' : `-${extra}`}`;
      await buildHostImage(DEBIAN, `${PACKAGES} ${extra}`, image);
      const flags = [
        `--network=${network}`,
        `--network-alias=${name}`,
        `--volume=${dir}:/files:ro`,
        '--volume=/var/lib/docker',
      ];
      return parts.use(await SystemdHost.boot(image, name, flags));
    },
  });
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(SCENARIOS);
for (const name of names) {
  const scenario = SCENARIOS[name];
  if (scenario === undefined)
    throw new Error(`Unknown scenario "${name}". Available: ${Object.keys(SCENARIOS).join(', ')}`);
  await play(scenario);
  process.stdout.write(`ok ${name}\n`);
}
