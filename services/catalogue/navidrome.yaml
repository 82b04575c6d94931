x-kith:
  summary: Music streaming
  source: https://github.com/navidrome/navidrome
  private: true
  asks:
    music: { kind: folder, question: Folder with your music }
  notes:
    - Open it now, because the first visitor creates the administrator.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 4533
      folders:
        /music: ${MUSIC}
    image: deluan/navidrome:latest
    ports: [4533]
    environment:
      TZ: ${TZ}
    volumes:
      - data:/data
      - /music:/music:ro

volumes:
  data:
