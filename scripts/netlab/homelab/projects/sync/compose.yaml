services:
  syncthing:
    build: ./image
    command: syncthing serve --home=/data/config --gui-address=0.0.0.0:8384 --gui-apikey=lab --no-browser --no-default-folder
    hostname: family-files
    network_mode: host
    volumes:
      - data:/data
    x-kith:
      http_port: 8384
volumes:
  data:
