import { namesDatabase } from '../../../../src/deploys/builds/postdeploy.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { realName } from '../../../../src/lib/settings/dotted-names.ts';
import type { ConfigVars } from '../config-vars.ts';

/** Texts of the original, and what the copy has in their place. */
export type Replacements = ReadonlyMap<string, string>;

/** A shorter user or database name, such as "app", could be any word. */
const UNIQUE_CHARS_MIN = 16;
const ENGINE =
  'postgres(?:ql)?|postgis|mysql2?|mariadb|trilogy|redis|valkey|mongo(?:db)?|mssql|sqlserver|oracle|clickhouse|cockroachdb|amqp';
const DATABASE_SCHEME = new RegExp(`(?:^|\\+)(?:${ENGINE}|pgsql|psql|ecto)s?(?:\\+|$)`, 'i');
const FILE_SCHEME = /^(?:file|sqlite|spatialite|unix)/i;
/** A URL's scheme, host and port. Go's driver for MySQL and Oracle's for Java have no scheme. */
const ADDRESS =
  /(?:(?<![\w+])([\w+]+):\/\/(?:[^/\s]*@)?|@tcp\(|:thin:[^@\s]*@\/*)(\[[^\]]*\]|[^/:?;,)\s]+)(:\d+)?/g;
/** As in libpq's, PDO's and .NET's connection strings. */
const HOST_FIELD = /(?:^|[\s;:?&])(?:host|server|data source(?=.*initial catalog))=(?:tcp:)?([\w.-]+)/gi;
const HOST_VAR = new RegExp(
  `(?:^|_)(?:db|database|pg|${ENGINE}|postgresdb)_*(?:connection_*)?(?:host(?:name)?|server|addr(?:ess)?)$`,
  'i',
);
const WORDPRESS_ADDRESS =
  "if (isset($_SERVER['HTTP_HOST'])) foreach (['WP_HOME', 'WP_SITEURL'] as $kith) defined($kith) || define($kith, (empty($_SERVER['HTTPS']) ? 'http://' : 'https://') . $_SERVER['HTTP_HOST']);";

/** Covers the usual ways to take an add-on's URL apart: another scheme, or a var for each field. */
export function addonReplacements(original: string, copy: string): readonly (readonly [string, string])[] {
  const [from, to] = [URL.parse(original), URL.parse(copy)];
  const partsOf = ({ username, password, host, pathname }: URL): readonly string[] => [
    `${username}:${password}@${host}${pathname}`,
    `${password}@${host}${pathname}`,
    host,
    username,
    password,
    pathname.slice(1),
  ];
  const others = to === null ? [] : partsOf(to);
  const parts = from === null ? [] : partsOf(from).map((part, at) => [part, others[at] ?? part] as const);
  return [[original, copy] as const, ...parts].filter(
    ([before, after]) => before.length >= UNIQUE_CHARS_MIN && before !== after,
  );
}

/** The longest text wins, and no replacement is replaced again. */
export function repoint(text: string, replacements: Replacements): string {
  if (replacements.size === 0) return text;
  const texts = [...replacements.keys()].sort((a, b) => b.length - a.length);
  const pattern = new RegExp(texts.map((each) => each.replaceAll(/[^\w]/g, '\\$&')).join('|'), 'g');
  return text.replaceAll(pattern, (found) => replacements.get(found) ?? found);
}

export function repointVars(vars: ConfigVars, replacements: Replacements): ConfigVars {
  return Object.fromEntries(Object.entries(vars).map(([key, value]) => [key, repoint(value, replacements)]));
}

/**
 * The vars that name a database outside the copy.
 * @param own the copy's service names, and its places on `kith.internal` with their ports
 */
export function outsideDatabases(vars: ConfigVars, own: readonly string[]): readonly string[] {
  const inside = new Set([
    'localhost',
    '127.0.0.1',
    '[::1]',
    '0.0.0.0',
    ...own.map((name) => name.toLowerCase()),
  ]);
  const isOutside = (host: string, port = ''): boolean =>
    host === INTERNAL_HOST && port === ''
      ? !own.some((place) => place.startsWith(`${INTERNAL_HOST}:`))
      : !inside.has(host.toLowerCase()) && !inside.has(host + port);
  const isNamed = ([stored, value]: readonly [string, string]): boolean => {
    const key = realName(stored).replaceAll('.', '_');
    const isAddress = namesDatabase(key, value);
    const isOfDatabase = (scheme?: string): boolean =>
      scheme === undefined || DATABASE_SCHEME.test(scheme) || (isAddress && !FILE_SCHEME.test(scheme));
    const [, host, port] = (HOST_VAR.test(key) ? /^([\w.-]+)(:\d+)?$/.exec(value.trim()) : null) ?? [];
    const isDsn = isAddress || /\b(?:dbname|database|initial catalog)=/i.test(value);
    return (
      (host !== undefined && isOutside(host, port)) ||
      value
        .matchAll(ADDRESS)
        .some(([, scheme, each = '', number]) => isOfDatabase(scheme) && isOutside(each, number)) ||
      (isDsn && value.matchAll(HOST_FIELD).some(([, each = '']) => isOutside(each)))
    );
  };
  return Object.entries(vars)
    .filter(isNamed)
    .map(([key]) => key);
}

/** WordPress keeps its address in its database, and would send a copy's visitors to the original. */
export function withOwnAddress(vars: ConfigVars, image: string | null): ConfigVars {
  const { WORDPRESS_CONFIG_EXTRA: extra = '' } = vars;
  if (image === null || !/(?:^|\/)wordpress(?:[:@]|$)/.test(image) || extra.includes('WP_HOME')) return vars;
  return { ...vars, WORDPRESS_CONFIG_EXTRA: `${extra}\n${WORDPRESS_ADDRESS}`.trim() };
}
