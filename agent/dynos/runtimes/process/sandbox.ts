import { dropCapabilities } from '../../../lib/processes/capabilities.ts';
import type { Logger } from 'pino';
import { bubblewrapFailure, bubblewrapFeatures, confineWithBubblewrap } from './bubblewrap.ts';
import type { Cgroups } from './cgroups.ts';
import type { ConfineOptions, Confinement } from './confinement.ts';
import { joinCgroups } from './join-cgroups.ts';
import { changeUser } from './users.ts';
import { wrapperArgv } from './wrapper.ts';
import { groupsOf } from '../lib/devices.ts';
import { guardLease } from './guard-lease.ts';
import { OWNER_VARIABLE } from '../../../lib/dyno-marks.ts';

export type Sandbox = {
  readonly kind: 'bubblewrap' | 'none';
  /** Describes how dynos are isolated, for `kith peers`. */
  readonly isolation: string;
  /** Whether an rlimit can cap a dyno's processes when there is no cgroup. */
  readonly boundsProcesses: boolean;
  confine(options: ConfineOptions): Confinement;
};

/** The `NAME=value` environment entry, or its prefix, that marks a keeper's dynos without a namespace. */
export function ownerMarker(owner: string): string {
  return `${OWNER_VARIABLE}=${owner}`;
}

/** Uses bubblewrap if a trial run succeeds. Otherwise runs dynos without namespaces. */
export async function openSandbox(
  mode: 'auto' | 'off',
  scratchDir: string,
  ownUsers: boolean,
  log: Logger,
): Promise<Sandbox> {
  if (mode === 'auto') {
    const features = await bubblewrapFeatures();
    const reason = await bubblewrapFailure(scratchDir, ownUsers, features);
    if (reason === null) {
      const own = ownUsers ? 'own files, processes, IPC and user' : 'own files, processes and IPC';
      const isolation = `bubblewrap: ${own}; shared network`;
      const confine = (options: ConfineOptions): Confinement => confineWithBubblewrap(options, features);
      const boundsProcesses = ownUsers || features.countsProcesses;
      return { kind: 'bubblewrap', isolation, boundsProcesses, confine };
    }
    log.warn({ reason }, 'bubblewrap is unavailable; dynos will run without namespaces');
  }
  const own = ownUsers ? 'own session, files and user' : 'own session and files';
  const isolation = `${own}; no namespaces; shared network`;
  return { kind: 'none', isolation, boundsProcesses: ownUsers, confine: confineWithoutNamespaces };
}

/** The second half of the isolation summary in `kith peers`: which limits are enforced, and how. */
export function limitsSentence(cgroups: Cgroups | null, { boundsProcesses }: Sandbox): string {
  const by = `by cgroup v${cgroups?.version}`;
  const processes =
    cgroups?.bounds('pids') === true ? `processes ${by}` : boundsProcesses ? 'processes by rlimit' : null;
  return [
    cgroups?.bounds('memory') === true ? `memory ${by}` : 'memory watched, killed when over',
    processes ?? 'no process limit',
    cgroups?.bounds('cpu') === true ? `CPU shares ${by}` : 'no CPU shares',
    'no disk limit',
  ].join('; ');
}

function confineWithoutNamespaces(options: ConfineOptions): Confinement {
  const {
    files,
    uid,
    tty,
    isAttached,
    processesMax,
    owner,
    cgroup,
    volumes,
    leaseFile,
    devices = [],
  } = options;
  // Only the agent's user can join a cgroup, read a lease or add groups, so switch users after that.
  const switchesLate = cgroup !== null || leaseFile !== undefined || devices.length > 0;
  const wrapper = [
    ...guardLease(leaseFile),
    ...dropCapabilities(),
    ...joinCgroups(cgroup),
    ...(switchesLate ? changeUser(uid, [], groupsOf(devices)) : []),
    ...wrapperArgv(
      uid === null ? null : processesMax,
      'profiles',
      isAttached ? 'exec' : 'wait',
      options.rank,
    ),
    // The wrapper ignores this. It lets a router that may not read the environment find the dyno.
    ownerMarker(owner),
  ];
  return {
    argv: [...(tty ? ['setsid', '--ctty'] : []), ...wrapper] as unknown as Confinement['argv'],
    cwd: files.app,
    env: { PATH: '/usr/local/bin:/usr/bin:/bin', [OWNER_VARIABLE]: owner },
    uid: switchesLate ? null : uid,
    // Dynos that share a volume also share its user, so the uid does not identify this dyno's processes.
    containment: { tag: 'marker', marker: ownerMarker(owner), ownUid: volumes.length === 0 ? uid : null },
    home: files.app,
    tmp: files.tmp,
  };
}
