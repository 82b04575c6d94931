x-kith:
  summary: WireGuard VPN into your home
  source: https://github.com/wg-easy/wg-easy
  memory: 256m
  private: true
  asks:
    address: { kind: host, question: Public name or address of your home }
  secrets: [INIT_PASSWORD]
  password: INIT_PASSWORD
  notes:
    - Sign in as admin.
    - In your router, forward UDP port 51820 to a host.
    - It may not load kernel modules. If it misses one, load wireguard and iptable_nat on the hosts.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 51821
      allow: { 51820: everyone }
    image: ghcr.io/wg-easy/wg-easy:15
    ports: [51821, '51820:51820/udp']
    environment:
      TZ: ${TZ}
      INSECURE: ${URL_IS_HTTP}
      DISABLE_IPV6: 'true'
      INIT_ENABLED: 'true'
      INIT_USERNAME: admin
      INIT_PASSWORD: ${INIT_PASSWORD}
      INIT_HOST: ${ADDRESS}
      INIT_PORT: 51820
    volumes:
      - data:/etc/wireguard
    cap_add: [NET_ADMIN]
    sysctls:
      net.ipv4.conf.all.src_valid_mark: 1
      net.ipv4.ip_forward: 1

volumes:
  data:
