/** An image around a real program. Its user, paths, ports and variables are those of the upstream Dockerfile. */
export type Program = {
  /** Names from `pack-layer.sh`, above the layer `base`. */
  readonly layers: readonly string[];
  /** Names in `files/`, by their path in the image. */
  readonly files?: Readonly<Record<string, string>>;
  /** The account that owns `folders`. */
  readonly account?: readonly [name: string, uid: number];
  readonly folders?: readonly string[];
  readonly volumes?: readonly string[];
  readonly ports: readonly number[];
  readonly env?: readonly string[];
  /** The default `Entrypoint` is `/start`. */
  readonly config?: Readonly<Record<string, unknown>>;
};

/** By the repository of the upstream image. */
export const PROGRAMS: Readonly<Record<string, Program>> = {
  'library/postgres': {
    layers: ['postgres'],
    files: { start: 'postgres.sh' },
    account: ['postgres', 999],
    volumes: ['/var/lib/postgresql/data'],
    ports: [5432],
    env: ['PGDATA=/var/lib/postgresql/data'],
    config: { StopSignal: 'SIGINT' },
  },
  'library/mariadb': {
    layers: ['mariadb'],
    files: { start: 'mariadb.sh', 'usr/bin/healthcheck.sh': 'mariadb-check.sh' },
    account: ['mysql', 999],
    folders: ['/run/mysqld'],
    volumes: ['/var/lib/mysql'],
    ports: [3306],
  },
  'library/mysql': {
    layers: ['mysql'],
    files: { start: 'mysql.sh' },
    account: ['mysql', 999],
    volumes: ['/var/lib/mysql'],
    ports: [3306, 33_060],
  },
  'library/wordpress': {
    layers: ['tar', 'wordpress'],
    files: {
      start: 'wordpress.sh',
      'etc/apache2/apache2.conf': 'apache.conf',
      'etc/wp-config.php': 'wp-config.php',
    },
    account: ['www-data', 33],
    volumes: ['/var/www/html'],
    ports: [80],
    config: { WorkingDir: '/var/www/html', StopSignal: 'SIGWINCH' },
  },
  'library/ghost': {
    layers: ['node', 'ghost'],
    files: { start: 'ghost.sh' },
    account: ['node', 1000],
    volumes: ['/var/lib/ghost/content'],
    ports: [2368],
    env: ['NODE_ENV=production'],
    config: { WorkingDir: '/var/lib/ghost' },
  },
  'library/eclipse-mosquitto': {
    layers: ['mosquitto'],
    files: { start: 'mosquitto.sh' },
    account: ['mosquitto', 1883],
    folders: ['/mosquitto'],
    volumes: ['/mosquitto/data', '/mosquitto/log'],
    ports: [1883],
  },
  gitea: {
    layers: ['gitea'],
    files: { start: 'gitea.sh' },
    account: ['git', 1000],
    volumes: ['/data'],
    ports: [22, 3000],
    env: ['USER=git', 'GITEA_CUSTOM=/data/gitea'],
  },
  'koenkk/zigbee2mqtt': {
    layers: ['node', 'zigbee2mqtt'],
    folders: ['/app/data'],
    ports: [],
    env: ['NODE_ENV=production', 'ZIGBEE2MQTT_DATA=/app/data'],
    config: { WorkingDir: '/app', Entrypoint: ['node', 'node_modules/zigbee2mqtt/index.js'] },
  },
  'linuxserver/qbittorrent': {
    layers: ['qbittorrent-nox'],
    files: { start: 'qbittorrent.sh' },
    volumes: ['/config'],
    ports: [6881, 8080],
    env: ['HOME=/config', 'XDG_CONFIG_HOME=/config', 'XDG_DATA_HOME=/config'],
  },
  'miniflux/miniflux': {
    layers: ['miniflux'],
    ports: [8080],
    env: ['LISTEN_ADDR=0.0.0.0:8080'],
    config: { User: '65534', Entrypoint: null, Cmd: ['/usr/bin/miniflux'] },
  },
  'n8nio/n8n': {
    layers: ['node', 'n8n'],
    account: ['node', 1000],
    folders: ['/home/node'],
    ports: [5678],
    env: ['NODE_ENV=production'],
    config: { User: 'node', WorkingDir: '/home/node', Entrypoint: ['/app/node_modules/.bin/n8n'] },
  },
  'ollama/ollama': {
    layers: ['ollama'],
    ports: [11_434],
    env: ['OLLAMA_HOST=0.0.0.0:11434'],
    config: { Entrypoint: ['ollama'], Cmd: ['serve'] },
  },
  'syncthing/syncthing': {
    layers: ['syncthing'],
    files: { 'usr/bin/entrypoint.sh': 'syncthing.sh' },
    volumes: ['/var/syncthing'],
    ports: [8384, 22_000],
    env: [
      'PUID=1000',
      'PGID=1000',
      'HOME=/var/syncthing',
      'STGUIADDRESS=0.0.0.0:8384',
      'STHOMEDIR=/var/syncthing/config',
    ],
    config: {
      Entrypoint: ['/bin/entrypoint.sh', '/bin/syncthing'],
      Healthcheck: {
        Test: ['CMD', 'curl', '-fsm2', '127.0.0.1:8384/rest/noauth/health'],
        Interval: 60e9,
        Timeout: 10e9,
      },
    },
  },
};
