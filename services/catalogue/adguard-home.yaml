x-kith:
  summary: DNS server that blocks ads
  source: https://github.com/AdguardTeam/AdGuardHome
  memory: 256m
  private: true
  notes:
    - Open it now, because the first visitor creates the administrator. Keep the ports 80 and 53.
    - Give it an address that follows it, with `kith addresses:add ADDRESS -a ${COMPOSE_PROJECT_NAME}`.
    - Enter that address as the DNS server in your router. Keep another DNS server for Kith's hosts.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 80
      # It must not become an open resolver if its pages become public.
      allow: { 53: 'home,dynos' }
    image: adguard/adguardhome:latest
    ports: [80, '53:53', '53:53/udp']
    environment:
      TZ: ${TZ}
    volumes:
      - conf:/opt/adguardhome/conf
      - work:/opt/adguardhome/work
    # Without --web-addr, the first start uses another port than later ones.
    command: --web-addr 0.0.0.0:80 -w /opt/adguardhome/work -c /opt/adguardhome/conf/AdGuardHome.yaml --no-check-update

volumes:
  conf:
  work:
