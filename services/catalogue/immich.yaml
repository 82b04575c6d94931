x-kith:
  summary: Photos and videos from your phones
  source: https://github.com/immich-app/immich
  memory: 6g
  memory_source: https://docs.immich.app/install/requirements
  private: true
  requires:
    - On x64, its machine learning needs a CPU of the level x86-64-v2, which most have had since 2012. In a virtual machine, choose the CPU type "host". Otherwise turn machine learning off.
  asks:
    machine_learning: { kind: switch, question: Machine learning for search and faces, default: 'true' }
    photos: { kind: folder, question: Folder with photos that you already have, default: '' }
    library: { kind: folder, question: Folder for uploads instead of a volume, default: '' }
  placeholders: [photos]
  parts:
    ml: { memory: 2g, switch: machine_learning }
  caches: [models]
  cache_folders:
    ml: [/cache]
  secrets: [POSTGRES_PASSWORD]
  notes:
    - Open it now, because the first visitor creates the administrator.
    - Uploads go into the volume library, unless you chose a folder. The volume's backups and its live copy need as much room again on another host.
    - If you named a folder with photos, create an external library under Administration, add the path /photos to it, and scan it.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 2283
      folders:
        /data: ${LIBRARY}
        /photos: ${PHOTOS}
    image: ghcr.io/immich-app/immich-server:v3
    ports: [2283]
    environment:
      TZ: ${TZ}
      DB_HOSTNAME: db
      DB_USERNAME: immich
      DB_DATABASE_NAME: immich
      DB_PASSWORD: ${POSTGRES_PASSWORD}
      REDIS_HOSTNAME: cache
      IMMICH_MACHINE_LEARNING_ENABLED: ${MACHINE_LEARNING}
    volumes:
      - library:/data
      - photos:/photos:ro
    depends_on:
      db: { condition: service_healthy }
      cache: { condition: service_started }
  ml:
    image: ghcr.io/immich-app/immich-machine-learning:v3
    # The server looks for this name.
    container_name: immich-machine-learning
    expose: [3003]
    volumes:
      - models:/cache
  cache:
    image: valkey/valkey:9
    expose: [6379]
  db:
    image: ghcr.io/immich-app/postgres:14-vectorchord0.4.3-pgvectors0.2.0
    expose: [5432]
    mem_reservation: 256m
    shm_size: 128m
    environment:
      POSTGRES_USER: immich
      POSTGRES_INITDB_ARGS: --data-checksums
      POSTGRES_DB: immich
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD}
    volumes:
      - database:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, immich]
      interval: 10s
      start_period: 5m

volumes:
  library:
  photos:
  models:
  database:
