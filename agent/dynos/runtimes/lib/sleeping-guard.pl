# Guards a lease by the rules of lease-guard.sh, but sleeps until the lease ends, its file changes or the dyno exits.
# Bash cannot do that: its timers stand still while the host is suspended. Without one of these alarms, it polls.
#
# At the end it kills the process group $pid, or the container named in $id_file. Process 1 only needs to exit.
# A host may lack Perl's modules, so the numbers are Linux's.
my (undef, $machine, $lease, $ahead_ms, $pid, $id_file) = @ARGV;
my ($GET_TIME, $NEW_TIMER, $SET_TIMER, $NEW_WATCHER, $WATCH, $READ, $CLOSE) =
  $machine eq 'x86_64' ? (228, 283, 286, 294, 254, 0, 3) : (113, 85, 86, 26, 27, 63, 57);
my ($PIDFD_OPEN, $BOOTTIME, $ABSOLUTE, $NONBLOCK, $CHANGED_OR_GONE, $LINK_ITSELF) = (434, 7, 1, 0x800, 0xc06, 0x2000000);
# Less than the shortest lease, in case a file system reports no change.
my $REST_MS_MAX = 15_000;
my $SPARE_WATCHERS = 32;
# Process 1 inherits the dyno's orphans.
$SIG{CHLD} = 'IGNORE';

sub words { open my $file, '<', $_[0] or return; sysread $file, my $text, 8192; split ' ', $text }
sub end_of { $_[0] eq '2**62' ? 2**62 : $_[0] + 0 }

my $end = end_of(words($lease));
my $timer = syscall $NEW_TIMER, $BOOTTIME, 0;
my $exit = $pid ? syscall $PIDFD_OPEN, $pid + 0, 0 : -1;
# A user has only 128 inotify instances by default. The last ones are left to programs that cannot do without.
my @spare = map { syscall $NEW_WATCHER, $NONBLOCK } 0 .. $SPARE_WATCHERS;
my $watcher = pop @spare;
syscall $CLOSE, $_ for @spare;

while (1) {
  exit if $pid && !kill 0, $pid;
  # The order matters. A change after the watch wakes the guard, and a renewal counts only if it was read in time.
  syscall $READ, $watcher, my $events = "\0" x 256, 256;
  my $is_blind = grep { syscall($WATCH, $watcher, $lease, $CHANGED_OR_GONE | $_) < 0 } 0, $LINK_ITSELF;
  my ($next, $again) = words($lease);
  my $time = pack 'q2';
  syscall($GET_TIME, $BOOTTIME, $time) == 0 or last;
  my ($seconds, $ns) = unpack 'q2', $time;
  my $now = $seconds * 1000 + int($ns / 1e6) - $ahead_ms;
  last if $now >= $end;
  $end = end_of($next) if length $next && $next eq $again;
  last if $now >= $end;

  my $ms = $is_blind || $pid && $exit < 0 ? 1000 : $REST_MS_MAX;
  $ms = $end - $now if $end - $now < $ms;
  $ns += $ms * 1e6;
  my $alarm = pack 'q4', 0, 0, $seconds + int($ns / 1e9), $ns % 1e9;
  my $is_set = syscall($SET_TIMER, $timer, $ABSOLUTE, $alarm, 0) == 0;
  my $ready = '';
  vec($ready, $_, 1) = 1 for grep { $_ >= 0 } $timer, $watcher, $exit;
  my $count = select $ready, undef, undef, $is_set ? $ms / 1000 : 0.2;
  # A zombie stays ready, and its group may live on.
  $exit = -1 if $count > 0 && $exit >= 0 && vec $ready, $exit, 1;
}
kill 'KILL', -$pid, $pid if $pid;

# See kill-container.sh.
my ($id) = words($id_file);
exit if length $id != 64;
sub numbers { opendir my $folder, $_[0] or return; grep { $_ > 0 } readdir $folder }
sub sweep {
  for my $task (numbers($_[0])) { kill 'KILL', $task if grep { index($_, $id) >= 0 } words("$_[0]/$task/cgroup") }
}
for (1 .. 60) {
  sweep('/proc');
  sweep("/proc/$_/task") for numbers('/proc');
  sleep 1;
}
