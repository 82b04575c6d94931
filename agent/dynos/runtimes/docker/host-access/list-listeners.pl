# Answers each line of container ids with the host's listening sockets, as "PROTOCOL ADDRESS:PORT OWNER", and "end".
# Addresses are as in /proc/net. OWNER is the container that has the socket open, or "-".
$| = 1;

sub lines_of {
  open my $file, '<', $_[0] or return;
  return <$file>;
}

sub listeners {
  my %by_inode;
  for my $table (qw(tcp tcp6 udp udp6)) {
    my $protocol = substr $table, 0, 3;
    for (lines_of("/proc/net/$table")) {
      my ($local, $state, $inode) = (split)[1, 3, 9];
      $by_inode{$inode} = "$protocol $local" if $state eq ($protocol eq 'tcp' ? '0A' : '07');
    }
  }
  return %by_inode;
}

sub owners {
  my %by_inode;
  opendir my $processes, '/proc' or die "/proc: $!";
  for my $pid (grep /^\d+$/, readdir $processes) {
    my $groups = join '', lines_of("/proc/$pid/cgroup");
    my ($container) = grep { index($groups, $_) >= 0 } @_ or next;
    opendir my $files, "/proc/$pid/fd" or next;
    for (readdir $files) {
      $by_inode{$1} = $container if readlink("/proc/$pid/fd/$_") =~ /^socket:\[(\d+)\]$/;
    }
  }
  return %by_inode;
}

my ($known, $repeats, %owners);
while (my $request = <STDIN>) {
  my %listeners = listeners();
  my $mark = join ' ', $request, sort keys %listeners;
  ($known, $repeats) = ($mark, 0) if $mark ne $known;
  # The search is costly, so it runs only after a change. It runs twice, because it can miss a process that forks.
  %owners = owners(split ' ', $request) if $repeats++ < 2;
  print "$listeners{$_} ", $owners{$_} // '-', "\n" for keys %listeners;
  print "end\n";
}
