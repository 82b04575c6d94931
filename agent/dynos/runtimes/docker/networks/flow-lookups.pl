# Reads lines with the two ends of a UDP flow, as its receiver sees them: `OWN_ADDRESS PORT CLIENT_ADDRESS PORT`. Prints
# the `ADDRESS PORT` that the client sent to, or an empty line.
#
# conntrack(8) is too slow for this, because every DNS query to a service is a new flow. Its `--get` cannot find a flow
# by the receiver's ends (version 1.4.7), and `--dump` walks the whole table. With 3,000 flows that takes 30 ms of CPU,
# and this request 0.05 ms. The numbers are from linux/netlink.h and linux/netfilter/nfnetlink_conntrack.h.
my ($NETLINK, $RAW, $NETFILTER, $NEW, $GET, $REQUEST, $INET, $UDP, $NESTED) = (16, 3, 12, 0x100, 0x101, 1, 2, 17, 0x8000);
my ($ORIGINAL, $REPLY, $IP, $PROTO, $FROM, $TO, $NUMBER, $FROM_PORT, $TO_PORT) = (1, 2, 1, 2, 1, 2, 1, 2, 3);
sub put { my ($type, $data) = @_; pack 'S S a* x!4', 4 + length $data, $type, $data }
sub get {
  my ($wanted, $data) = @_;
  while (length $data >= 4) {
    my ($size, $type) = unpack 'S S', $data;
    return substr $data, 4, $size - 4 if ($type & ~$NESTED) == $wanted;
    $data = substr $data, ($size + 3) & ~3;
  }
}
sub address { pack 'C4', split /\./, shift }
socket my $kernel, $NETLINK, $RAW, $NETFILTER or die $!;
$| = 1;
while (<STDIN>) {
  my ($own, $own_port, $client, $client_port) = split;
  my $addresses = put($FROM, address($own)) . put($TO, address($client));
  my $ports = put($NUMBER, chr $UDP) . put($FROM_PORT, pack 'n', $own_port) . put($TO_PORT, pack 'n', $client_port);
  my $tuple = put($REPLY | $NESTED, put($IP | $NESTED, $addresses) . put($PROTO | $NESTED, $ports));
  send $kernel, pack('L S S x8 C x3 a*', 20 + length $tuple, $GET, $REQUEST, $INET, $tuple), 0 or die $!;
  sysread $kernel, my $response, 8192 or die $!;
  my ($type, $flow) = unpack 'x4 S x14 a*', $response;
  if ($type != $NEW) { print "\n"; next }
  my $sent = get($ORIGINAL, $flow);
  printf "%vd %d\n", get($TO, get($IP, $sent)), unpack 'n', get($TO_PORT, get($PROTO, $sent));
}
