/* The database servers that Kith runs. Code asks an engine's entry for whatever differs between them. */
import { OLDEST_FORMAT } from '../../ledger/format.ts';
import type { Engine } from '../../ledger/volumes/roles-types.ts';

export type DatabaseEngine = Engine | 'mysql';

/** A built-in provider whose server Kith can run as an app. Its source is in `services/ENGINE`. */
export type ServerKind = {
  readonly title: string;
  /** The add-ons' service, and the default name of the server's app. */
  readonly provider: string;
  /** The prefix of its CLI commands. */
  readonly topic: string;
  /** The command that opens its shell. */
  readonly shellCommand: string;
  /** Whether every app's stack has that shell's program. Otherwise only the server's slug has it. */
  readonly hasShellInStack: boolean;
  /** The add-on's var that holds its URL. */
  readonly configVar: string;
  readonly urlScheme: string;
  /** The port of a URL that names none. */
  readonly defaultPort: number;
  /** What follows the port in the administrator's URL. */
  readonly adminPath: string;
  /** The file ending of a dump, without the dot. */
  readonly dumpEnding: string;
  /** Whether its add-ons are dumped one by one, for backups and for the trash. */
  readonly hasDumpBackups: boolean;
  /** The Debian package of the server. */
  readonly package: string;
  /** Where the start script looks for the server on a host without Docker, as a glob. */
  readonly programs: string;
  /** The stack lacks it, so its build fetches the packages that `services/ENGINE/packages` lists. */
  readonly isFetched: boolean;
  /** Whether its start script takes the data to a newer version. There is no way back. */
  readonly upgradesItself: boolean;
  /** Whether a server's copy has every acknowledged write. */
  readonly losesNoWrites: boolean;
  /** The format that the cluster needs for it. */
  readonly format: number;
} & (
  | { readonly engine: Engine; readonly replicates: true }
  /**
   * Has no follower. Its volume gets a live copy and is backed up like any other. The provider's name is sealed, so the
   * presence of `markVar` tells the view what the app is.
   */
  | { readonly engine: Exclude<DatabaseEngine, Engine>; readonly replicates: false; readonly markVar: string }
);

export const ENGINES = {
  postgresql: {
    engine: 'postgresql',
    title: 'PostgreSQL',
    provider: 'kith-postgresql',
    topic: 'pg',
    shellCommand: 'pg:psql',
    hasShellInStack: true,
    configVar: 'DATABASE_URL',
    urlScheme: 'postgres',
    defaultPort: 5432,
    adminPath: '/postgres',
    dumpEnding: 'dump',
    hasDumpBackups: true,
    package: 'postgresql',
    programs: '/usr/{lib/postgresql/*/,pgsql-*/,local/pgsql/,local/,}bin/postgres',
    isFetched: false,
    upgradesItself: false,
    losesNoWrites: true,
    format: OLDEST_FORMAT,
    replicates: true,
  },
  redis: {
    engine: 'redis',
    title: 'Redis',
    provider: 'kith-redis',
    topic: 'redis',
    shellCommand: 'redis:cli',
    hasShellInStack: true,
    configVar: 'REDIS_URL',
    urlScheme: 'redis',
    defaultPort: 6379,
    adminPath: '',
    dumpEnding: 'resp',
    hasDumpBackups: false,
    package: 'redis-server',
    programs: '/usr/{local/,}bin/{redis,valkey}-server',
    isFetched: false,
    upgradesItself: false,
    losesNoWrites: false,
    format: OLDEST_FORMAT,
    replicates: true,
  },
  mysql: {
    engine: 'mysql',
    title: 'MySQL',
    provider: 'kith-mysql',
    topic: 'mysql',
    shellCommand: 'mysql:cli',
    hasShellInStack: false,
    configVar: 'DATABASE_URL',
    urlScheme: 'mysql',
    defaultPort: 3306,
    adminPath: '',
    dumpEnding: 'sql',
    hasDumpBackups: true,
    package: 'mariadb-server',
    programs: '/usr/{local/,}{sbin,bin,libexec}/mariadbd',
    isFetched: true,
    upgradesItself: true,
    losesNoWrites: false,
    format: 24,
    replicates: false,
    markVar: 'KITH_MYSQL',
  },
} as const satisfies { readonly [Name in DatabaseEngine]: ServerKind & { readonly engine: Name } };

export const ALL_ENGINES: readonly ServerKind[] = Object.values(ENGINES);
export const DATABASE_ENGINES = Object.keys(ENGINES) as readonly DatabaseEngine[];

/** The entry of an add-on service. Null for other providers. */
export function serverKind(provider: string | null): ServerKind | null {
  return ALL_ENGINES.find((kind) => kind.provider === provider) ?? null;
}

export function dumpEndingOf(provider: string): string {
  return serverKind(provider)?.dumpEnding ?? 'dump';
}

export function hasDumpBackups(provider: string | undefined): boolean {
  return serverKind(provider ?? null)?.hasDumpBackups === true;
}

/** Whether a server can have a follower. The ledger knows only these engines. */
export function replicates(engine: DatabaseEngine): engine is Engine {
  return ENGINES[engine].replicates;
}
