# Connects to all its arguments at once, and prints those that did not accept within 0.7 s. TCP_DEFER_ACCEPT holds back
# the last packet of the handshake, and a linger time of 0 sends a reset instead. So the router never sees a connection,
# and no sleeping app wakes. The numbers are Linux's on x64 and arm64, because a stack may lack Perl's modules.
my %waiting;
for my $place (@ARGV) {
  my ($host, $port) = split /:/, $place;
  socket(my $socket, 2, 1 | 04000, 0) or die "$!\n";
  setsockopt($socket, 6, 9, 1);
  setsockopt($socket, 1, 13, pack('ii', 1, 0));
  connect($socket, pack('SnC4x8', 2, $port, split /\./, $host));
  $waiting{$place} = $socket;
}
for (my $left = 0.7; %waiting && $left > 0;) {
  my $ready = '';
  vec($ready, fileno $_, 1) = 1 for values %waiting;
  (undef, $left) = select(undef, $ready, undef, $left);
  for my $place (grep { vec($ready, fileno $waiting{$_}, 1) } keys %waiting) {
    print "$place\n" unless getpeername($waiting{$place});
    close delete $waiting{$place};
  }
}
print "$_\n" for keys %waiting, 'done';
