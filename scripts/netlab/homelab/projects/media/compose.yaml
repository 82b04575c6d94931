services:
  dlna:
    build: ./image
    command: minidlnad -S -f /etc/minidlna.conf -P /tmp/pid
    network_mode: host
    volumes:
      - ./minidlna.conf:/etc/minidlna.conf:ro
      - ${NAS}:/media:ro
