# Answers every datagram on port 5300. The image has no modules, so 2 stands for both AF_INET and SOCK_DGRAM.
socket my $server, 2, 2, 0 or die $!;
bind $server, pack 'S n x12', 2, 5300 or die $!;
while (my $client = recv $server, my $question, 512, 0) { send $server, 'hello', 0, $client }
