x-kith:
  summary: Keeps folders in step between devices
  source: https://github.com/syncthing/syncthing
  memory: 512m
  private: true
  secrets: [GUI_PASSWORD]
  password: GUI_PASSWORD
  notes:
    - Sign in as admin, and keep shared folders below /var/syncthing.
    - It does not announce itself at home. On your other devices, enter its address as tcp://HOST:22000.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 8384
      allow: { 22000: everyone }
    image: syncthing/syncthing:latest
    # Other devices show this name.
    hostname: ${COMPOSE_PROJECT_NAME}
    ports: [8384, '22000:22000', '22000:22000/udp']
    environment:
      TZ: ${TZ}
      GUI_PASSWORD: ${GUI_PASSWORD}
    volumes:
      - data:/var/syncthing
    # By itself, it would start without a login.
    entrypoint: [/bin/entrypoint.sh, /bin/sh, -ec]
    command:
      - >-
        grep -qs '<password>[^<]' "$$STHOMEDIR/config.xml" ||
        echo "$$GUI_PASSWORD" | syncthing generate --home="$$STHOMEDIR" --gui-user=admin --gui-password=-;
        exec syncthing

volumes:
  data:
