import { addAbortListener } from 'node:events';
import type { Client } from 'pg';
import { AnsweringSocket } from '../../../../outside/answering-socket.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AddonId } from '../../../../src/ids.ts';
import { unlessAborted } from '../../../lib/waiting/unless-aborted.ts';
import type { AddressHere } from '../address-here.ts';

const CONNECT_MS = 5_000;
const STATEMENT_MS = 20_000;

const SQL_STATE = /^[0-9A-Z]{5}$/;
/** SQLSTATE codes for "already exists". */
const EXISTS: ReadonlySet<string> = new Set(['42710', '42P04', '23505']);

type ServerFacts = { readonly major: number; readonly encoding: string };

/** Administrator access to the configured PostgreSQL server. */
export class PostgresServer {
  readonly url: URL;
  readonly #here: AddressHere;
  readonly #statementMs: number;

  /** @throws PlatformError `invalid_params` unless `url` is like `postgres://USER:PASSWORD@HOST[:PORT]/DATABASE` */
  constructor(url: string, here: AddressHere, statementMs: number = STATEMENT_MS) {
    const parsed = URL.parse(url);
    if (parsed === null || !/^postgres(ql)?:$/.test(parsed.protocol) || parsed.hostname === '') {
      throw new PlatformError(
        'invalid_params',
        'The "server" setting of kith-postgresql is not a valid URL',
        {
          hint: 'Expected postgres://ADMIN:PASSWORD@HOST:5432/postgres',
        },
      );
    }
    this.url = parsed;
    this.#here = here;
    this.#statementMs = statementMs;
  }

  /** The URL of a database with the given user's credentials. */
  addressOf(user: string, password: string, database: string): string {
    const url = this.urlOf(database);
    url.protocol = 'postgres:';
    url.username = user;
    url.password = password;
    return url.href;
  }

  /** The URL of a database with the administrator's credentials. */
  urlOf(database: string): URL {
    const url = new URL(this.url);
    url.pathname = `/${encodeURIComponent(database)}`;
    return url;
  }

  /** Runs `work` on a new connection to `database`, by default the one in the server's URL. */
  async with<T>(
    signal: AbortSignal,
    work: (client: Client) => Promise<T>,
    database: string | null = null,
  ): Promise<T> {
    signal.throwIfAborted();
    const url = this.#here(database === null ? this.url : this.urlOf(database));
    // Load the driver lazily: most peers never connect to a database.
    const driver = await import('pg');
    signal.throwIfAborted();
    const client = new driver.Client({
      stream: () => new AnsweringSocket(),
      connectionString: driverAddress(url),
      connectionTimeoutMillis: CONNECT_MS,
      statement_timeout: this.#statementMs,
      query_timeout: this.#statementMs,
      application_name: 'kith',
    });
    // Without a listener, a lost connection would crash the agent. The pending query rejects anyway.
    client.on('error', ignore);
    using _ = addAbortListener(signal, () => void client.end().catch(ignore));
    try {
      // `connect()` never settles if the client is closed while connecting.
      await unlessAborted(client.connect(), signal);
      // A database's owner controls its search path and could use that to make us call their functions.
      await client.query('SET search_path = pg_catalog');
      return await work(client);
    } catch (error) {
      throw readable(error, this.url);
    } finally {
      await client.end().catch(ignore);
    }
  }

  /** Like `with`, in an add-on's database. Overrides defaults that its owner may have set. */
  inside<T>(database: string, signal: AbortSignal, work: (client: Client) => Promise<T>): Promise<T> {
    const prepared = async (client: Client): Promise<T> => {
      await client.query('SET ROLE NONE; SET default_transaction_read_only = off');
      return work(client);
    };
    return this.with(signal, prepared, database);
  }

  /** Like `with`, but holds a lock for the add-on, because concurrent statements on one role fail. */
  alone<T>(addon: AddonId, signal: AbortSignal, work: (client: Client) => Promise<T>): Promise<T> {
    return this.with(signal, async (client) => {
      // Held until the connection ends.
      await client.query('SELECT pg_advisory_lock(hashtextextended($1, 0))', [`kith ${addon}`]);
      return work(client);
    });
  }
}

/** The server's major version and the database's encoding, or null on failure. The tool that runs next reports the cause. */
export async function factsAt(url: URL, signal: AbortSignal): Promise<ServerFacts | null> {
  signal.throwIfAborted();
  const driver = await import('pg');
  // Not `PostgresServer.with`: a pooler such as PgBouncer refuses its settings, or passes them on to other clients.
  const client = new driver.Client({
    stream: () => new AnsweringSocket(),
    connectionString: driverAddress(url),
    connectionTimeoutMillis: CONNECT_MS,
    query_timeout: CONNECT_MS,
    application_name: 'kith',
  });
  client.on('error', ignore);
  try {
    await client.connect();
    const { rows } = await client.query<ServerFacts>(
      `SELECT pg_catalog.current_setting('server_version_num')::int / 10000 AS major,
        pg_catalog.current_setting('server_encoding') AS encoding`,
    );
    return rows[0] ?? null;
  } catch {
    return null;
  } finally {
    await client.end().catch(ignore);
  }
}

/** Whether the session with this `application_name` runs a statement, and waits for neither a table's lock nor its client. */
export function isWorking(url: URL, application: string, signal: AbortSignal): Promise<boolean> {
  const asking = new PostgresServer(url.href, (same) => same).with(signal, async (client) => {
    // Only the login itself may see the state of its sessions.
    await client.query('SET ROLE NONE');
    const { rows } = await client.query(
      `SELECT FROM pg_stat_activity WHERE application_name = $1
       AND (state = 'active' AND coalesce(wait_event_type, '') NOT IN ('Lock', 'Client')
         OR wait_event = 'advisory' OR state_change > now() - interval '10 seconds')`,
      [application],
    );
    return rows.length > 0;
  });
  return asking.catch(() => false);
}

/** A table whose forced row security hides rows from this login, so that `pg_dump` would fail. */
export async function findHiddenTable(url: URL, signal: AbortSignal): Promise<string | undefined> {
  const sql = `SELECT oid::regclass::text AS name FROM pg_class
    WHERE relkind = 'r' AND relforcerowsecurity AND row_security_active(oid) LIMIT 1`;
  // `pg_dump` reports a failed login better.
  const found = await new PostgresServer(url.href, (same) => same)
    .with(signal, (client) => client.query<{ name: string }>(sql))
    .catch(() => null);
  return found?.rows[0]?.name;
}

/**
 * With `sslmode=require`, PostgreSQL's tools accept any certificate, including Debian's self-signed one. The driver
 * needs `uselibpqcompat` to do the same.
 * @see https://www.postgresql.org/docs/current/libpq-ssl.html#LIBPQ-SSL-PROTECTION
 */
function driverAddress(url: URL): string {
  if (url.searchParams.get('sslmode') !== 'require') return url.href;
  const address = new URL(url);
  address.searchParams.set('uselibpqcompat', 'true');
  return address.href;
}

/** Runs a CREATE statement and ignores "already exists": a peer may have run it and died before recording that. */
export async function makeOnce(client: Client, statement: string): Promise<void> {
  try {
    await client.query(statement);
  } catch (error) {
    if (!EXISTS.has(sqlStateOf(error))) throw error;
  }
}

/** The SQLSTATE code of a server error, or '' for any other error. */
export function sqlStateOf(error: unknown): string {
  if (!(error instanceof Error) || !('code' in error) || typeof error.code !== 'string') return '';
  return SQL_STATE.test(error.code) ? error.code : '';
}

/** For errors from a closing connection. The original failure has already been thrown. */
function ignore(): void {}

/** Whether authentication failed or the database does not exist. A retry would not help. */
function isRefusal(error: unknown): boolean {
  return /^(28|3D)/.test(sqlStateOf(error));
}

/** Wraps the server's message. Names only the host, because the URL contains a password. */
function readable(error: unknown, { host }: URL): PlatformError {
  if (error instanceof PlatformError) return error;
  const said = error instanceof Error && error.message !== '' ? error.message : 'no response';
  const code = isRefusal(error) ? 'invalid_params' : 'unavailable';
  return new PlatformError(code, `Request to the PostgreSQL server at "${host}" failed: ${said}`, {
    cause: error,
  });
}
