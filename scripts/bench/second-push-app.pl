# Answers every request with its argument. It needs no build and starts at once, so the measured time is Kith's.
use Socket;
$SIG{PIPE} = 'IGNORE';
socket(my $server, PF_INET, SOCK_STREAM, 0) or die $!;
bind($server, sockaddr_in($ENV{PORT}, INADDR_ANY)) and listen($server, 16) or die $!;
while (accept(my $client, $server)) {
  while (<$client>) { last if /^\r?$/ }
  printf $client "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", length $ARGV[0], $ARGV[0];
  close $client;
}
