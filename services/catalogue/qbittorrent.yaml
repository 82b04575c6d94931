x-kith:
  summary: BitTorrent client, without a VPN
  source: https://github.com/linuxserver/docker-qbittorrent
  memory: 512m
  private: true
  asks:
    media: { kind: folder, question: Folder that holds both downloads and media }
    uid: { kind: number, question: User id for the files, default: 1000 }
    gid: { kind: number, question: Group id for the files, default: 1000 }
  notes:
    - Sign in as admin with the latest password in `kith logs -a ${COMPOSE_PROJECT_NAME}`, and set your own.
    - Keep the save path below /data, which is your folder and must be writable for the chosen user id. Downloads elsewhere are deleted with the dyno.
    - It rejects a URL with a port other than 8080, so open it at port 80 or 443.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 8080
      allow: { 6881: everyone }
      folders:
        /data: ${MEDIA}
    image: lscr.io/linuxserver/qbittorrent:latest
    ports: [8080, '6881:6881', '6881:6881/udp']
    environment:
      TZ: ${TZ}
      PUID: ${UID}
      PGID: ${GID}
      WEBUI_PORT: 8080
      TORRENTING_PORT: 6881
    volumes:
      - config:/config
      - /media:/data
    configs:
      - { source: defaults, target: /defaults/qBittorrent.conf, mode: 0644 }
      - { source: unlock, target: /custom-cont-init.d/unlock, mode: 0755 }
    networks:
      downloads:
        aliases:
          - ${COMPOSE_PROJECT_NAME}

volumes:
  config:

configs:
  # The image copies this at the first start. By default, downloads would stay inside the container.
  defaults:
    content: |
      [BitTorrent]
      Session\DefaultSavePath=/data/downloads
      [LegalNotice]
      Accepted=true
      [Network]
      PortForwardingEnabled=false
  # A lock that outlasts a crash can keep the program from starting. The image runs this at each start.
  unlock:
    content: |
      #!/bin/sh
      rm -f /config/qBittorrent/lockfile

networks:
  downloads: { external: true }
