# Asks as a television does.
import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.settimeout(3)
lines = ['M-SEARCH * HTTP/1.1', 'HOST: 239.255.255.250:1900', 'MAN: "ssdp:discover"', 'MX: 1', 'ST: @SERVICE@', '', '']
s.sendto('\r\n'.join(lines).encode(), ('239.255.255.250', 1900))
print(s.recv(2000).decode())
