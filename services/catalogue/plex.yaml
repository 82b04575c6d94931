x-kith:
  summary: Films, series and music, with a Plex account
  source: https://github.com/plexinc/pms-docker
  asks:
    media: { kind: folder, question: Folder with your media }
    uid: { kind: number, question: User id for the files, default: 1000 }
    gid: { kind: number, question: Group id for the files, default: 1000 }
  caches: [transcode]
  notes:
    - Open it from the same network now, and claim the server. It answers at port 32400 of its host, under /web.
    - Add libraries from /media.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: false
      folders:
        /media: ${MEDIA}
    image: plexinc/pms-docker:latest
    environment:
      TZ: ${TZ}
      PLEX_UID: ${UID}
      PLEX_GID: ${GID}
    volumes:
      - config:/config
      - transcode:/transcode
      - /media:/media:ro
    network_mode: host
    expose: [32400]

volumes:
  config:
  transcode:
