/* The config vars of a MySQL add-on. It stores only its URL, and the vars for frameworks derive from that. */
import { ENGINES } from './engines.ts';

/** Laravel reads the first six, and WordPress's image the others. */
const PARTS: Readonly<Record<string, (url: URL) => string>> = {
  DB_CONNECTION: () => 'mysql',
  DB_HOST: ({ hostname }) => hostname,
  DB_PORT: ({ port }) => port || '3306',
  DB_DATABASE: databaseOf,
  DB_USERNAME: ({ username }) => decodeURIComponent(username),
  DB_PASSWORD: ({ password }) => decodeURIComponent(password),
  WORDPRESS_DB_HOST: ({ host }) => host,
  WORDPRESS_DB_NAME: databaseOf,
  WORDPRESS_DB_USER: ({ username }) => decodeURIComponent(username),
  WORDPRESS_DB_PASSWORD: ({ password }) => decodeURIComponent(password),
};

/** The attachment that yields the var of each of Heroku's add-ons, such as `JAWSDB_URL`. */
const ATTACHMENTS: ReadonlyMap<string, string> = new Map([
  ['jawsdb', 'JAWSDB'],
  ['jawsdb-maria', 'JAWSDB_MARIA'],
  ['cleardb', 'CLEARDB_DATABASE'],
]);

/** The vars that an app gets beside `DATABASE_URL`. */
export function mysqlVars(url: URL): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(PARTS).map(([name, part]) => [name, part(url)]));
}

/** The names of `mysqlVars` for an app's main database, and none for any other attachment. */
export function partNames(service: string, attachment: string): readonly string[] {
  return service === ENGINES.mysql.provider && attachment === 'DATABASE' ? Object.keys(PARTS) : [];
}

/**
 * The attachment names to try for a MySQL add-on, best first.
 * @param asked the plan as the user named it, such as `jawsdb:kitefin`
 */
export function mysqlAttachmentNames(asked: string): readonly string[] {
  const named = ATTACHMENTS.get(asked.split(':')[0] ?? '');
  return named === undefined ? ['DATABASE', 'MYSQL'] : [named];
}

export function databaseOf({ pathname }: URL): string {
  return decodeURIComponent(pathname.slice(1));
}
