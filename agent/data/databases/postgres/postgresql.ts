import type { ConnectionsResource } from '../../../../src/api/addons/connection.ts';
import { countRows, type Counts } from '../../../../src/data/databases/data-counts.ts';
import { connectionsOf, DATABASE_PLANS } from '../../../../src/data/databases/postgres-plans.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { OWN_DUMP } from '../../../../src/interfaces/addon-provider.ts';
import type { AddonId } from '../../../../src/ids.ts';
import type {
  AddonConfig,
  AddonService,
  BuiltInProvider,
  ConnectionEnding,
  Load,
  ProviderSettings,
  Rotation,
} from '../../../../src/interfaces/addon-provider.ts';
import type { AddressHere } from '../address-here.ts';
import { endConnections, findShortage, limitConnections, listConnections } from './postgres-connections.ts';
import { dropDatabase, makeDatabase, spareOf } from './postgres-databases.ts';
import { dumpDatabase, type PostgresPlace } from './postgres-programs.ts';
import {
  dropLeftovers,
  endLogin,
  existing,
  makeLogin,
  makeRole,
  mustBeAble,
  rolesOf,
  usernameOf,
} from './postgres-roles.ts';
import { findHiddenTable, PostgresServer } from './postgres-server.ts';
import { FIRST_GENERATION, type SecretMaker } from '../secret-maker.ts';
import type { ServerDynoAt } from '../server-dyno.ts';
import { lockOutLogins } from './postgres-lock-out.ts';
import type { OutliersResource, PostgresResource } from '../../../../src/api/addons/postgres.ts';

const ID = 'kith-postgresql';
const COUNT_MS = 3_600_000;
const HIDDEN_TABLES = `SELECT format('%I.%I', nspname, relname) AS name FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind = 'r' AND relforcerowsecurity AND row_security_active(c.oid)`;
const STATISTICS_MS = 5_000;
const OTHER_ORDER = `This database does not sort text as en_US.UTF-8 does. For later ones, an admin can update the server: kith providers:run ${ID}. Your own server needs that locale, or PostgreSQL 15`;

const SERVICE: AddonService = {
  id: ID,
  name: 'Kith PostgreSQL',
  prefix: 'DATABASE',
  configVars: ['DATABASE_URL'],
  plans: DATABASE_PLANS,
  isBuiltIn: true,
};

/**
 * Gives each add-on a database and roles on a PostgreSQL server that an admin configures.
 *
 * The administrator role need not be a superuser: CREATEROLE and CREATEDB are enough. It joins every role it creates,
 * which lets it manage their objects and close their connections. (Since PostgreSQL 16, creating a role grants only the
 * right to join it.)
 */
export class Postgresql implements BuiltInProvider {
  readonly service = SERVICE;
  readonly settingHints = {
    server: 'postgres://ADMIN:PASSWORD@HOST:5432/postgres, for a role that can create roles and databases',
  };
  readonly #settings: ProviderSettings;
  readonly #secretFor: SecretMaker;
  readonly #here: AddressHere;
  readonly #dynoAt: ServerDynoAt;

  constructor(
    settings: ProviderSettings,
    secretFor: SecretMaker,
    here: AddressHere,
    dynoAt: ServerDynoAt = () => null,
  ) {
    this.#settings = settings;
    this.#secretFor = secretFor;
    this.#here = here;
    this.#dynoAt = dynoAt;
  }

  async provision({ uuid, plan }: { uuid: AddonId; plan: string }, signal: AbortSignal) {
    const server = this.#server();
    const { owner, logins } = rolesOf(uuid);
    const password = this.#secretFor(uuid, FIRST_GENERATION);
    const message = await this.#create({ uuid, plan }, { username: logins[0], password }, signal);
    const config = { DATABASE_URL: server.addressOf(logins[0], password, owner) };
    return { state: 'provisioned', id: uuid, config, message, logDrainUrl: null } as const;
  }

  async revive(
    request: { uuid: AddonId; plan: string; config: AddonConfig },
    signal: AbortSignal,
  ): Promise<void> {
    const { logins } = rolesOf(request.uuid);
    const username = logins[1] === usernameOf(request.config) ? logins[1] : logins[0];
    const password = decodeURIComponent(mustUrl(request.config['DATABASE_URL']).password);
    await this.#create(request, { username, password }, signal);
  }

  /** Creates the database and its roles unless they exist, and enables the login. Returns warnings for the user. */
  async #create(
    { uuid, plan }: { uuid: AddonId; plan: string },
    { username, password }: { username: string; password: string },
    signal: AbortSignal,
  ): Promise<string | null> {
    const server = this.#server();
    const { owner, logins } = rolesOf(uuid);
    return server.alone(uuid, signal, async (client) => {
      await mustBeAble(client, server);
      await makeRole(client, owner);
      await makeLogin(client, owner, username, password);
      await limitConnections(client, logins, connectionsOf(plan));
      const sortsAsUsual = await makeDatabase(client, server, owner);
      const warnings = [sortsAsUsual ? null : OTHER_ORDER, await findShortage(client)];
      return warnings.filter((warning) => warning !== null).join('. ') || null;
    });
  }

  async lockOut(addons: readonly AddonId[], signal: AbortSignal): Promise<void> {
    const { url, dyno } = this.#place(this.#server().url);
    if (dyno == null)
      throw new PlatformError('conflict', `${ID} no longer uses a server that Kith runs`, {
        hint: `Run \`kith providers:run ${ID}\` first`,
      });
    await lockOutLogins(dyno, url, addons, signal);
  }

  async changePlan({ uuid, plan }: { uuid: AddonId; plan: string }, signal: AbortSignal) {
    return this.#server().alone(uuid, signal, async (client) => {
      await limitConnections(client, rolesOf(uuid).logins, connectionsOf(plan));
      return { config: null, message: await findShortage(client) };
    });
  }

  async bytes(uuid: AddonId, signal: AbortSignal): Promise<number> {
    const { rows } = await this.#server().with(signal, (client) =>
      client.query('SELECT pg_database_size($1::name) AS bytes', [rolesOf(uuid).owner]),
    );
    return Number(rows[0].bytes);
  }

  connections(uuid: AddonId, signal: AbortSignal): Promise<ConnectionsResource> {
    return this.#server().with(signal, (client) => listConnections(client, rolesOf(uuid).logins));
  }

  async inspect(uuid: AddonId, signal: AbortSignal): Promise<PostgresResource> {
    const { inspectDatabase } = await import('./postgres-statistics.ts');
    return this.#server(STATISTICS_MS).with(signal, (client) => inspectDatabase(client, uuid));
  }

  async outliers(uuid: AddonId, resets: boolean, signal: AbortSignal): Promise<OutliersResource> {
    const { readOutliers } = await import('./postgres-statistics.ts');
    return this.#server(STATISTICS_MS).with(signal, (client) => readOutliers(client, uuid, resets));
  }

  endConnections(uuid: AddonId, ending: ConnectionEnding, signal: AbortSignal): Promise<readonly number[]> {
    return this.#server().with(signal, (client) => endConnections(client, rolesOf(uuid).logins, ending));
  }

  async deprovision({ uuid }: { uuid: AddonId }, signal: AbortSignal): Promise<void> {
    const server = this.#server();
    const { owner, logins } = rolesOf(uuid);
    const roles = await server.alone(uuid, signal, async (client) => {
      const found = await existing(client, [...logins, owner]);
      for (const role of found) await client.query(`ALTER ROLE ${role} NOLOGIN`);
      for (const database of [owner, spareOf(owner)]) await dropDatabase(client, database);
      return found;
    });
    if (roles.length === 0) return;
    await dropLeftovers(server, roles, signal);
    await server.alone(uuid, signal, (client) => client.query(`DROP ROLE IF EXISTS ${roles.join(', ')}`));
  }

  /**
   * Enables the unused login with a new password. The current login works until `endOthers`, so no dyno is locked out,
   * even if this peer dies in between.
   */
  async rotate({ uuid, config, generation }: Rotation, signal: AbortSignal): Promise<AddonConfig> {
    const server = this.#server();
    const { owner, logins } = rolesOf(uuid);
    const next = logins[0] === usernameOf(config) ? logins[1] : logins[0];
    const password = this.#secretFor(uuid, generation);
    await server.alone(uuid, signal, (client) => makeLogin(client, owner, next, password));
    return { DATABASE_URL: server.addressOf(next, password, owner) };
  }

  /** Disables the login that the config no longer uses, and reassigns its objects to the owner role. */
  async endOthers({ uuid, config }: Omit<Rotation, 'generation'>, signal: AbortSignal): Promise<void> {
    const server = this.#server();
    const { owner, logins } = rolesOf(uuid);
    const used = usernameOf(config);
    // If the config names neither login, we cannot know which one is in use.
    if (!logins.includes(used)) return;
    const others = logins.filter((login) => login !== used);
    await server.alone(uuid, signal, async (client) => {
      for (const login of await existing(client, others)) await endLogin(client, login);
    });
    await server.with(
      signal,
      async (client) => {
        const found = await existing(client, others);
        if (found.length > 0) await client.query(`REASSIGN OWNED BY ${found.join(', ')} TO ${owner}`);
      },
      owner,
    );
  }

  async dump({ DATABASE_URL }: AddonConfig, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const url = mustUrl(DATABASE_URL);
    const admin = this.#serverAt(url);
    if (admin === null) return dumpWhole(this.#place(url), signal);
    // A busy app must still get its backups, and its limits do not apply to the administrator.
    const asAdmin = this.#place(admin.urlOf(url.pathname.slice(1)));
    // Ask first, because a refused login would count as an incident of the app.
    const used = await admin
      .with(signal, (client) => listConnections(client, [url.username]))
      .catch(() => null);
    const isFull = used?.limit != null && used.connections.length >= used.limit;
    if (isFull || (await findHiddenTable(this.#here(url), signal)) !== undefined)
      return dumpWhole(asAdmin, signal);
    return dumpDatabase(this.#place(url), signal).catch((error: unknown) => {
      if (!/too many connections/.test(String(error))) throw error;
      return dumpWhole(asAdmin, signal);
    });
  }

  count({ DATABASE_URL }: AddonConfig, signal: AbortSignal): Promise<Counts> {
    const url = mustUrl(DATABASE_URL);
    const reader = this.#serverAt(url)?.urlOf(url.pathname.slice(1)) ?? url;
    const countHidden = async (table: string): Promise<number> => {
      await mustSeeAll(this.#here(reader), signal);
      return new PostgresServer(reader.href, this.#here, COUNT_MS).with(signal, async (client) => {
        await client.query("SET row_security = off; SET client_encoding = 'SQL_ASCII'");
        // To plan a SELECT, the administrator would run the app's functions. The driver discards the rows.
        return (await client.query(`COPY ${table} TO STDOUT`)).rowCount ?? 0;
      });
    };
    return new PostgresServer(url.href, this.#here, COUNT_MS).with(signal, async (client) => {
      const hidden = new Set((await client.query(HIDDEN_TABLES)).rows.map(({ name }) => name));
      await client.query("SET lock_timeout = '10s'; RESET search_path");
      return countRows(
        (sql) => client.query(sql),
        (table) => (hidden.has(table) ? countHidden(table) : null),
      );
    });
  }

  async restore(
    { DATABASE_URL }: AddonConfig,
    dump: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    load: Load,
  ): Promise<readonly string[]> {
    const url = mustUrl(DATABASE_URL);
    const { restoreAddon } = await import('./postgres-restore.ts');
    return await restoreAddon({ ...load, place: this.#place(url), admin: this.#serverAt(url) }, dump, signal);
  }

  /** Disables both logins, then dumps as the administrator, which is a member of all the add-on's roles. */
  async lastDump(
    { uuid }: { uuid: AddonId },
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array> | null> {
    const server = this.#server();
    const { owner, logins } = rolesOf(uuid);
    const isThere = await server.alone(uuid, signal, async (client) => {
      for (const login of await existing(client, logins)) await endLogin(client, login);
      const { rows } = await client.query('SELECT 1 FROM pg_database WHERE datname = $1', [owner]);
      return rows.length > 0;
    });
    return isThere ? dumpWhole(this.#place(server.urlOf(owner)), signal) : null;
  }

  async refill(
    { config }: { config: AddonConfig },
    dump: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    await this.restore(config, dump, signal, OWN_DUMP);
  }

  #place(url: URL): PostgresPlace {
    return { url: this.#here(url), dyno: this.#dynoAt(url) };
  }

  /** Null if the URL names another server than the provider's. */
  #serverAt({ host }: URL): PostgresServer | null {
    return URL.parse(this.#settings(ID)['server'] ?? '')?.host === host ? this.#server() : null;
  }

  #server(statementMs?: number): PostgresServer {
    const { server } = this.#settings(ID);
    if (server !== undefined) return new PostgresServer(server, this.#here, statementMs);
    throw new PlatformError('invalid_params', `${ID} has no server configured`, {
      hint: `An admin can set one (kith providers:set ${ID} server) or have Kith run one: kith providers:run ${ID}`,
    });
  }
}

/** `pg_dump` would fail at a hidden table, after the response has begun and can no longer tell why. */
async function dumpWhole(place: PostgresPlace, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
  await mustSeeAll(place.url, signal);
  return dumpDatabase(place, signal);
}

async function mustSeeAll(url: URL, signal: AbortSignal): Promise<void> {
  const table = await findHiddenTable(url, signal);
  if (table === undefined) return;
  const role = decodeURIComponent(url.username);
  throw new PlatformError(
    'invalid_params',
    `Cannot read the table ${table}: row security hides rows from the role "${role}"`,
    { hint: `As a superuser of that server, run: ALTER ROLE "${role}" BYPASSRLS` },
  );
}

function mustUrl(text: string | undefined): URL {
  if (text !== undefined && URL.canParse(text)) return new URL(text);
  throw new PlatformError('unavailable', 'The database has no URL yet', {
    hint: 'Try again when `addons:info` shows it as provisioned',
  });
}
