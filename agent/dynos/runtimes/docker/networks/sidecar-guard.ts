import type { ContainerCreateOptions } from 'dockerode';
import { readScript } from '../../../../../outside/read-script.ts';
import type { TunnelRule } from '../../../../../src/dynos/containers/tunnel-rule.ts';
import { LABEL } from '../labels.ts';
import { guestHolder } from './holder-shapes.ts';
import { isCustomToolbox } from '../../../../lib/docker/toolbox.ts';

/** The running container whose network a sidecar joins. */
export type Lending = {
  readonly dyno: string;
  readonly container: string;
  /** Of its first process, on the host. */
  readonly pid: number;
  readonly address: string;
  readonly hostname: string;
  readonly hostsFile: string;
  readonly tunnel: TunnelRule;
};

export const TUNNEL_SECONDS = 30;
/** The guard prints one of these two words. It gives the reason for a failure on stderr. */
export const ARMED = 'armed';
export const FAILED = 'failed';
/** A guard that needs no tunnel adds this word once it sees one. */
export const TUNNELLED = 'tunnelled';

/** Leaves room for `ip`, and for a tunnel with tens of thousands of routes. */
const MEMORY_BYTES = 128 * 2 ** 20;
export const WATCH: string = readScript(import.meta.dirname, 'sidecar-guard.pl', {
  ARMED,
  FAILED,
  TUNNELLED,
});

/**
 * Turns a sidecar's network holder into a guard that cuts the shared network when the lender exits. It works without the
 * agent and the Engine.
 * @param holder its program keeps running beside the guard, because it may guard a lease
 */
export function sidecarGuard(holder: ContainerCreateOptions, lending: Lending): ContainerCreateOptions {
  const { dyno, container, pid, address, hostname, tunnel } = lending;
  const guest = guestHolder(holder, `container:${container}`, address);
  const script = `"$@" >/dev/null & exec perl -e "$0" ${pid} ${address} ${tunnel}`;
  // A custom stack may lack `ip`. The guard then runs the host's.
  const isCustom = isCustomToolbox(holder.Image ?? '');
  return {
    ...guest,
    Entrypoint: ['/bin/sh', '-c', script, WATCH, ...[holder.Entrypoint ?? []].flat()],
    Hostname: '',
    Env: [`HOSTNAME=${hostname}`],
    User: '0:0',
    // An Engine that shuts down signals all containers at once. Kith itself removes a guard with SIGKILL.
    StopSignal: 'SIGTERM',
    Labels: { ...guest.Labels, [LABEL.lender]: dyno },
    HostConfig: {
      ...guest.HostConfig,
      PidMode: 'host',
      Memory: MEMORY_BYTES,
      CapAdd: ['KILL', 'NET_ADMIN', ...(isCustom ? ['SYS_CHROOT'] : [])],
      ...(isCustom && { Binds: ['/:/host:ro'] }),
      // Docker's AppArmor profile would not let it kill a privileged lender.
      SecurityOpt: ['no-new-privileges', 'apparmor=unconfined'],
      LogConfig: { Type: 'local', Config: {} },
    },
  };
}
