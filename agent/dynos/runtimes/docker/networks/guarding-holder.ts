import type { ContainerCreateOptions } from 'dockerode';
import { readScript } from '../../../../../outside/read-script.ts';
import { DYNO_UID } from '../../../../../src/dynos/containers/users.ts';
import { SLEEPING_GUARD } from '../../lib/sleeping-guard.ts';
import { bind } from '../bind.ts';
import { LABEL } from '../labels.ts';
import type { DynoSpec } from '../../../../../src/interfaces/runtime.ts';

export type GuardFiles = {
  readonly leaseFile: string;
  /** Only for a dyno that is guarded from the host. Has the id of its container before that starts. */
  readonly idFile?: string;
  /** Docker's AppArmor profile lets the guard signal only processes with that same profile. */
  readonly isUnconfined?: boolean;
};

/** Not the dyno's user, so that the dyno cannot signal or trace the guard. */
const GUARD_UID = DYNO_UID + 1;
const LEASE = '/run/lease';
const ID = '/run/guarded';
const WAIT = readScript(import.meta.dirname, 'outlast-lease.sh', { LEASE });
const KILL = readScript(import.meta.dirname, 'kill-container.sh', { ID });

/**
 * Turns a network holder into the guard of a lease, which works even if the Engine is down or the app's image has no
 * shell. The dyno joins its pid namespace, where the guard is process 1. When the guard exits, the kernel kills the dyno.
 *
 * An image needs its own process 1: it may bring an init, or log to /proc/1/fd/1. Only a parent namespace can kill that,
 * so its guard runs in the host's pid namespace, where the dyno cannot see it.
 */
export function guardingHolder(
  holder: ContainerCreateOptions,
  { leaseFile, idFile, isUnconfined }: GuardFiles,
): ContainerCreateOptions {
  const Mounts = [bind(leaseFile, LEASE, true)];
  const guard = {
    ...holder,
    Entrypoint: ['/bin/bash', '-c', WAIT, 'kith-lease', SLEEPING_GUARD, ''],
    User: `${GUARD_UID}:${GUARD_UID}`,
    Labels: { ...holder.Labels, [LABEL.guard]: 'yes' },
    HostConfig: { ...holder.HostConfig, Mounts },
  };
  if (idFile === undefined) return guard;
  return {
    ...guard,
    Entrypoint: ['/bin/bash', '-c', WAIT + KILL, 'kith-lease', SLEEPING_GUARD, ID],
    // The Engine gives capabilities only to root.
    User: '0:0',
    HostConfig: {
      ...holder.HostConfig,
      PidMode: 'host',
      CapAdd: ['KILL'],
      ...(isUnconfined === true && { SecurityOpt: ['no-new-privileges', 'apparmor=unconfined'] }),
      Mounts: [...Mounts, bind(idFile, ID, true)],
    },
  };
}

export function isGuardedFromHost({ slug, container }: DynoSpec): boolean {
  return slug.format === 'image' || container !== undefined;
}
