import { createReadStream } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Client } from '../lib/api/client.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { packInstallation, PLAIN_TAR } from '../lib/hosts/service/pack-installation.ts';
import { UPLOAD } from '../lib/hosts/service/paths.ts';
import type { Arch } from '../lib/hosts/service/production-modules.ts';
import { runProgram } from '../lib/hosts/service/program.ts';
import { EXAMINE_HOST, parseRemoteHost, type RemoteHost } from '../lib/hosts/service/remote-host.ts';
import { parsePort, parseSettings, SETTING_FLAGS, type Settings } from '../lib/hosts/service/settings.ts';
import { inShell, parseDestination, Ssh } from '../lib/hosts/service/ssh.ts';
import { mustBeAbleToPack } from '../lib/hosts/must-be-host.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';

export default defineCommand({
  args: { destination: { is: 'required', summary: 'USER@HOST, or a host from ~/.ssh/config' } },
  flags: {
    port: { short: 'p', value: 'PORT', summary: 'SSH port' },
    identity: { short: 'i', value: 'FILE', summary: 'SSH private key' },
    ...SETTING_FLAGS,
  },
  details:
    'Copies this Kith to the host and runs `kith service:install --join` there, as root or with sudo. The host needs systemd, but neither Node nor internet access. For a host of another architecture, this computer downloads Node with npm. On a host that is already a member, it renews the installation and keeps the settings.',
  examples: ['kith peers:add pi@attic', 'kith peers:add root@10.0.0.3 --port 2222 --name cellar --http 80'],
  async run({ api, screen, args, flags, world }) {
    mustBeAbleToPack(
      'peers:add',
      'Or install Kith on the new host, and join it with a token from `kith invite`',
    );
    const destination = parseDestination(args.destination);
    const settings = parseSettings(flags);
    const sshFlags = [
      ...(flags.port === undefined ? [] : ['-p', String(parsePort('port', flags.port))]),
      ...(flags.identity === undefined ? [] : ['-i', resolve(world.cwd, flags.identity)]),
    ];
    await using dir = await mkdtempDisposable(join(tmpdir(), 'kith-'));
    await using ssh = new Ssh(destination, sshFlags, dir.path);
    const hint = `Check that this works: ssh ${[...sshFlags, destination].join(' ')}`;
    const host = parseRemoteHost(await ssh.run(EXAMINE_HOST, { hint }), world.stdin.isTTY === true);
    const invite = await createInvite(api);
    const archive = await screen.progress(`Packing Kith for ${host.arch}`, () =>
      pack(dir.path, host.arch, (text) => screen.warn(text)),
    );
    try {
      await screen.progress(`Copying it to ${destination}`, () => upload(ssh, archive, invite));
      if (!(await ssh.show(installCommand(host, settings), host.access === 'password')))
        throw new CliError(`Could not add ${destination}`, {
          hint: 'Fix the problem above, and run this command again',
        });
    } finally {
      await ssh
        .run(`rm -rf ${UPLOAD}`)
        .catch(() => screen.warn(`Could not delete ~/${UPLOAD} on ${destination}`));
    }
    const cluster = await api.get('/kith/cluster');
    if (screen.isJson) return screen.json(cluster);
    screen.line(`The cluster's peers are ${cluster.members.map(({ name }) => name).join(', ')}`);
  },
});

async function createInvite(api: Client): Promise<string> {
  return (await api.post('/kith/invites', { ttl_seconds: 3_600 })).token;
}

async function pack(dir: string, arch: Arch, warn: (text: string) => void): Promise<string> {
  await packInstallation(join(dir, 'kith'), { arch, warn });
  await runProgram('tar', ['--use-compress-program=gzip -1', '-cf', 'kith.tar.gz', 'kith'], {
    cwd: dir,
    env: PLAIN_TAR,
  });
  return join(dir, 'kith.tar.gz');
}

/** The invite travels on stdin, because other users can read a command line and sudo logs it. */
async function upload(ssh: Ssh, archive: string, invite: string): Promise<void> {
  await ssh.run(`rm -rf ${UPLOAD} && mkdir -m 700 ${UPLOAD} && cat >${UPLOAD}/invite`, { input: invite });
  await ssh.run(`tar -C ${UPLOAD} --no-same-owner -xmzf -`, {
    input: createReadStream(archive),
    hint: 'The host needs tar, gzip and 500 MB of free disk space',
  });
}

function installCommand({ access }: RemoteHost, settings: Settings): string {
  const flags = Object.entries(settings).map(([key, value]) => shellQuote(`--${key}=${value}`));
  const install = `${UPLOAD}/kith/cli/kith service:install --join=- ${flags.join(' ')} <${UPLOAD}/invite`;
  return access === 'root' ? install : `sudo ${inShell(install)}`;
}
