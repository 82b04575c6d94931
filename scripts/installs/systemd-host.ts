import { randomUUID } from 'node:crypto';
import { readScript } from '../../outside/read-script.ts';
import { ROOT } from '../lib/agent-process.ts';
import { must, run, type Ran } from '../lib/kith.ts';
import { LabHost } from './lab-host.ts';

/** Units that would change the kernel, which the container shares with this computer. */
export const MASKED =
  'systemd-sysctl systemd-binfmt systemd-modules-load systemd-pstore proc-sys-fs-binfmt_misc.automount getty.target timers.target';

/** systemd and bubblewrap need to mount file systems, create namespaces and see all of /proc. */
const RIGHTS = [
  ...['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE'].map((name) => `--cap-add=${name}`),
  ...['seccomp', 'apparmor', 'systempaths'].map((name) => `--security-opt=${name}=unconfined`),
  '--cgroupns=private',
  // Docker lets every user listen on low ports, unlike a real host.
  '--sysctl=net.ipv4.ip_unprivileged_port_start=1024',
];

const BOOT = readScript(import.meta.dirname, 'boot-systemd.sh');

const ADD_SYSTEMD = readScript(import.meta.dirname, 'add-systemd.sh', { MASKED });

export async function docker(...args: readonly string[]): Promise<string> {
  return must(await run('docker', args)).stdout.trim();
}

export async function hasImage(name: string): Promise<boolean> {
  return (await docker('images', '--quiet', name)) !== '';
}

/** Adds systemd, `packages` and the user ada to a Debian image, unless `tag` exists. Uses this computer's apt settings. */
export async function buildHostImage(base: string, packages: string, tag: string): Promise<void> {
  if (await hasImage(tag)) return;
  const name = `kith-host-${randomUUID()}`;
  const aptSettings = must(await run('apt-config', ['dump', 'Acquire'])).stdout;
  try {
    await docker(
      'run',
      `--name=${name}`,
      '--network=host',
      '--env=DEBIAN_FRONTEND=noninteractive',
      base,
      'sh',
      '-ec',
      ADD_SYSTEMD,
      aptSettings,
      ...packages.trim().split(/ +/),
    );
    await docker('commit', name, tag);
  } finally {
    await run('docker', ['rm', '--force', name]);
  }
}

/** A container with systemd as pid 1, and this checkout at /checkout. */
export class SystemdHost extends LabHost implements AsyncDisposable {
  readonly id: string;

  constructor(id: string) {
    super();
    this.id = id;
  }

  /** @param flags more flags for `docker run`, such as the network */
  static async boot(image: string, hostname: string, flags: readonly string[]): Promise<SystemdHost> {
    const own = [
      `--hostname=${hostname}`,
      `--volume=${ROOT}:/checkout:ro`,
      '--tmpfs=/run:exec',
      '--env=container=docker',
      '--stop-signal=SIGRTMIN+3',
    ];
    const host = new SystemdHost(
      await docker('run', '--detach', ...RIGHTS, ...own, ...flags, image, 'sh', '-ec', BOOT),
    );
    try {
      await host.until('sudo systemctl is-active multi-user.target');
      return host;
    } catch (error) {
      await host[Symbol.asyncDispose]();
      throw error;
    }
  }

  attempt(script: string): Promise<Ran> {
    return run('docker', ['exec', '--user=ada', '--workdir=/home/ada', this.id, 'bash', '-ec', script], {
      withinMs: 600_000,
    });
  }

  /** Its address in the lab's network. */
  address(): Promise<string> {
    return docker('inspect', '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', this.id);
  }

  /** Shuts systemd down in order, and boots it again. */
  async reboot(): Promise<void> {
    await docker('restart', '-t', '200', this.id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await docker('rm', '--force', '--volumes', this.id);
  }
}
