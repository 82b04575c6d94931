import { Socket } from 'node:net';
import type { Client, QueryResultRow } from 'pg';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import { sqlStateOf } from '../postgres-server.ts';

/** A superuser, so it gets one of the connections that apps cannot use. The script creates it. */
const ROLE = 'kith_replication';
const CONNECT_MS = 3_000;
const WRONG_PASSWORD = '28P01';

type Login = { readonly user: string; readonly password: string };

/** A lasting connection to the local server. After any failure, the next query opens a new one. */
export class Connection implements Disposable {
  readonly #dyno: ReplicaDyno;
  readonly #queryMs: number;
  readonly #login: Login | undefined;
  #open: { readonly client: Client; readonly socket: Socket } | null = null;
  #isDisposed: boolean = false;

  constructor(dyno: ReplicaDyno, queryMs: number, login?: Login) {
    this.#login = login;
    this.#dyno = dyno;
    this.#queryMs = queryMs;
  }

  /** @param name keeps the plan of a statement that is repeated */
  async query<Row extends QueryResultRow>(text: string, name: string = ''): Promise<readonly Row[]> {
    try {
      const client = this.#open?.socket.readable === true ? this.#open.client : await this.#logIn();
      return (await client.query<Row>({ text, name })).rows;
    } catch (error) {
      this.#close();
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#close();
  }

  /** A copy that has missed a new secret must still be observed, or it could never be promoted. */
  async #logIn(): Promise<Client> {
    if (this.#login !== undefined) return this.#connect(this.#login);
    const { secret, formerSecrets = [] } = this.#dyno;
    let refusal: unknown;
    for (const password of [secret, ...formerSecrets]) {
      try {
        return await this.#connect({ user: ROLE, password });
      } catch (error) {
        if (sqlStateOf(error) !== WRONG_PASSWORD) throw error;
        refusal = error;
      }
    }
    throw refusal;
  }

  async #connect(login: Login): Promise<Client> {
    this.#close();
    // Load the driver lazily: most peers never connect to a database.
    const driver = await import('pg');
    const address = this.#dyno.address();
    if (address === null || this.#isDisposed) throw new Error('The server has no address');
    const socket = new Socket();
    const client = new driver.Client({
      ...address,
      stream: () => socket,
      ...login,
      database: 'postgres',
      ssl: false,
      application_name: 'kith-agent',
      options: '-c search_path=pg_catalog -c log_statement=none -c log_min_duration_statement=-1',
      connectionTimeoutMillis: CONNECT_MS,
      query_timeout: this.#queryMs,
    });
    client.on('error', () => socket.destroy());
    this.#open = { client, socket };
    await client.connect();
    return client;
  }

  #close(): void {
    this.#open?.socket.destroy();
    this.#open = null;
  }
}
