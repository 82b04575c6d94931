import { resolves } from '../../../../outside/resolves.ts';
import { countKeys, type Counts } from '../../../../src/data/databases/data-counts.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AddonId } from '../../../../src/ids.ts';
import type {
  AddonConfig,
  AddonService,
  BuiltInProvider,
  ProviderSettings,
  Rotation,
} from '../../../../src/interfaces/addon-provider.ts';
import { dumpRedis } from '../../../../src/data/databases/redis-dump.ts';
import {
  labelPassword,
  parsePasswordLabel,
  type PasswordLabel,
} from '../../../../src/lib/databases/redis/password.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import type { AddressHere } from '../address-here.ts';
import { databaseIn, providerIdOf } from '../../../../src/data/databases/redis/database-zero.ts';
import { claim, claimAlone, databaseOf, release } from './redis-databases.ts';
import { dumpKeys, restoreKeys } from './redis-dump.ts';
import { replayDump } from './redis-replay.ts';
import { sendUsersToFollower } from './replica/users.ts';
import { RedisServer, type RedisAdmin } from './redis-server.ts';
import { FIRST_GENERATION, type SecretMaker } from '../secret-maker.ts';
import { dataMiB, REDIS_PLANS } from '../../../../src/data/databases/redis/plans.ts';
import { moveKeys, refuseIfLasting } from './move-keys.ts';

const ID = 'kith-redis';

const SERVICE: AddonService = {
  id: ID,
  name: 'Kith Redis',
  prefix: 'REDIS',
  configVars: ['REDIS_URL'],
  plans: REDIS_PLANS.map(({ name, humanName, size }) => ({
    name,
    humanName,
    description: `Up to ${dataMiB(size)} MiB of data`,
    cents: 0,
  })),
  isBuiltIn: true,
};

/**
 * Allows all commands except those that reach other databases or expose server-wide state, such as functions and client
 * key tracking. `setUser` allows SELECT again, for the user's database only.
 */
const RIGHTS = [
  '~*',
  '&*',
  '+@all',
  '-@dangerous',
  '-@admin',
  '-select',
  '-move',
  '-copy',
  '-swapdb',
  '-function',
  '-script|flush',
  '-script|kill',
  '-script|debug',
  '-client|tracking',
  '-memory',
  '+memory|usage',
  '+info',
  '+keys',
  '+flushdb',
  '+sort',
];

/** Returns the URL of an add-on's extra server, or null if the add-on is on the provider's. */
type ExtraUrl = (uuid: AddonId, providerUrl: string) => string | null;

/** Gives each add-on a database and a user on its server, which `agent-redis-servers.ts` has prepared. */
export class Redis implements BuiltInProvider {
  readonly service = SERVICE;
  readonly settingHints = { server: 'redis://:PASSWORD@HOST:6379, for a user with full permissions' };
  readonly #settings: ProviderSettings;
  readonly #secretFor: SecretMaker;
  readonly #here: AddressHere;
  readonly #extraUrl: ExtraUrl;

  constructor(
    settings: ProviderSettings,
    secretFor: SecretMaker,
    here: AddressHere,
    extraUrl: ExtraUrl = () => null,
  ) {
    this.#extraUrl = extraUrl;
    this.#settings = settings;
    this.#secretFor = secretFor;
    this.#here = here;
  }

  async provision({ uuid }: { uuid: AddonId }, signal: AbortSignal) {
    const server = this.#server(uuid);
    const user = usersOf(uuid)[0];
    const secret = this.#secretFor(uuid, FIRST_GENERATION);
    const { id, config, isKept } = await server.with(signal, async (admin) => {
      mustBeNewEnough(String(await admin.send('INFO', 'server')), server.url);
      const label = { user, database: await claim(admin, uuid), wasPlain: false };
      return {
        id: providerIdOf(uuid, label.database),
        config: await setUser(server, admin, label, secret),
        isKept: await keepUsers(admin),
      };
    });
    const message = isKept
      ? null
      : 'This server keeps users in memory only. Give it an `aclfile` or a writable config file';
    return { state: 'provisioned', id, config, message, logDrainUrl: null } as const;
  }

  /** Nothing to do: a plan is the size of the server's dyno. */
  async changePlan() {
    return { config: null, message: null };
  }

  async deprovision({ uuid }: { uuid: AddonId }, signal: AbortSignal): Promise<void> {
    await this.#server(uuid).with(signal, async (admin) => {
      await release(admin, uuid, () => admin.send('ACL', 'DELUSER', ...usersOf(uuid)));
      await keepUsers(admin);
    });
  }

  /**
   * Creates the add-on's other user with a new password. The current user works until `endOthers`, so no dyno is locked
   * out, even if this peer dies in between.
   */
  async rotate({ uuid, config, generation }: Rotation, signal: AbortSignal): Promise<AddonConfig> {
    const server = this.#server(uuid);
    const [first, second] = usersOf(uuid);
    const next = usernameOf(config) === first ? second : first;
    const wasPlain = beganPlain(config);
    return server.with(signal, async (admin) => {
      // The server may have been restored from a backup that is older than the add-on.
      if (URL.parse(config['REDIS_URL'] ?? '')?.pathname === '' && (await databaseOf(admin, uuid)) === null)
        await claimAlone(admin, uuid, 0);
      const label = { user: next, database: await claim(admin, uuid), wasPlain };
      const rotated = await setUser(server, admin, label, this.#secretFor(uuid, generation));
      await keepUsers(admin);
      return rotated;
    });
  }

  /** Deletes the user that the config no longer uses. */
  async endOthers({ uuid, config }: Omit<Rotation, 'generation'>, signal: AbortSignal): Promise<void> {
    const used = usernameOf(config);
    const users: readonly string[] = usersOf(uuid);
    // If the config names neither user, we cannot know which one is in use.
    if (!users.includes(used)) return;
    await this.#server(uuid).with(signal, async (admin) => {
      await admin.send('ACL', 'DELUSER', ...users.filter((user) => user !== used));
      await keepUsers(admin);
    });
  }

  async dump(config: AddonConfig, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const { server, database } = this.#asUser(config);
    // Reports an unreachable server before the first byte.
    await this.count(config, signal);
    return server.reading(signal, async function* (client) {
      await client.send('SELECT', database);
      yield* dumpRedis((...words) => client.sendBytes(...words), Date.now);
    });
  }

  restore(config: AddonConfig, dump: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    const { server, database } = this.#asUser(config);
    return server.with(signal, async (client) => {
      await client.send('SELECT', database);
      await replayDump(client, dump);
    });
  }

  async count(config: AddonConfig, signal: AbortSignal): Promise<Counts> {
    const { server, database } = this.#asUser(config);
    return countKeys(
      String(await server.with(signal, (client) => client.send('INFO', 'keyspace'))),
      Number(database),
    );
  }

  async lastDump(
    { uuid }: { uuid: AddonId },
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array> | null> {
    const server = this.#server(uuid);
    const found = await server.with(signal, async (admin) => {
      const database = await databaseOf(admin, uuid);
      await disable(admin, usersOf(uuid));
      if (database === null) return null;
      await admin.send('SELECT', database);
      return Number(await admin.send('DBSIZE')) === 0 ? null : database;
    });
    if (found === null) return null;
    return server.reading(signal, async function* (admin) {
      await admin.send('SELECT', found);
      yield* dumpKeys(admin);
    });
  }

  refill({ uuid }: { uuid: AddonId }, dump: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    return this.#server(uuid).with(signal, async (admin) => {
      await admin.send('SELECT', String(await claim(admin, uuid)));
      // Remove keys left by an interrupted attempt.
      await admin.send('FLUSHDB');
      await restoreKeys(admin, dump);
    });
  }

  /** Disables the login in `config`, and copies the add-on's keys. A rotation on either server lets apps in again. */
  copyTo(
    target: RedisServer,
    { uuid, config }: Omit<Rotation, 'generation'>,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#server(uuid).whileAnswering(signal, (from) => {
      const lockOut = async (): Promise<void> => {
        // A server with a full disk could not let the apps in again. It rejects PING too.
        await from.send('PING');
        if (!(await keepUsers(from)) || !(await disable(from, [usernameOf(config)])))
          throw new PlatformError('invalid_params', 'The old Redis server cannot write to its disk');
      };
      return target.whileAnswering(signal, (to) =>
        moveKeys({ uuid, from, to, lockOut }).catch(refuseIfLasting),
      );
    });
  }

  /** Uploaded commands run with the add-on's rights, never the administrator's. */
  #asUser({ REDIS_URL = '' }: AddonConfig): { readonly server: RedisServer; readonly database: string } {
    const server = new RedisServer(REDIS_URL, this.#here);
    return { server, database: databaseIn(server.url) };
  }

  #server(uuid: AddonId): RedisServer {
    const first = this.#settings(ID)['server'];
    const server = this.#extraUrl(uuid, first ?? '') ?? first;
    if (server !== undefined) return new RedisServer(server, this.#here);
    throw new PlatformError('invalid_params', `${ID} has no server configured`, {
      hint: `An admin can set one (kith providers:set ${ID} server) or have Kith run one: kith providers:run ${ID}`,
    });
  }
}

/**
 * Requires Redis 7, because older versions lack ACL rules for individual subcommands.
 * @param info the output of `INFO server`, in which Valkey reports itself as Redis 7
 * @throws PlatformError `invalid_params`
 */
export function mustBeNewEnough(info: string, { host }: URL): void {
  const version = /^redis_version:(\S+)/m.exec(info)?.[1] ?? '';
  if (!/^[0-6]\./.test(version)) return;
  throw new PlatformError(
    'invalid_params',
    `The Redis server at "${host}" is older than 7: it runs ${version}`,
    {
      hint: 'Install Redis 7 or newer, or Valkey; or have Kith run one: kith providers:run kith-redis',
    },
  );
}

async function setUser(
  server: RedisServer,
  admin: RedisAdmin,
  label: PasswordLabel,
  secret: string,
): Promise<{ readonly REDIS_URL: string }> {
  const { user, database } = label;
  // Only Kith's routers read the label.
  const password = server.url.hostname === INTERNAL_HOST ? labelPassword(label, secret) : secret;
  await allowUser(admin, user, password, database);
  return { REDIS_URL: server.addressOf(user, password, database) };
}

export async function allowUser(
  admin: RedisAdmin,
  user: string,
  password: string,
  database: number,
): Promise<void> {
  await admin.send('ACL', 'SETUSER', user, 'reset', 'on', `>${password}`, ...RIGHTS, `+select|${database}`);
}

/** Saves the users to the server's ACL file or config file. Returns whether they will survive a restart. */
export async function keepUsers(admin: RedisAdmin): Promise<boolean> {
  for (const words of [
    ['ACL', 'SAVE'],
    ['CONFIG', 'REWRITE'],
  ]) {
    const isDone = await resolves(admin.send(...words));
    if (!isDone) continue;
    await sendUsersToFollower(admin);
    return true;
  }
  return false;
}

/** Also closes their connections. Returns what `keepUsers` does. */
export async function disable(admin: RedisAdmin, users: readonly string[]): Promise<boolean> {
  const known = (await admin.send('ACL', 'USERS')) as readonly string[];
  for (const user of users.filter((each) => known.includes(each))) {
    await admin.send('ACL', 'SETUSER', user, 'off');
    await admin.send('CLIENT', 'KILL', 'USER', user);
  }
  return keepUsers(admin);
}

function beganPlain({ REDIS_URL = '' }: AddonConfig): boolean {
  return parsePasswordLabel(URL.parse(REDIS_URL)?.password ?? '')?.wasPlain ?? true;
}

export function usersOf(uuid: AddonId): readonly [string, string] {
  const name = `kith_${uuid.replaceAll('-', '')}`;
  return [`${name}_a`, `${name}_b`];
}

function usernameOf({ REDIS_URL = '' }: AddonConfig): string {
  return URL.canParse(REDIS_URL) ? new URL(REDIS_URL).username : '';
}
