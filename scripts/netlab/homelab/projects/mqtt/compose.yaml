services:
  broker:
    build: ./image
    command: sh -c 'chown app /data && exec mosquitto -c /etc/mosquitto.conf'
    ports:
      - ${MQTT_PORT:-1883}:1883
    volumes:
      - ./mosquitto.conf:/etc/mosquitto.conf:ro
      - ./data:/data
  sensor:
    build: ./image
    hostname: kitchen
    command: sh -c 'while sleep 1; do mosquitto_pub -h broker -p 1884 -t sensors -m "$$(hostname)"; done'
    init: true
