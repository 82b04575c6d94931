# Keeps a sidecar's packets from bypassing its lender's tunnel. Arguments: the lender's pid and address, and the `TunnelRule`.
#
# `ip` makes the changes. The watch is in Perl, because it looks 50 times a second and must be able to cut the network
# without starting a process. A stack may lack Perl's modules, so the numbers are Linux's.
my ($pid, $address, $rule) = @ARGV;
my ($AF_INET, $SOCK_DGRAM, $SIOCSIFFLAGS) = (2, 2, 0x8914);
my $SEAL_SECONDS_MAX = 20;
my $internet = pack 'C4', 203, 0, 113, 1;
my $has_ip = grep { -x "$_/ip" } split /:/, $ENV{PATH};
my @ip = (!$has_ip && -d '/host' ? qw(/usr/sbin/chroot /host) : (), qw(ip -4));
my $is_armed;
open my $stat, '<', "/proc/$pid/stat" or fail("Cannot watch the other dyno: $!");
socket my $control, $AF_INET, $SOCK_DGRAM, 0 or fail("Cannot open a socket: $!");

sub pause { select undef, undef, undef, 0.02 }
sub alive { sysseek $stat, 0, 0; sysread $stat, my $text, 1 }

# Asks the kernel for the address that leads to the internet. Connecting a UDP socket sends nothing.
sub tunnelled {
  socket my $probe, $AF_INET, $SOCK_DGRAM, 0 or return 0;
  connect $probe, pack('S n a4 x8', $AF_INET, 9, $internet) or return 0;
  $address ne join '.', unpack 'x4 C4', getsockname $probe;
}

# Takes eth0 down. The namespace is never used again.
sub cut { ioctl $control, $SIOCSIFFLAGS, my $request = pack 'a40', 'eth0' }

sub shut_down {
  cut();
  kill 'KILL', $pid if alive();
  sleep while 1;
}

# Until the guard is armed, its sidecar has not started, and the lender can keep running.
sub fail {
  shut_down() if $is_armed;
  warn "@_\n";
  syswrite STDOUT, "@FAILED@\n";
  exit 1;
}

# The status proves nothing, because another sidecar's guard may have made the same changes. Callers read the result back.
sub ip {
  open my $ip, '|-', @ip, qw(-force -batch -) or fail("Cannot run ip: $!");
  print $ip "$_\n" for @_;
  close $ip;
}

# The main table. A route that rejects packets has the device `*`.
sub routes {
  open my $table, '<', '/proc/net/route' or fail("Cannot read the routes: $!");
  map {
    my ($device, $to, $metric, $mask) = (split)[0, 1, 6, 7];
    ($to, $mask) = map { pack 'L', hex } $to, $mask;
    my $prefix = sprintf '%vd/%d', $to, unpack '%32b*', $mask;
    +{ device => $device, prefix => $prefix, metric => $metric & 0xffffffff, has_internet => ($internet & $mask) eq $to };
  } grep { !/^Iface/ } <$table>;
}

# Puts an unreachable route behind each route of the tunnel. When the tunnel's device vanishes, packets then fail instead
# of taking the default route.
sub back_up_routes {
  my @wanted = map { "$_->{prefix} metric " . ($_->{metric} + 1) } @_;
  ip(map { "route prepend unreachable $_" } @wanted);
  my %found = map { ("$_->{prefix} metric $_->{metric}", 1) } grep { $_->{device} eq '*' } routes();
  $found{$_} or fail("The kernel did not add the route: unreachable $_") for @wanted;
}

# For a tunnel in another table, as with wg-quick and Tailscale. Such a VPN marks its own packets. Two rules go between
# its rules and the main table. They also stop a program that binds to eth0.
sub reserve_default_route {
  ip(map { "rule add priority 32765 $_" } 'lookup main suppress_prefixlength 0', 'fwmark 0/0xffffffff unreachable');
  `@ip rule show` =~ /^32765:.* suppress_prefixlength 0.*^32765:\s+from all fwmark (0x)?0 unreachable/ms
    or fail('The kernel did not add the rules that block the default route');
}

# False while there is no tunnel.
sub seal {
  tunnelled() or return 0;
  alarm $SEAL_SECONDS_MAX;
  my @tunnel = grep { $_->{device} !~ /^(eth0|\*)$/ } routes();
  back_up_routes(@tunnel);
  reserve_default_route() unless grep { $_->{has_internet} } @tunnel;
  alarm 0;
  1;
}

sub safe { alive() && ($rule ne 'always' || tunnelled()) }

$SIG{TERM} = sub { cut(); exit };
$SIG{ALRM} = sub { fail("ip did not finish within $SEAL_SECONDS_MAX seconds") };
$SIG{PIPE} = 'IGNORE';
my $is_sealed = $rule eq 'never' && seal();
until ($rule eq 'never' || $is_sealed) {
  until (tunnelled()) { alive() or exit 1; pause() }
  # The VPN may still be adding routes.
  sleep 1;
  $is_sealed = seal();
}
$is_armed = 1;
syswrite STDOUT, "@ARMED@\n" if safe();
my $has_told = $rule ne 'never';
while (safe()) {
  pause();
  $is_sealed ||= seal();
  syswrite STDOUT, "@TUNNELLED@\n" if $is_sealed && !$has_told++;
}
shut_down();
