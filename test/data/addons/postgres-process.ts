import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { eventually } from '../../helpers/eventually.ts';
import { DatabaseProcess } from './database-process.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { freePort } from '../../helpers/free-port.ts';

const DEBIAN = '/usr/lib/postgresql';
const SUPERUSER = 'super';
const PASSWORD = 'sesame of the superuser';

/** A real PostgreSQL server on loopback, with password authentication. */
export class PostgresProcess extends DatabaseProcess {
  static async start(): Promise<PostgresProcess> {
    const started = new PostgresProcess('postgres');
    const passwordFile = join(started.dir, 'password');
    writeFileSync(passwordFile, PASSWORD, { mode: 0o644 });
    await started.run(program('initdb'), [
      `--pgdata=${join(started.dir, 'data')}`,
      `--username=${SUPERUSER}`,
      `--pwfile=${passwordFile}`,
      '--auth=scram-sha-256',
      '--no-sync',
      '--encoding=UTF8',
      '--locale=C',
    ]);
    started.port = await freePort();
    await started.up();
    return started;
  }

  /** Starts or restarts the server and waits until it responds. */
  async up(): Promise<void> {
    await this.start(program('postgres'), [
      `-D${join(this.dir, 'data')}`,
      `-p${this.port}`,
      '--listen-addresses=127.0.0.1',
      '--unix-socket-directories=',
      '--fsync=off',
      '--shared-buffers=16MB',
    ]);
    await eventually(
      () => {
        this.mustRun();
        return query(this.url, 'SELECT 1');
      },
      { withinMs: 60_000 },
    );
  }

  /** Enables TLS with an untrusted certificate. */
  async offerTls(): Promise<void> {
    const { cert, key } = await certificateFor('127.0.0.1');
    this.write('data/server.crt', cert);
    this.write('data/server.key', key);
    await query(this.url, 'ALTER SYSTEM SET ssl = on');
    await query(this.url, 'SELECT pg_reload_conf()');
  }

  /** The superuser's URL. */
  get url(): string {
    return this.urlOf(SUPERUSER, PASSWORD);
  }

  urlOf(user: string, password: string, database = 'postgres'): string {
    return `postgres://${user}:${encodeURIComponent(password)}@127.0.0.1:${this.port}/${database}`;
  }
}

/** Runs one statement on a new connection. */
export async function query(
  url: string,
  statement: string,
  values: readonly unknown[] = [],
): Promise<readonly Record<string, unknown>[]> {
  const client = new Client({ connectionString: url, connectionTimeoutMillis: 60_000 });
  client.on('error', () => {});
  try {
    await client.connect();
    const { rows } = await client.query<Record<string, unknown>>(statement, [...values]);
    return rows;
  } finally {
    await client.end();
  }
}

function program(name: string): string {
  const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN).toSorted((a, b) => Number(b) - Number(a)) : [];
  const found = versions
    .map((version) => join(DEBIAN, version, 'bin', name))
    .find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new Error('This test requires PostgreSQL. Install it with `apt-get install postgresql`');
}
