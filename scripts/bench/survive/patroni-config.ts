import { globSync } from 'node:fs';
import { join } from 'node:path';

/** In seconds. */
export type Timings = { readonly ttl?: number; readonly loop_wait?: number; readonly retry_timeout?: number };

/** The minimum of each, according to the page "Dynamic configuration" in Patroni's manual. */
export const FASTEST: Timings = { ttl: 20, loop_wait: 1, retry_timeout: 3 };
export const API_PORT = 8_008;
const PASSWORD = 'lab';

export type Member = { readonly name: string; readonly address: string; readonly dir: string };

export function databaseUrl({ address }: Member): string {
  return `postgres://postgres:${PASSWORD}@${address}:5432/postgres`;
}

export function etcdArgs({ name, address, dir }: Member, all: readonly Member[]): readonly string[] {
  return Object.entries({
    name,
    'data-dir': join(dir, 'etcd'),
    'listen-peer-urls': `http://${address}:2380`,
    'initial-advertise-peer-urls': `http://${address}:2380`,
    'listen-client-urls': `http://${address}:2379`,
    'advertise-client-urls': `http://${address}:2379`,
    'initial-cluster': all.map((member) => `${member.name}=http://${member.address}:2380`).join(),
  }).flatMap(([flag, value]) => [`--${flag}`, value]);
}

export function patroniConfig(
  { name, address, dir }: Member,
  all: readonly Member[],
  timings: Timings,
): object {
  return {
    scope: 'lab',
    name,
    restapi: { listen: `${address}:${API_PORT}`, connect_address: `${address}:${API_PORT}` },
    etcd3: { hosts: all.map((member) => `${member.address}:2379`) },
    // A watchdog would reset the real host.
    watchdog: { mode: 'off' },
    bootstrap: {
      dcs: { ...timings, synchronous_mode: true, postgresql: { use_pg_rewind: true } },
      initdb: ['data-checksums', 'no-sync', { encoding: 'UTF8' }, { locale: 'C.UTF-8' }],
    },
    postgresql: {
      listen: `${address}:5432`,
      connect_address: `${address}:5432`,
      data_dir: join(dir, 'postgresql'),
      bin_dir: globSync('/usr/lib/postgresql/*/bin').toSorted().at(-1),
      pgpass: join(dir, 'pgpass'),
      authentication: {
        superuser: { username: 'postgres', password: PASSWORD },
        replication: { username: 'replicator', password: PASSWORD },
      },
      basebackup: { checkpoint: 'fast' },
      pg_hba: ['host all all all scram-sha-256', 'host replication all all scram-sha-256'],
      // System V memory goes away with the IPC namespace of a killed server.
      parameters: { unix_socket_directories: dir, dynamic_shared_memory_type: 'sysv' },
    },
  };
}
