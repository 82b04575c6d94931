x-kith:
  summary: Minecraft server, Java Edition
  source: https://github.com/itzg/docker-minecraft-server
  memory: 2g
  asks:
    eula: { kind: consent, question: 'Acceptance of https://aka.ms/MinecraftEULA' }
    players: { kind: names, question: Players who may join }
  notes:
    - Connect to any host. Only the listed players can join.
    - Each start installs the newest Minecraft, unless you set the config var VERSION.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: false
      allow: { 25565: everyone }
    image: itzg/minecraft-server:latest
    ports: ['25565:25565']
    environment:
      TZ: ${TZ}
      # The installation stops unless the user has accepted it.
      EULA: 'true'
      WHITELIST: ${PLAYERS}
      EXISTING_WHITELIST_FILE: SYNCHRONIZE
      ENFORCE_WHITELIST: 'true'
    volumes:
      - data:/data
    mem_reservation: 1g
    stop_grace_period: 60s
    # A small host needs longer for its first world than the image allows.
    healthcheck:
      start_period: 10m

volumes:
  data:
