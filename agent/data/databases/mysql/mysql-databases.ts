/*
 * Gives each add-on a database and two users on the MariaDB server that Kith runs. The app has one user at a time. The
 * other is locked but never dropped, because views and triggers run with the rights of the user who created them.
 */
import { hash } from 'node:crypto';
import type { Counts } from '../../../../src/data/databases/data-counts.ts';
import { grantPattern, quoteName } from '../../../../src/data/databases/mysql/sql-text.ts';
import { connectionsOf } from '../../../../src/data/databases/postgres-plans.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AddonId } from '../../../../src/ids.ts';
import type {
  AddonConfig,
  Load,
  PlanChange,
  PlanChangeReply,
  ProviderSettings,
  ProvisionReply,
  Rotation,
} from '../../../../src/interfaces/addon-provider.ts';
import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import { databaseOf } from '../../../../src/lib/databases/mysql-vars.ts';
import { rolesOf, usernameOf } from '../postgres/postgres-roles.ts';
import type { Running } from '../program.ts';
import { FIRST_GENERATION, type SecretMaker } from '../secret-maker.ts';
import type { ServerDyno, ServerDynoAt } from '../server-dyno.ts';
import { readTables } from './mysql-contents.ts';
import { dumpDatabase, type DumpTools } from './mysql-dump.ts';
import { loadDatabase } from './mysql-load.ts';
import { dropScratch, scratchOf } from './mysql-scratch.ts';
import { MysqlSession, type MysqlLogin, type Rows } from './mysql-session.ts';

const ID = ENGINES.mysql.provider;
/** No password has this hash. */
const LOCKED = `IDENTIFIED BY PASSWORD '*${'0'.repeat(40)}' ACCOUNT LOCK`;
/** The connection stays inside the dyno, so it needs no encryption. */
const CONNECT = ['--no-defaults', '--protocol=tcp', '--host=127.0.0.1', '--skip-ssl'];
/** The file has no name, so it goes away with the program. The volume has a `tmp` if the dyno's own is in memory. */
const SPOOL =
  'f=$(mktemp -p ~/data/tmp 2>/dev/null || mktemp) && exec 3>"$f" 4<"$f" && rm "$f" && "$@" >&3 && exec cat <&4';
/** Each of the program's writes of 4 KiB would wake every process up to the client. One that exceeds the pipe would wait. */
const BUFFERED = ['stdbuf', '--output=64K'];

export class MysqlDatabases {
  readonly #settings: ProviderSettings;
  readonly #secretFor: SecretMaker;
  readonly #dynoAt: ServerDynoAt;

  constructor(settings: ProviderSettings, secretFor: SecretMaker, dynoAt: ServerDynoAt) {
    this.#settings = settings;
    this.#secretFor = secretFor;
    this.#dynoAt = dynoAt;
  }

  async provision({ uuid, plan }: PlanChange, signal: AbortSignal): Promise<ProvisionReply> {
    const config = this.#configOf(uuid, rolesOf(uuid).logins[0], FIRST_GENERATION);
    await this.revive({ uuid, plan, config }, signal);
    return { state: 'provisioned', id: uuid, config, message: null, logDrainUrl: null };
  }

  /** Creates the database and its users unless they exist, and opens the one in `config`. */
  async revive(
    { uuid, plan, config }: PlanChange & { config: AddonConfig },
    signal: AbortSignal,
  ): Promise<void> {
    const { owner, logins } = rolesOf(uuid);
    const user = logins[1] === usernameOf(config) ? logins[1] : logins[0];
    const made = logins.map(
      (login) =>
        `CREATE USER IF NOT EXISTS ${login} ${LOCKED}; GRANT ALL ON ${grantPattern(owner)}.* TO ${login};\n`,
    );
    await this.#run(
      `CREATE DATABASE IF NOT EXISTS ${owner};\n${made.join('')}${limitSql(uuid, plan)}${openSql(user, loginOf(mustUrl(config)).password)}`,
      signal,
    );
  }

  async changePlan({ uuid, plan }: PlanChange, signal: AbortSignal): Promise<PlanChangeReply> {
    await this.#run(limitSql(uuid, plan), signal);
    return { config: null, message: null };
  }

  async deprovision({ uuid }: { uuid: AddonId }, signal: AbortSignal): Promise<void> {
    const { owner, logins } = rolesOf(uuid);
    const tools = this.#tools();
    using admin = await MysqlSession.open(tools, signal);
    await admin.query(
      `${closeSql(logins)}DROP DATABASE IF EXISTS ${owner}; DROP USER IF EXISTS ${logins.join(', ')};`,
      signal,
    );
    await dropScratch(tools, admin, scratchOf(owner), signal);
  }

  async rotate({ uuid, config, generation }: Rotation, signal: AbortSignal): Promise<AddonConfig> {
    const { logins } = rolesOf(uuid);
    const next = logins[0] === usernameOf(config) ? logins[1] : logins[0];
    await this.#run(openSql(next, this.#secretFor(uuid, generation)), signal);
    return this.#configOf(uuid, next, generation);
  }

  async endOthers({ uuid, config }: Omit<Rotation, 'generation'>, signal: AbortSignal): Promise<void> {
    const { owner, logins } = rolesOf(uuid);
    const used = usernameOf(config);
    // If the config names neither user, we cannot know which one is in use.
    if (!logins.includes(used)) return;
    // Only its definer may read a routine's text, as the app's own mysqldump must.
    const handOver = `UPDATE mysql.proc SET definer = '${used}@%' WHERE db = '${owner}';`;
    await this.#run(`${closeSql(logins.filter((login) => login !== used))}${handOver}`, signal);
  }

  async lockOut(addons: readonly AddonId[], signal: AbortSignal): Promise<void> {
    await this.#run(closeSql(addons.flatMap((addon) => rolesOf(addon).logins)), signal);
  }

  async bytes(uuid: AddonId, signal: AbortSignal): Promise<number> {
    const sql = `SELECT COALESCE(SUM(data_length + index_length), 0) FROM information_schema.tables
      WHERE table_schema = '${rolesOf(uuid).owner}';`;
    return Number((await this.#run(sql, signal))[0]?.[0]);
  }

  /** As the administrator, so that an app which has used up its connections still gets its backups. */
  dump(config: AddonConfig, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const url = mustUrl(config);
    return dumpDatabase(this.#tools(url), databaseOf(url), signal);
  }

  async count(config: AddonConfig, signal: AbortSignal): Promise<Counts> {
    const url = mustUrl(config);
    const database = databaseOf(url);
    using admin = await MysqlSession.open(this.#tools(url), signal);
    const tables = (await readTables(admin, database, signal)).filter(({ type }) => type !== 'SEQUENCE');
    const asked = tables.map(({ name }) => `SELECT COUNT(*) FROM ${quoteName(database)}.${quoteName(name)};`);
    const counts = await admin.query(asked.join('\n'), signal);
    return Object.fromEntries(tables.map(({ name }, at) => [name, Number(counts[at]?.[0])]));
  }

  restore(
    config: AddonConfig,
    dump: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    load: Load,
  ): Promise<readonly string[]> {
    const url = mustUrl(config);
    return loadDatabase(
      { ...load, tools: this.#tools(url), database: databaseOf(url), owner: loginOf(url) },
      dump,
      signal,
    );
  }

  async lastDump(
    { uuid }: { uuid: AddonId },
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array> | null> {
    const { owner, logins } = rolesOf(uuid);
    const sql = `${closeSql(logins)}SELECT 1 FROM information_schema.schemata WHERE schema_name = '${owner}';`;
    return (await this.#run(sql, signal)).length > 0 ? dumpDatabase(this.#tools(), owner, signal) : null;
  }

  async #run(sql: string, signal: AbortSignal): Promise<Rows> {
    using admin = await MysqlSession.open(this.#tools(), signal);
    return await admin.query(sql, signal);
  }

  #configOf(uuid: AddonId, user: string, generation: string): AddonConfig {
    const { host } = this.#server();
    return {
      DATABASE_URL: `mysql://${user}:${this.#secretFor(uuid, generation)}@${host}/${rolesOf(uuid).owner}`,
    };
  }

  /** @param addon an add-on's URL, which must lead to the provider's server */
  #tools(addon?: URL): DumpTools {
    const server = this.#server();
    if (addon !== undefined && addon.host !== server.host)
      throw new PlatformError(
        'conflict',
        `The database is on "${addon.host}", which is no longer the server of ${ID}`,
      );
    const dyno = this.#dynoAt(server);
    if (dyno !== null) return toolsIn(dyno, loginOf(server));
    throw new PlatformError('invalid_params', `The server of ${ID} is not an app of this cluster`, {
      hint: `An admin can have Kith run one: kith providers:run ${ID}`,
    });
  }

  #server(): URL {
    const server = URL.parse(this.#settings(ID)['server'] ?? '');
    if (server !== null) return server;
    throw new PlatformError('invalid_params', `${ID} has no server configured`, {
      hint: `An admin can have Kith run one: kith providers:run ${ID}`,
    });
  }
}

export function toolsIn(dyno: ServerDyno, admin: MysqlLogin): DumpTools {
  const run = (
    [program = '', ...front]: readonly string[],
    args: readonly string[],
    { user, password }: MysqlLogin,
  ): Promise<Running> =>
    dyno.start(program, [...front, ...CONNECT, `--user=${user}`, ...args], { MYSQL_PWD: password });
  return {
    start: (args, login) => run(['mariadb'], args, login ?? admin),
    startDump: (args, isSpooled) =>
      run([...(isSpooled ? ['sh', '-c', SPOOL, 'sh'] : BUFFERED), 'mariadb-dump'], args, admin),
  };
}

/** Sends only the password's hash, so that no log or error can show the password. */
export function openSql(user: string, password: string): string {
  const hashed = hash('sha1', hash('sha1', password, 'buffer')).toUpperCase();
  return `ALTER USER ${user} IDENTIFIED BY PASSWORD '*${hashed}' ACCOUNT UNLOCK;\n`;
}

export function closeSql(users: readonly string[]): string {
  return users.map((user) => `ALTER USER IF EXISTS ${user} ${LOCKED}; KILL USER ${user};\n`).join('');
}

/** With 0, only the server's own limit applies. */
function limitSql(uuid: AddonId, plan: string): string {
  const limit = Math.max(0, connectionsOf(plan));
  return `ALTER USER ${rolesOf(uuid).logins.join(', ')} WITH MAX_USER_CONNECTIONS ${limit};\n`;
}

export function loginOf({ username, password }: URL): MysqlLogin {
  return { user: decodeURIComponent(username), password: decodeURIComponent(password) };
}

function mustUrl({ DATABASE_URL = '' }: AddonConfig): URL {
  const url = URL.parse(DATABASE_URL);
  if (url !== null) return url;
  throw new PlatformError('unavailable', 'The database has no URL yet', {
    hint: 'Try again when `addons:info` shows it as provisioned',
  });
}
