import { existsSync } from 'node:fs';
import type { Screen } from '../../print/screen.ts';
import { PACKAGE_MARK } from '../../../../src/lib/settings/installation.ts';
import { hasProgram, succeeds } from './program.ts';

const NEEDED = [
  { program: 'git', name: 'git', without: 'this host cannot receive pushes' },
  { program: 'bwrap', name: 'bubblewrap', without: "apps outside Docker can read the cluster's secrets" },
  { program: 'restic', name: 'restic', without: 'backups of volumes stop their apps' },
  { program: 'ip', name: 'iproute2', without: 'this host cannot hold floating addresses' },
  {
    program: 'nft',
    name: 'nftables',
    without:
      "apps outside Docker answer past their logins, and published ports hide their clients' addresses",
  },
  { program: 'iptables', name: 'iptables', without: "published ports hide their clients' addresses" },
  { program: 'conntrack', name: 'conntrack', without: "published UDP ports hide their clients' addresses" },
  { library: 'libatomic.so.1', name: 'libatomic1', without: 'apps outside Docker cannot use Node.js 26' },
] as const;

/** Short limits, because the host may have no internet access. */
const APT = [
  'DEBIAN_FRONTEND=noninteractive',
  'apt-get',
  '-y',
  '-oAcquire::Retries=0',
  '-oAcquire::http::Timeout=10',
  '-oDPkg::Lock::Timeout=60',
];

/** Installs missing system packages with apt. Warns about those that it cannot install. */
export async function installHostPackages(screen: Screen): Promise<void> {
  const names = (await missingPackages()).map(({ name }) => name);
  if (names.length > 0 && !existsSync(PACKAGE_MARK) && (await hasProgram('apt-get'))) {
    await screen.progress(
      `Installing ${new Intl.ListFormat('en-GB').format(names)}`,
      async () => {
        await succeeds('env', [...APT, 'update']);
        // One at a time, because apt installs nothing if it lacks one of them.
        const results: boolean[] = [];
        for (const name of names)
          results.push(await succeeds('env', [...APT, 'install', '--no-install-recommends', name]));
        return !results.includes(false);
      },
      (isDone) => (isDone ? 'done' : 'failed'),
    );
  }
  for (const { name, without } of await missingPackages())
    screen.warn(`Without ${name}, ${without}. Install it, then run: sudo systemctl restart kith`);
}

async function missingPackages(): Promise<readonly (typeof NEEDED)[number][]> {
  const found = await Promise.all(
    NEEDED.map((each) => ('program' in each ? hasProgram(each.program) : hasLibrary(each.library))),
  );
  return NEEDED.filter((_, index) => found[index] !== true);
}

function hasLibrary(name: string): Promise<boolean> {
  return succeeds('sh', ['-c', 'ldconfig -p | grep -qF "$0"', name]);
}
