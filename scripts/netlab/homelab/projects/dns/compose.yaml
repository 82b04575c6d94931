services:
  dnsmasq:
    build: ./image
    command: dnsmasq -k --pid-file= --user=app --no-resolv --log-facility=- --log-queries --address=/lab.test/192.0.2.7
    cap_add: [NET_ADMIN]
    ports:
      - ${DNS_PORT:-53}:53/tcp
      - ${DNS_PORT:-53}:53/udp
