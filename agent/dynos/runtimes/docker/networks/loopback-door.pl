# Passes connections from a Unix socket to the loopback of this network. Argument: the socket's path.
# A client sends a port in two bytes, and gets one byte back if something listens there. It exits when its input ends.
#
# A stack may lack Perl's modules, so the numbers are Linux's.
my ($AF_UNIX, $AF_INET, $AF_INET6, $SOCK_STREAM, $IPPROTO_TCP, $TCP_NODELAY, $SHUT_WR, $SHUT_RDWR) = (1, 2, 10, 1, 6, 1, 1, 2);
my $PIECE_BYTES = 262144;
$0 = 'kith-forward';
$| = 1;
$SIG{PIPE} = $SIG{CHLD} = 'IGNORE';

sub dial {
  my ($port) = @_;
  for my $address (pack('S n C4 x8', $AF_INET, $port, 127, 0, 0, 1), pack('S n x4 x15 C x4', $AF_INET6, $port, 1)) {
    socket my $dyno, unpack('S', $address), $SOCK_STREAM, 0 or next;
    return $dyno if connect $dyno, $address;
  }
  return;
}

sub pass_on {
  my ($from, $to) = @_;
  my $bytes;
  while ($bytes = sysread $from, my $piece, $PIECE_BYTES) {
    for (my $sent = 0; $sent < $bytes;) {
      $sent += syswrite($to, $piece, $bytes - $sent, $sent) // return shutdown $to, $SHUT_RDWR;
    }
  }
  shutdown $to, defined $bytes ? $SHUT_WR : $SHUT_RDWR;
}

# Each direction has a process, so that a side that does not read holds up nothing else.
sub serve {
  my ($client) = @_;
  2 == sysread $client, my $port, 2 or return;
  my $dyno = dial(unpack 'n', $port) or return;
  setsockopt $dyno, $IPPROTO_TCP, $TCP_NODELAY, 1;
  my $child = fork // return;
  return pass_on($client, $dyno) if $child;
  syswrite $client, "\0";
  pass_on($dyno, $client);
}

umask 0;
socket my $server, $AF_UNIX, $SOCK_STREAM, 0 or die "socket: $!";
bind $server, pack('S Z*', $AF_UNIX, $ARGV[0]) and listen $server, 1024 or die "listen: $!";
print "ready\n";
while (1) {
  my $readable = '';
  vec($readable, $_, 1) = 1 for 0, fileno $server;
  next if select($readable, undef, undef, undef) < 1;
  exit if vec $readable, 0, 1;
  accept my $client, $server or next;
  next if fork // 1;
  serve($client);
  exit;
}
