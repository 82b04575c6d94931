# Without root, bubblewrap puts a dyno in two nested user namespaces. The outer one owns the dyno's mount and pid
# namespaces, but no process remains in it. It is reachable only through the NS_GET_PARENT ioctl, which Perl can call.
my ($pid, @enter) = @ARGV;
open(my $own, '<', "/proc/$pid/ns/user") or die "$!\n";
my $outer = ioctl($own, 0xb702, 0) or die "$!\n";
open(my $kept, '<&=', $outer) or die "$!\n";
fcntl($kept, 2, 0);
exec('nsenter', "--target=$pid", "--user=/proc/self/fd/$outer", @enter) or die "$!\n";
