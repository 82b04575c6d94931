x-kith:
  summary: DNS server that blocks ads
  source: https://github.com/pi-hole/docker-pi-hole
  memory: 512m
  memory_source: https://docs.pi-hole.net/main/prerequisites/
  private: true
  secrets: [FTLCONF_webserver_api_password]
  password: FTLCONF_webserver_api_password
  notes:
    - Sign in at /admin.
    - Give it an address that follows it, with `kith addresses:add ADDRESS -a ${COMPOSE_PROJECT_NAME}`.
    - Enter that address as the DNS server in your router. Keep another DNS server for Kith's hosts.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 80
      # It must not become an open resolver if its pages become public.
      allow: { 53: 'home,dynos' }
    image: pihole/pihole:latest
    ports: [80, '53:53', '53:53/udp']
    environment:
      TZ: ${TZ}
      FTLCONF_webserver_api_password: ${FTLCONF_webserver_api_password}
      # Clients are outside the container's own network.
      FTLCONF_dns_listeningMode: ALL
    volumes:
      - data:/etc/pihole
    # The entrypoint exits if `setcap` fails.
    cap_add: [SETFCAP]

volumes:
  data:
