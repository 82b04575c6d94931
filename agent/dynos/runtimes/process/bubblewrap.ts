import { randomUUID } from 'node:crypto';
import { existsSync, lstatSync, readlinkSync } from 'node:fs';
import { release } from 'node:os';
import { dirname, join } from 'node:path';
import { run, RunError } from '../../../../outside/run.ts';
import { dropCapabilities } from '../../../lib/processes/capabilities.ts';
import { isNoSpace } from '../../../lib/files/no-space.ts';
import { dynoFiles, makeDynoFiles, removeDynoFiles } from './dyno-files.ts';
import { joinCgroups } from './join-cgroups.ts';
import type { ConfineOptions, Confinement } from './confinement.ts';
import { changeUser } from './users.ts';
import { wrapperArgv } from './wrapper.ts';
import { groupsOf } from '../lib/devices.ts';
import { guardLease } from './guard-lease.ts';
import type { VolumeMount } from '../../../../src/interfaces/runtime.ts';

const PROBE_MS_MAX = 10_000;
/** `nobody`. Any non-root user will do to test switching users. */
const PROBE_UID = 65_534;

/** Files in /etc that programs need to find hosts, certificates, libraries and the time zone. */
const ETC_FILES =
  'nsswitch.conf host.conf gai.conf services protocols mime.types ' +
  'ssl pki ca-certificates ca-certificates.conf crypto-policies ' +
  'ld.so.cache ld.so.conf ld.so.conf.d alternatives localtime timezone fonts magic';

/** Docker's default. */
const SHM_BYTES = 64 * 1024 * 1024;

/** Features that vary between hosts. */
export type BubblewrapFeatures = {
  /** Whether the size of /dev/shm can be limited. */
  readonly sizedTmpfs: boolean;
  /** Whether the kernel counts processes separately for each user namespace. */
  readonly countsProcesses: boolean;
};

export async function bubblewrapFeatures(): Promise<BubblewrapFeatures> {
  const help = await probe(['--help']).catch(() => null);
  const [major = 0, minor = 0] = release().split('.').map(Number);
  return {
    sizedTmpfs: help?.includes('--size BYTES') === true,
    // Before Linux 5.14, RLIMIT_NPROC counted a user's processes across all namespaces.
    countsProcesses: major > 5 || (major === 5 && minor >= 14),
  };
}

export function confineWithBubblewrap(options: ConfineOptions, features: BubblewrapFeatures): Confinement {
  const { uid, tty, isAttached, processesMax, cgroup, leaseFile, devices = [] } = options;
  const bound = uid === null && !features.countsProcesses ? null : processesMax;
  return {
    argv: [
      ...guardLease(leaseFile),
      ...dropCapabilities(),
      ...joinCgroups(cgroup),
      'bwrap',
      ...namespaceArgs(options, features),
      '--',
      ...(tty ? words('/usr/bin/setsid --ctty') : []),
      ...changeUser(uid, [], groupsOf(devices)),
      ...wrapperArgv(bound, 'profiles', isAttached ? 'exec' : 'wait', options.rank),
    ] as unknown as Confinement['argv'],
    cwd: '/',
    env: { PATH: process.env['PATH'] ?? '/usr/bin:/bin' },
    uid: null,
    containment: { tag: 'namespace' },
    home: '/app',
    tmp: '/tmp',
  };
}

/** Runs bubblewrap as it would for a dyno. Returns the reason it failed, or null if it works. */
export async function bubblewrapFailure(
  scratchDir: string,
  ownUsers: boolean,
  features: BubblewrapFeatures,
): Promise<string | null> {
  const files = dynoFiles(join(scratchDir, `probe-${randomUUID()}`));
  const uid = ownUsers ? PROBE_UID : null;
  try {
    await makeDynoFiles(files, { hostname: 'probe', uid });
    const options = {
      dyno: 'probe',
      files,
      uid,
      tty: false,
      isAttached: true,
      processesMax: 0,
      owner: '',
      cgroup: null,
      volumes: [],
    };
    const args = [
      ...namespaceArgs(options, features),
      '--',
      ...changeUser(uid),
      '/bin/bash',
      '-c',
      'touch /app/x',
    ];
    await probe(args);
    return null;
  } catch (error) {
    const reason = error instanceof RunError ? error.reason : String(error);
    // A full disk says nothing about bubblewrap, and must not cost dynos their isolation.
    if (isNoSpace(error) || /^touch: .*(?:No space|quota)/m.test(reason)) throw error;
    return reason;
  } finally {
    await removeDynoFiles(files);
  }
}

/**
 * As root, bubblewrap keeps the two capabilities that `setpriv` needs to switch to the dyno's user. Without root, it
 * creates a user namespace instead. The agent's data, home directory and sockets are never mounted.
 */
function namespaceArgs(
  { dyno, files, uid, volumes, devices = [] }: ConfineOptions,
  { sizedTmpfs }: BubblewrapFeatures,
): string[] {
  return [
    ...systemArgs(dyno, uid, sizedTmpfs),
    ...words('passwd group hosts resolv.conf').flatMap((name) => [
      '--ro-bind',
      join(files.etc, name),
      `/etc/${name}`,
    ]),
    ...words('--dir /var --symlink /tmp /var/tmp --dir /run'),
    ...bind(files.tmp, '/tmp'),
    ...bind(files.app, '/app'),
    ...volumes.flatMap(({ source, path }) => bind(source, path)),
    ...devices.flatMap(({ source, path }) => ['--dir', dirname(path), '--dev-bind', source, path]),
    // Not /app yet: root without capabilities cannot enter the dyno's private directory.
    ...words('--chdir /'),
  ];
}

/** A sandbox without a network, which sees only the host's programs and `mounts`. */
export function offlineArgs(uid: number | null, mounts: readonly VolumeMount[]): string[] {
  return [
    ...systemArgs('localhost', uid, false),
    ...mounts.flatMap(({ source, path, isReadOnly }) => [
      isReadOnly === true ? '--ro-bind' : '--bind',
      source,
      path,
    ]),
    ...words('--unshare-net --remount-ro / --chdir /'),
  ];
}

function systemArgs(hostname: string, uid: number | null, sizedTmpfs: boolean): string[] {
  return [
    ...words(
      '--unshare-ipc --unshare-pid --unshare-uts --unshare-cgroup-try --die-with-parent --new-session',
    ),
    '--hostname',
    hostname,
    ...(uid === null ? [] : words('--cap-drop ALL --cap-add CAP_SETUID --cap-add CAP_SETGID')),
    ...words('--ro-bind /usr /usr'),
    ...words('bin sbin lib lib32 lib64 libx32').flatMap(systemDir),
    ...words('--proc /proc --dev /dev --perms 1777'),
    ...(sizedTmpfs ? ['--size', String(SHM_BYTES)] : []),
    ...words('--tmpfs /dev/shm'),
    ...words('--dir /etc'),
    ...words(ETC_FILES).flatMap((name) => ['--ro-bind-try', `/etc/${name}`, `/etc/${name}`]),
  ];
}

function probe(args: readonly string[]): Promise<string> {
  const [file = 'bwrap', ...rest] = [...dropCapabilities(), 'bwrap', ...args];
  return run(file, rest, { withinMs: PROBE_MS_MAX });
}

function words(text: string): string[] {
  return text.split(' ');
}

function bind(source: string, dest: string): string[] {
  return ['--bind', source, dest];
}

/** /bin, /lib and the like are symlinks into /usr on most systems, and directories on others. */
function systemDir(name: string): string[] {
  const path = `/${name}`;
  if (!existsSync(path)) return [];
  const isLink = lstatSync(path).isSymbolicLink();
  return isLink ? ['--symlink', readlinkSync(path), path] : ['--ro-bind', path, path];
}
