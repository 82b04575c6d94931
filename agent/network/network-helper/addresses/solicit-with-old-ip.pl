# `ip neigh` learnt `use` in iproute2 5.16, and Ubuntu 22.04 has 5.15. Debian and Ubuntu always have Perl, which sends the
# same netlink message: RTM_NEWNEIGH with the flags REQUEST, ACK, REPLACE and CREATE. See rtnetlink(7).
# A datagram would not do, because none leaves for an address that this host has itself.
# Arguments: the interface's index, and the addresses.
use Socket qw(AF_INET AF_INET6 SOCK_RAW inet_pton);
my ($netlink, $new_neigh, $flags, $ntf_use, $nda_dst) = (16, 28, 0x505, 1, 1);
my $index = shift;
socket(my $kernel, $netlink, SOCK_RAW, 0) or die "$!\n";
for (@ARGV) {
  my $family = /:/ ? AF_INET6 : AF_INET;
  my $bytes = inet_pton($family, $_);
  my $body = pack('C x3 l S C C S S', $family, $index, 0, $ntf_use, 0, 4 + length $bytes, $nda_dst) . $bytes;
  syswrite($kernel, pack('L S S L L', 16 + length $body, $new_neigh, $flags, 1, 0) . $body) or die "$!\n";
  sysread($kernel, my $answer, 4096) or die "$!\n";
  die "$!\n" if $! = -unpack('x16 l', $answer);
}
