x-kith:
  summary: Searchable archive of documents
  source: https://github.com/paperless-ngx/paperless-ngx
  memory: 2g
  private: true
  asks:
    inbox: { kind: folder, question: Folder for new scans (Paperless moves them out of it) }
    library: { kind: folder, question: Folder for the archive instead of a volume, default: '' }
    uid: { kind: number, question: User id for the files, default: 1000 }
    gid: { kind: number, question: Group id for the files, default: 1000 }
  secrets: [PAPERLESS_ADMIN_PASSWORD, PAPERLESS_SECRET_KEY, POSTGRES_PASSWORD]
  password: PAPERLESS_ADMIN_PASSWORD
  requires:
    - On x64, its classifier needs a CPU of the level x86-64-v2. Otherwise set the config var PAPERLESS_TRAIN_TASK_CRON=disable.
  notes:
    - Sign in as admin.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 8000
      folders:
        /usr/src/paperless/consume: ${INBOX}
        /usr/src/paperless/media: ${LIBRARY}
    image: ghcr.io/paperless-ngx/paperless-ngx:latest
    ports: [8000]
    environment:
      TZ: ${TZ}
      USERMAP_UID: ${UID}
      USERMAP_GID: ${GID}
      PAPERLESS_URL: ${URL}
      PAPERLESS_TIME_ZONE: ${TZ}
      PAPERLESS_SECRET_KEY: ${PAPERLESS_SECRET_KEY}
      PAPERLESS_ADMIN_USER: admin
      PAPERLESS_ADMIN_PASSWORD: ${PAPERLESS_ADMIN_PASSWORD}
      PAPERLESS_REDIS: redis://cache:6379
      PAPERLESS_DBENGINE: postgresql
      PAPERLESS_DBHOST: db
      PAPERLESS_DBPASS: ${POSTGRES_PASSWORD}
      # Its limit on logins would otherwise take all visitors for the router.
      PAPERLESS_ALLAUTH_TRUSTED_CLIENT_IP_HEADER: X-Real-IP
      # A NAS does not report new files.
      PAPERLESS_CONSUMER_POLLING_INTERVAL: 30
    volumes:
      - data:/usr/src/paperless/data
      - media:/usr/src/paperless/media
      - /inbox:/usr/src/paperless/consume
    depends_on:
      db: { condition: service_healthy }
      cache: { condition: service_started }
  cache:
    image: valkey/valkey:9
    expose: [6379]
    volumes:
      - queue:/data
  db:
    image: postgres:17
    expose: [5432]
    mem_reservation: 256m
    environment:
      POSTGRES_USER: paperless
      POSTGRES_DB: paperless
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD}
    volumes:
      - database:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, paperless]
      interval: 10s
      start_period: 5m

volumes:
  data:
  media:
  queue:
  database:
