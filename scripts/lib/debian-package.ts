import { chmodSync, readFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readScript } from '../../outside/read-script.ts';
import { COMMAND_LIST } from '../../cli/commands.ts';
import { packInstallation } from '../../cli/lib/hosts/service/pack-installation.ts';
import { PACKAGE_MARK, PROGRAM_DIR } from '../../src/lib/settings/installation.ts';
import { DATA_DIR, LAUNCHER, SERVICE_USER, UNIT_FILE } from '../../cli/lib/hosts/service/paths.ts';
import { addCommands } from '../../cli/lib/hosts/service/program-files.ts';
import { runProgram } from '../../cli/lib/hosts/service/program.ts';
import { putFile } from '../../cli/lib/hosts/service/put-file.ts';
import { UNIT_HEADER } from '../../cli/lib/hosts/service/unit.ts';
import { ROOT } from './agent-process.ts';

export type PackageOptions = {
  readonly arch: 'amd64' | 'arm64';
  readonly version: string;
  readonly compression: 'xz' | 'none';
};

const STAYS_STOPPED = '/run/kith-stays-stopped';
const CONSTANTS = { DATA_DIR, LAUNCHER, PROGRAM_DIR, SERVICE_USER, STAYS_STOPPED, UNIT_FILE, UNIT_HEADER };

/** They call Kith's own commands, so both ways to install have the same result. */
const MAINTAINER_SCRIPTS = ['preinst', 'postinst', 'prerm', 'postrm'].map((name) => ({
  name,
  script: readScript(import.meta.dirname, `debian/${name}.sh`, CONSTANTS),
}));

/** Writes a Debian package of the built `dist/`, with dependencies and Node, to `file`. */
export async function buildDebianPackage(file: string, options: PackageOptions): Promise<void> {
  process.umask(0o022);
  await using dir = await mkdtempDisposable(join(tmpdir(), 'kith-deb-'));
  const at = (path: string): string => join(dir.path, path);
  chmodSync(dir.path, 0o755);
  await packInstallation(at(PROGRAM_DIR), {
    arch: options.arch === 'amd64' ? 'x64' : 'arm64',
    isBuilt: true,
  });
  putFile(at(PACKAGE_MARK), '');
  addCommands(COMMAND_LIST, at('usr'), 'share/zsh/vendor-completions/_kith');
  putFile(at('usr/share/doc/kith/copyright'), readFileSync(join(ROOT, 'LICENSE'), 'utf8'));
  putFile(at('usr/share/doc/kith/grafana.json'), readFileSync(join(ROOT, 'docs', 'grafana.json'), 'utf8'));
  const sizeKiB = Number.parseInt(await runProgram('du', ['-sk', dir.path]), 10);
  putFile(at('DEBIAN/control'), controlText(options, sizeKiB));
  for (const { name, script } of MAINTAINER_SCRIPTS) putFile(at(`DEBIAN/${name}`), script, 0o755);
  const compression = options.compression === 'xz' ? ['-Zxz', '-z1'] : ['-Znone'];
  await runProgram('dpkg-deb', ['--root-owner-group', ...compression, '--build', dir.path, file]);
}

function controlText({ arch, version }: PackageOptions, sizeKiB: number): string {
  // In Debian's order, only a tilde sorts a prerelease before its release.
  return `Package: kith
Version: ${version.replace('-', '~')}
Architecture: ${arch}
Maintainer: Kith <kith@localhost>
Section: admin
Priority: optional
Installed-Size: ${sizeKiB}
Depends: bubblewrap, ca-certificates, git, iproute2, libatomic1, libc6 (>= 2.28), libstdc++6, passwd, systemd
Recommends: conntrack, curl, iptables, nftables, openssh-client, restic
Suggests: docker.io, npm
Description: platform for apps on your own hosts
 Kith joins your hosts into a cluster that you deploy to with git push.
 This package contains the agent, the command line client and Node.js.
`;
}
