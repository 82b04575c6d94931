x-kith:
  summary: Home automation
  source: https://github.com/linuxserver/docker-homeassistant
  notes:
    - Open it now, because the first visitor creates the administrator. It answers at port 8123 of its host.
    - Give it an address that follows it, with `kith addresses:add ADDRESS -a ${COMPOSE_PROJECT_NAME}`.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: false
    image: lscr.io/linuxserver/homeassistant:latest
    environment:
      TZ: ${TZ}
      PUID: 1000
      PGID: 1000
    volumes:
      - config:/config
    # It finds devices by multicast. Its URL bypasses the router, because it rejects requests from unknown proxies.
    network_mode: host
    expose: [8123]

volumes:
  config:
