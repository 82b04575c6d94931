x-kith:
  summary: Home automation
  source: https://github.com/linuxserver/docker-homeassistant
  notes:
    - Open http://HOST:8123 now, because the first visitor creates the administrator. `kith ps -a ${COMPOSE_PROJECT_NAME}` names the host.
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
    # It finds devices by multicast. It has no URL, because it rejects requests from unknown proxies.
    network_mode: host

volumes:
  config:
