services:
  caddy:
    build: ./image
    command: caddy run --config /etc/Caddyfile
    environment:
      XDG_DATA_HOME: /data
    ports:
      - 80:80
      - 443:443
    volumes:
      - ./Caddyfile:/etc/Caddyfile:ro
      - data:/data
  blog:
    build: ./image
    command: sh -c 'echo behind caddy >/tmp/index.html && exec httpd -f -p 2368 -h /tmp'
    init: true
volumes:
  data:
