/*
 * What tests need beyond git, tar, bash and npm. Each need is a vitest tag.
 *
 * - One test or suite declares its needs in its options: `test('…', { tags: ['redis', 'root'] }, …)`.
 * - A whole file declares them in its first lines, one `// @module-tag redis` for each.
 *
 * A test with a need is never in the quick tier. `npm test -- NAME` leaves it out if the need is unmet or includes root,
 * and `.ci/run` installs the packages instead.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';

export type Need = {
  /** Debian packages, each with a pattern for a file that shows it is installed, by apt or otherwise. */
  readonly packages?: Readonly<Record<string, string>>;
  /** Programs that Debian lacks. Each comes from the conda-forge package of the same name. */
  readonly conda?: readonly string[];
  /** A shell command that must also succeed. */
  readonly check?: string;
};

export const CONDA_DIR = join(import.meta.dirname, '..', '..', '.cache', 'conda');
const CHECK_MS = 30_000;
/** Root in a container may lack the right to create namespaces and mounts. */
const IS_ROOT = '[ "$(id -u)" = 0 ] && unshare --mount --net true';

/** The folders that dynos and builds search too. A program in a user's home is out of their reach. */
function program(name: string): string {
  return `{/usr/local,/usr,}/{bin,sbin}/${name}`;
}

const FOR_DOCKER = {
  'docker.io': program('dockerd'),
  'docker-compose': program('docker-compose'),
  'docker-registry': program('docker-registry'),
  'btrfs-progs': program('mkfs.btrfs'),
  xfsprogs: program('mkfs.xfs'),
  iproute2: program('ip'),
  iptables: program('iptables'),
  'busybox-static': '/usr/share/doc/busybox-static',
  procps: program('pgrep'),
  // Early copies of Debian 12 lack the key of later releases.
  'debian-archive-keyring': '/usr/share/keyrings/debian-archive-trixie-automatic.*',
  // For scripts/stack.
  curl: program('curl'),
  debootstrap: program('debootstrap'),
  'xz-utils': program('xz'),
  zstd: program('zstd'),
};

export const NEEDS = {
  actionlint: { conda: ['actionlint'] },
  apt: { packages: { apt: program('apt-get') } },
  bubblewrap: {
    packages: { bubblewrap: program('bwrap') },
    // Some hosts forbid user namespaces.
    check: 'bwrap --unshare-pid --unshare-uts --ro-bind / / --proc /proc true',
  },
  busybox: { packages: { 'busybox-static': '/usr/share/doc/busybox-static' } },
  cgroups: {
    check: `${IS_ROOT} && { cd /sys/fs/cgroup; [ -w cgroup.procs ] || [ -w memory/cgroup.procs ]; }`,
  },
  chromium: { packages: { chromium: program('chromium'), 'fonts-inter': '/usr/share/fonts/*/inter' } },
  curl: { packages: { curl: program('curl') } },
  jq: { packages: { jq: program('jq') } },
  disks: {
    packages: { e2fsprogs: program('mkfs.ext4'), xfsprogs: program('xfs_io') },
    check: `${IS_ROOT} && losetup --find`,
  },
  django: {
    packages: { gunicorn: program('gunicorn'), 'python3-django': '/usr/lib/python3/dist-packages/django' },
  },
  /** Also requires a running Engine with the stack image. The tests start further Engines and read firewall rules. */
  docker: { packages: FOR_DOCKER, check: IS_ROOT },
  /** The whole file runs on what a new user gets. See `scripts/test/new-users-host.ts`. */
  'docker-current': { packages: FOR_DOCKER, check: IS_ROOT },
  bindfs: {
    packages: { bindfs: program('bindfs') },
    check: `${IS_ROOT} && test -c /dev/fuse && unshare --mount true`,
  },
  exfat: {
    packages: { 'exfat-fuse': program('mount.exfat-fuse'), exfatprogs: program('mkfs.exfat') },
    check: `${IS_ROOT} && test -c /dev/fuse && losetup --find`,
  },
  fuse: { check: `${IS_ROOT} && test -c /dev/fuse && unshare --mount true` },
  go: { packages: { 'golang-go': '/usr/bin/go' } },
  homelab: {
    packages: {
      'dnsmasq-base': program('dnsmasq'),
      mosquitto: program('mosquitto'),
      'mosquitto-clients': program('mosquitto_sub'),
    },
  },
  java: {
    packages: {
      'default-jdk-headless': '/usr/lib/jvm/*/bin/javac',
      maven: '/usr/share/maven/bin/mvn',
      curl: program('curl'),
      'libmaven-compiler-plugin-java': '/usr/share/maven-repo/org/apache/maven/plugins/maven-compiler-plugin',
      // The compiler plugin's POMs import JUnit's, but its package does not depend on it.
      junit5: '/usr/share/maven-repo/org/junit/junit-bom',
      'libmaven-jar-plugin-java': '/usr/share/maven-repo/org/apache/maven/plugins/maven-jar-plugin',
    },
  },
  lxcfs: {
    packages: { lxcfs: program('lxcfs') },
    check: `${IS_ROOT} && test -c /dev/fuse && unshare --time true`,
  },
  mariadb: { packages: { 'mariadb-server': program('mariadbd'), 'mariadb-client': program('mariadb-dump') } },
  netlab: {
    packages: {
      iproute2: program('ip'),
      nftables: program('nft'),
      conntrack: program('conntrack'),
      nodejs: program('node'),
    },
    check: IS_ROOT,
  },
  /** A Node for apps that are built without the Node.js buildpack. */
  nodejs: { packages: { nodejs: program('node') } },
  openssl: { packages: { openssl: program('openssl') } },
  pebble: { packages: { pebble: '/usr/bin/pebble' } },
  pgextwlist: { packages: { 'postgresql-15-pgextwlist': '/usr/lib/postgresql/*/lib/pgextwlist.so' } },
  php: {
    packages: {
      'php-cli': program('php'),
      'php-fpm': program('php-fpm*'),
      composer: program('composer'),
      'apache2-bin': program('apache2'),
      nginx: program('nginx'),
      unzip: program('unzip'),
    },
  },
  pip: {
    packages: {
      'python3-pip': '/usr/lib/python3/dist-packages/pip',
      'python3-venv': '/usr/lib/python3*/ensurepip',
    },
  },
  postgis: { packages: { 'postgresql-15-postgis-3': '/usr/lib/postgresql/*/lib/postgis-3.so' } },
  postgresql: {
    packages: { postgresql: '/usr/lib/postgresql/*/bin/initdb', 'postgresql-client': program('psql') },
  },
  procps: { packages: { procps: program('pgrep') } },
  puma: { packages: { puma: program('puma'), 'ruby-rack': '/usr/share/doc/ruby-rack' } },
  python: { packages: { python3: '/usr/lib/python3*/http/server.py' } },
  redis: { packages: { 'redis-server': '/usr/bin/{redis,valkey}-server' } },
  restic: { packages: { restic: program('restic') } },
  root: { check: IS_ROOT },
  rsyslog: {
    packages: { rsyslog: program('rsyslogd'), 'rsyslog-gnutls': '/usr/lib/*/rsyslog/lmnsd_gtls.so' },
  },
  ruby: { packages: { ruby: program('ruby'), bundler: program('bundle') } },
  shellcheck: { packages: { shellcheck: program('shellcheck') } },
  ssh: { packages: { 'openssh-client': program('ssh-keygen') } },
  /** The tests download Wine itself, because Debian 12's is too old. See `test/client/fetch-wine.sh`. */
  wine: { packages: { patchelf: program('patchelf') }, check: `${IS_ROOT} && [ "$(uname -m)" = x86_64 ]` },
  zstd: { packages: { zstd: program('zstd') } },
} as const satisfies Readonly<Record<string, Need>>;

export type NeedName = keyof typeof NEEDS;
export const NEED_NAMES = Object.keys(NEEDS) as readonly NeedName[];

declare module 'vitest' {
  interface TestTags {
    tags: NeedName;
  }
}

export function missingPackages({ packages = {} }: Need): string[] {
  return Object.entries(packages)
    .filter(([, pattern]) => globSync(pattern).length === 0)
    .map(([name]) => name);
}

export function condaProgram(name: string): string {
  return globSync(program(name))[0] ?? join(CONDA_DIR, name, 'bin', name);
}

export function missingConda({ conda = [] }: Need): string[] {
  return conda.filter((name) => !existsSync(condaProgram(name)));
}

export function needsRoot({ check = '' }: Need): boolean {
  return check.startsWith(IS_ROOT);
}

export function isMet(need: Need): boolean {
  if (missingPackages(need).length + missingConda(need).length > 0) return false;
  if (need.check === undefined) return true;
  return spawnSync('sh', ['-c', need.check], { stdio: 'ignore', timeout: CHECK_MS }).status === 0;
}
