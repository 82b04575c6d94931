import { ENGINES } from '../../../../../src/lib/databases/engines.ts';
import { mysqlVars, partNames } from '../../../../../src/lib/databases/mysql-vars.ts';
import { partsOfAddons } from '../map-config.ts';
import type { SourceAddon, SourceApp, SourceData } from '../source.ts';
import type { DokkuHost } from './host.ts';
import { parseList, parseReport, wordsOf } from './output.ts';
import { RemoteError } from './remote-program.ts';
import { mysqlData, postgresData, redisData, type Located } from './service-data.ts';

type Config = SourceApp['config'];
type Service = { readonly plugin: Plugin; readonly name: string; readonly dsn: URL };
/** A config var with the URL of one of a service's databases. */
type Reference = { readonly key: string; readonly url: URL; readonly database: string };

type Plugin = {
  readonly name: string;
  readonly databaseOf: (url: URL) => string;
  /** Null if the plugin cannot dump that database. */
  readonly dataOf: (host: DokkuHost, located: Located) => SourceData | null;
};

export type Services = {
  readonly addons: readonly SourceAddon[];
  /** Has a URL for each attachment. */
  readonly config: Config;
  /** The config vars that will point to an add-on. */
  readonly replaced: readonly string[];
};

const PLUGINS: readonly Plugin[] = [
  { name: 'postgres', databaseOf: (url) => url.pathname.slice(1), dataOf: postgresData },
  {
    name: 'redis',
    databaseOf: (url) => String(Number(url.searchParams.get('db') ?? url.pathname.slice(1))),
    dataOf: redisData,
  },
  ...['mysql', 'mariadb'].map((name): Plugin => ({
    name,
    databaseOf: (url) => url.pathname.slice(1),
    dataOf: (host, located) => mysqlData(host, name, located),
  })),
];
/** Safe as an argument of `pg_dump` and in a command of `psql`. */
const DATABASE_NAME = /^(?!NaN$)\w[\w.-]*$/;

/**
 * The databases that an app uses in its linked services. Each becomes an add-on, because apps often
 * keep a queue in a second database of a service, or share a service without sharing data.
 */
export async function readServices(
  host: DokkuHost,
  hostId: string,
  app: string,
  own: Config,
): Promise<Services> {
  const addons: SourceAddon[] = [];
  const config = { ...own };
  const replaced: string[] = [];
  for (const plugin of PLUGINS) {
    for (const name of parseList(await host.runIfKnown(`${plugin.name}:app-links`, app))) {
      const info = parseReport(await host.run(`${plugin.name}:info`, name));
      const service = { plugin, name, dsn: new URL(info.get('dsn') ?? '') };
      const others = wordsOf(info.get('links')).filter((other) => other !== app);
      const used = await databasesOfApps(host, service, others);
      used.set(app, databasesIn(own, service));
      const inUse = [...used.values()].flat();
      for (const database of databasesIn(own, service)) {
        const isMain = database === plugin.databaseOf(service.dsn);
        const data = plugin.dataOf(host, { service: name, database, isMain, inUse });
        if (data === null) continue;
        const title = isMain ? name : `${name}/${database}`;
        const references = referencesIn(own, service).filter((each) => each.database === database);
        const attached = attachedUrls(service, title, references, (each) => takesOtherVars(data, each, own));
        const users = [...used.keys()].filter((user) => used.get(user)?.includes(database)).toSorted();
        Object.assign(config, attached);
        replaced.push(...references.map(({ key }) => key));
        addons.push({
          id: `${hostId}:${plugin.name}:${title}`,
          name: title,
          plan: plugin.name,
          // Dokku's services have no owner, and all of their apps must agree on one.
          owner: users[0] ?? app,
          sharedWith: users.filter((other) => other !== app),
          attachments: Object.keys(attached).map((key) => key.slice(0, -'_URL'.length)),
          data,
        });
      }
    }
  }
  return { addons, config, replaced: [...replaced, ...partsOfAddons(addons)] };
}

async function databasesOfApps(
  host: DokkuHost,
  service: Service,
  apps: readonly string[],
): Promise<Map<string, readonly string[]>> {
  const used = new Map<string, readonly string[]>();
  for (const app of apps) {
    try {
      used.set(app, databasesIn(await host.config(app), service));
    } catch (error) {
      if (!(error instanceof RemoteError)) throw error;
      // A link can outlive its app. An app that this user may not read could write to the main database.
      if (!error.said.includes('does not exist')) used.set(app, databasesIn({}, service));
    }
  }
  return used;
}

/** A linked app without any URL gets the main database. */
function databasesIn(config: Config, service: Service): readonly string[] {
  const named = new Set(referencesIn(config, service).map(({ database }) => database));
  return named.size > 0 ? [...named].toSorted() : [service.plugin.databaseOf(service.dsn)];
}

function referencesIn(config: Config, { plugin, name, dsn }: Service): readonly Reference[] {
  const hostnames = [dsn.hostname, `dokku.${plugin.name}.${name}`];
  return Object.entries(config).flatMap(([key, value]) => {
    const url = URL.parse(value);
    if (url === null || !hostnames.includes(url.hostname)) return [];
    const database = plugin.databaseOf(url);
    return DATABASE_NAME.test(database) ? [{ key, url, database }] : [];
  });
}

/**
 * The config vars that an attachment can set. Others, such as those with the scheme `postgresql:`, become copies of an
 * attachment's URL, so there must be one.
 */
function attachedUrls(
  { plugin, dsn }: Service,
  title: string,
  references: readonly Reference[],
  isUnfit: (reference: Reference) => boolean,
): Config {
  const fitting = references
    .filter((each) => !isUnfit(each))
    .filter(({ key, url }) => /^[A-Z][A-Z0-9_]*_URL$/.test(key) && url.protocol === dsn.protocol);
  if (fitting.length > 0) return Object.fromEntries(fitting.map(({ key, url }) => [key, url.href]));
  const key = `${plugin.name}_${title}_URL`.toUpperCase().replaceAll(/\W/g, '_');
  return { [key]: (references[0]?.url ?? dsn).href.replace(/^[^:]+:/, dsn.protocol) };
}

/** Whether that attachment would replace vars such as `DB_HOST` that describe another database. */
function takesOtherVars({ kind }: SourceData, { key, url }: Reference, config: Config): boolean {
  return partNames(ENGINES[kind].provider, key.replace(/_URL$/, '')).some((part) => {
    const host = config[part.replace(/[A-Z]+$/, 'HOST')]?.replace(/:\d+$/, '');
    return part in config && host !== url.hostname && config[part] !== mysqlVars(url)[part];
  });
}
