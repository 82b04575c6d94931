import { addAbortListener } from 'node:events';
import { randomBytes } from 'node:crypto';
import { parseClientError, parseRows } from '../../../../src/data/databases/mysql/sql-text.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { Running } from '../program.ts';
import { LOAD_ARGS } from '../../../../src/data/databases/mysql/read-dump.ts';

export type MysqlLogin = { readonly user: string; readonly password: string };

/** The client of one MariaDB or MySQL server. */
export type MysqlTools = {
  /** Puts the options for the connection before `args`. A null login means the most powerful one that it has. */
  start(args: readonly string[], login: MysqlLogin | null): Promise<Running>;
};

export type Rows = readonly (readonly string[])[];

/** Only MariaDB's client knows the loose options. */
export const CLIENT_ARGS = [
  ...LOAD_ARGS,
  '--skip-reconnect',
  '--loose-sandbox',
  '--loose-skip-print-query-on-error',
];
/** An app's queries queue behind a statement that waits for a lock, so that wait must end. A session may idle for a day. */
const SETTINGS = "SET sql_mode = '', lock_wait_timeout = 30, wait_timeout = 86400, foreign_key_checks = 0;\n";
const ACCESS_DENIED = 1045;

/** One connection through the server's own client. A failed statement ends it, and with it its locks. */
export class MysqlSession implements Disposable {
  readonly #running: Running;
  readonly #output: AsyncIterator<string>;
  /** The row that follows the results of each query. */
  readonly #marker = randomBytes(16).toString('hex');

  #last: Promise<unknown> = Promise.resolve();

  /** Resolves once it is logged in. */
  static async open(
    tools: MysqlTools,
    signal: AbortSignal,
    { login = null, args = [] }: { login?: MysqlLogin | null; args?: readonly string[] } = {},
  ): Promise<MysqlSession> {
    signal.throwIfAborted();
    const all = [...CLIENT_ARGS, '--skip-column-names', '--unbuffered', ...args];
    const session = new MysqlSession(await tools.start(all, login));
    await session.query(SETTINGS, signal);
    return session;
  }

  private constructor(running: Running) {
    this.#running = running;
    // The client's error output explains a closed stdin better than EPIPE does.
    running.stdin.on('error', () => {});
    this.#output = running.stdout.setEncoding('utf8')[Symbol.asyncIterator]();
  }

  /**
   * Waits for earlier queries.
   * @param sql statements, each with its delimiter
   * @returns the rows of them all
   */
  query(sql: string, signal: AbortSignal): Promise<Rows> {
    const asked = this.#last.then(() => this.#ask(sql, signal));
    this.#last = asked.catch(() => null);
    return asked;
  }

  async #ask(sql: string, signal: AbortSignal): Promise<Rows> {
    using _ = addAbortListener(signal, () => this.#running.kill());
    const end = `${this.#marker}\n`;
    this.#running.stdin.write(`${sql}\nSELECT '${this.#marker}';\n`);
    let output = '';
    while (!output.endsWith(end)) {
      const next = await this.#output.next();
      if (next.done === true) {
        signal.throwIfAborted();
        throw failureOf(await this.#running.ended);
      }
      output += next.value;
    }
    return parseRows(output.slice(0, -end.length));
  }

  [Symbol.dispose](): void {
    this.#running.stdin.end();
    this.#running.kill();
  }
}

function failureOf(end: Error | string | null): PlatformError {
  if (end instanceof PlatformError) return end;
  const said = end instanceof Error ? end.message : (end ?? '');
  const error = parseClientError(said);
  return new PlatformError(
    error?.number === ACCESS_DENIED ? 'invalid_params' : 'unavailable',
    `Request to the MySQL server failed: ${error?.message ?? (said || 'no response')}`,
  );
}
