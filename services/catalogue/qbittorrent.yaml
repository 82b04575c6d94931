x-kith:
  summary: BitTorrent client, without a VPN
  source: https://github.com/linuxserver/docker-qbittorrent
  private: true
  asks:
    media: { kind: folder, question: Folder that holds both downloads and media }
    uid: { kind: number, question: User id for the files, default: 1000 }
    gid: { kind: number, question: Group id for the files, default: 1000 }
  notes:
    - Sign in as admin with the latest password in `kith logs -a ${COMPOSE_PROJECT_NAME}`, and set your own.
    - Set the save path to a folder below /data. Downloads elsewhere are deleted with the dyno.
    - It rejects a URL with a port other than 8080, so open it at port 80 or 443.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 8080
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
    networks:
      downloads:
        aliases:
          - ${COMPOSE_PROJECT_NAME}

volumes:
  config:

networks:
  downloads: { external: true }
