services:
  server:
    build: ./image
    command: /start
    environment:
      GITEA_WORK_DIR: /data
    ports:
      - 3000:3000
      - 222:2222
    volumes:
      - ./start:/start:ro
      - ./data:/data
