import type { ContainerCreateOptions } from 'dockerode';
import { LABEL } from '../labels.ts';
import { guestHolder } from './holder-shapes.ts';

/** The running container whose network a sidecar joins. */
export type Lending = {
  readonly dyno: string;
  readonly container: string;
  /** Of its first process, on the host. */
  readonly pid: number;
  readonly address: string;
  readonly hostname: string;
  readonly hostsFile: string;
  /** It may set up a VPN, and has no health check that tells when it has. */
  readonly needsTunnel: boolean;
};

export const TUNNEL_SECONDS = 30;
/** The guard's only output. */
export const ARMED = 'armed';

/**
 * Arguments: the lender's pid and address, and 1 if it needs a tunnel. Uses no module, so the numbers are Linux's.
 *
 * - `source` asks the kernel for the address that leads to the internet. Connecting a UDP socket sends nothing.
 * - `back_up_routes` puts an unreachable route behind each route of the tunnel (RTM_NEWROUTE, see rtnetlink(7)). When the
 *   tunnel's device vanishes, packets then fail instead of taking the default route.
 * - `cut` takes eth0 down (SIOCSIFFLAGS). The namespace is never used again.
 */
const WATCH = String.raw`
my ($pid, $address, $needs_tunnel) = @ARGV;
open my $stat, '<', "/proc/$pid/stat" or exit 1;
sub alive { sysseek $stat, 0, 0; sysread $stat, my $text, 1 }
sub source {
  socket my $probe, 2, 2, 0 or return '';
  connect $probe, pack('S n C4 x8', 2, 9, 203, 0, 113, 1) or return '';
  join '.', unpack 'x4 C4', getsockname $probe;
}
sub tunnelled { my $source = source(); $source ne '' && $source ne $address }
sub back_up_routes {
  socket my $kernel, 16, 3, 0 or exit 1;
  open my $routes, '<', '/proc/net/route' or exit 1;
  for (<$routes>) {
    my ($device, $to, $metric, $mask) = (split)[0, 1, 6, 7];
    next if $device =~ /^(Iface|eth0|\*)$/;
    my $bits = unpack '%32b*', pack 'L', hex $mask;
    my $route = pack 'C8 L SSL SSL', 2, $bits, 0, 0, 254, 3, 0, 7, 0, 8, 1, hex $to, 8, 6, $metric + 1;
    send $kernel, pack('LSSLL', 44, 24, 0x401, 0, 0) . $route, 0;
  }
}
socket my $control, 2, 2, 0 or exit 1;
sub cut { ioctl $control, 0x8914, my $request = pack 'a40', 'eth0' }
sub pause { select undef, undef, undef, 0.02 }
$SIG{TERM} = sub { cut(); exit };
if ($needs_tunnel) {
  until (tunnelled()) { alive() or exit 1; pause() }
  sleep 1;
}
back_up_routes() if tunnelled();
sub safe { alive() && (!$needs_tunnel || tunnelled()) }
syswrite STDOUT, "${ARMED}\n" if safe();
pause() while safe();
cut();
kill 'KILL', $pid if alive();
sleep while 1;
`;

/**
 * Turns a sidecar's network holder into a guard that cuts the shared network when the lender exits. It works without the
 * agent and the Engine.
 * @param holder its program keeps running beside the guard, because it may guard a lease
 */
export function sidecarGuard(holder: ContainerCreateOptions, lending: Lending): ContainerCreateOptions {
  const { dyno, container, pid, address, hostname, needsTunnel } = lending;
  const guest = guestHolder(holder, `container:${container}`, address);
  const script = `"$@" >/dev/null & exec perl -e "$0" ${pid} ${address} ${Number(needsTunnel)}`;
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
      CapAdd: ['KILL', 'NET_ADMIN'],
      LogConfig: { Type: 'local', Config: {} },
    },
  };
}
