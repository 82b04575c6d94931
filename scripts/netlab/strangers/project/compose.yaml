name: files
services:
  store:
    build: ./image
    command: sh -c 'perl /udp.pl & exec nc -ll -p 4400 -e echo hello'
    init: true
    volumes:
      - ./udp.pl:/udp.pl:ro
    ports:
      - 192.168.1.1:4401:4400
      - 192.168.1.1:4401:5300/udp
      - 4402:4400
      - 4402:5300/udp
      - 127.0.0.1:4403:4400
