import type { ContainerCreateOptions } from 'dockerode';
import type { TunnelRule } from '../../../../src/containers/tunnel-rule.ts';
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
  readonly tunnel: TunnelRule;
};

export const TUNNEL_SECONDS = 30;
/** The guard's only output. */
export const ARMED = 'armed';

/**
 * Arguments: the lender's pid and address, and the `TunnelRule`. Uses no module, so the numbers are Linux's.
 *
 * - `source` asks the kernel for the address that leads to the internet. Connecting a UDP socket sends nothing.
 * - `back_up_routes` puts an unreachable route behind each route of the tunnel (RTM_NEWROUTE, see rtnetlink(7)). When the
 *   tunnel's device vanishes, packets then fail instead of taking the default route.
 * - `reserve_default_route` is for a tunnel in another table, as with wg-quick and Tailscale. Such a VPN marks its own
 *   packets. Two rules go between its rules and the main table (RTM_NEWRULE): `lookup main suppress_prefixlength 0` and
 *   `fwmark 0/0xffffffff unreachable`. They also stop a program that binds to eth0.
 * - `cut` takes eth0 down (SIOCSIFFLAGS). The namespace is never used again.
 */
const WATCH = String.raw`
my ($pid, $address, $rule) = @ARGV;
my $internet = pack 'C4', 203, 0, 113, 1;
open my $stat, '<', "/proc/$pid/stat" or exit 1;
sub alive { sysseek $stat, 0, 0; sysread $stat, my $text, 1 }
sub source {
  socket my $probe, 2, 2, 0 or return '';
  connect $probe, pack('S n a4 x8', 2, 9, $internet) or return '';
  join '.', unpack 'x4 C4', getsockname $probe;
}
sub tunnelled { my $source = source(); $source ne '' && $source ne $address }
socket my $kernel, 16, 3, 0 or exit 1;
sub add { my ($type, $flags, $body) = @_; send $kernel, pack('LSS x8 a*', 16 + length $body, $type, $flags, $body), 0 }
sub back_up_routes {
  open my $routes, '<', '/proc/net/route' or cut();
  my $has_internet;
  for (<$routes>) {
    my ($device, $to, $metric, $mask) = (split)[0, 1, 6, 7];
    next if $device =~ /^(Iface|eth0|\*)$/;
    my $bits = unpack '%32b*', pack 'L', hex $mask;
    add(24, 0x401, pack 'C8 x4 (SSL)*', 2, $bits, 0, 0, 254, 3, 0, 7, 8, 1, hex $to, 8, 6, $metric + 1);
    $has_internet ||= (unpack('L', $internet) & hex $mask) == hex $to;
  }
  $has_internet;
}
sub reserve_default_route {
  add(32, 0x601, pack 'C x3 C x2 C x4 (SSL)*', 2, 254, 1, 8, 6, 32765, 8, 14, 0);
  add(32, 0x601, pack 'C x3 C x2 C x4 (SSL)*', 2, 0, 7, 8, 6, 32765, 8, 10, 0, 8, 16, 0xffffffff);
}
sub seal { tunnelled() or return 0; back_up_routes() or reserve_default_route(); 1 }
socket my $control, 2, 2, 0 or exit 1;
sub cut { ioctl $control, 0x8914, my $request = pack 'a40', 'eth0' }
sub pause { select undef, undef, undef, 0.02 }
$SIG{TERM} = sub { cut(); exit };
my $is_sealed = $rule eq 'never' && seal();
until ($rule eq 'never' || $is_sealed) {
  until (tunnelled()) { alive() or exit 1; pause() }
  sleep 1;
  $is_sealed = seal();
}
sub safe { alive() && ($rule ne 'always' || tunnelled()) }
syswrite STDOUT, "${ARMED}\n" if safe();
while (safe()) { pause(); $is_sealed ||= seal() }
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
  const { dyno, container, pid, address, hostname, tunnel } = lending;
  const guest = guestHolder(holder, `container:${container}`, address);
  const script = `"$@" >/dev/null & exec perl -e "$0" ${pid} ${address} ${tunnel}`;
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
      // Docker's AppArmor profile would not let it kill a privileged lender.
      SecurityOpt: ['no-new-privileges', 'apparmor=unconfined'],
      LogConfig: { Type: 'local', Config: {} },
    },
  };
}
