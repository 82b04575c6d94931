/* How Compose runs the server of each engine. Its start script is `services/export/ENGINE`. */
import type { DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import type { ExportImages } from './export-images.ts';

type Server = {
  /** The variable from which the script takes the password. */
  readonly passwordVar: string;
  readonly user: string;
  readonly port: number;
  readonly path: string;
  /** A shell command that succeeds once the data is restored. During the restore, a server has no TCP port. */
  readonly test: string;
  readonly fields: object;
  /** @param head the first bytes of the dump */
  readonly image: (images: ExportImages, head: Buffer) => Promise<string>;
};

export const SERVERS: Readonly<Record<DatabaseEngine, Server>> = {
  postgresql: {
    passwordVar: 'PASSWORD',
    user: 'app',
    port: 5432,
    path: '/app',
    test: '/usr/lib/postgresql/*/bin/pg_isready --host=127.0.0.1',
    fields: { environment: { PGHOST: '/tmp', PGUSER: 'app' }, stop_signal: 'SIGINT', shm_size: '256m' },
    image: (images, head) => images.withPostgresql(dumperMajor(head)),
  },
  redis: {
    passwordVar: 'REDISCLI_AUTH',
    user: 'default',
    port: 6379,
    path: '',
    test: '[ "$$(redis-cli PING)" = PONG ]',
    fields: {},
    image: (images) => images.withRedis(),
  },
  mysql: {
    passwordVar: 'PASSWORD',
    user: 'app',
    port: 3306,
    path: '/app',
    test: 'mariadb-admin --no-defaults --host=127.0.0.1 ping',
    fields: {},
    image: (images, head) => Promise.resolve(images.fromHub(`mariadb:${mariadbSeries(head)}`)),
  },
};

/** The series of the server that wrote a dump, such as `10.11`. A newer one reads the dump too. */
export function mariadbSeries(head: Buffer): string {
  return /^-- Server version\s+(\d+\.\d+)\.\d+-MariaDB/m.exec(head.toString('latin1'))?.[1] ?? 'lts';
}

/**
 * The version of the `pg_dump` that wrote an archive. Older programs cannot restore it.
 * @see WriteHead in PostgreSQL's src/bin/pg_dump/pg_backup_archiver.c
 */
export function dumperMajor(head: Buffer): number {
  const intBytes = 1 + head.readUInt8(8);
  // Format 1.15 shortened the compression field. Seven numbers for the date follow it.
  let at = 11 + (head.readUInt8(6) >= 15 ? 1 : intBytes) + 7 * intBytes;
  // Skips the database's name and the server's version.
  for (let texts = 0; texts < 2; texts += 1) at += intBytes + head.readUInt32LE(at + 1);
  return Number.parseInt(head.toString('latin1', at + intBytes));
}
