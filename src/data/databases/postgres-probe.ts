import type { ServerFault } from '../../lib/reports/replica.ts';

export type Fault = { readonly fault: ServerFault; readonly problem: string };

export type ProbeRow = {
  readonly isCrowded: boolean;
  /** A file without which nobody can connect to one of the databases. */
  readonly missingFile: string | null;
  readonly hasNewBadPages: boolean;
  readonly isMarked: boolean;
  readonly hasLostPages: boolean;
};

/**
 * Writes nothing. It looks at the files of apps' databases instead of connecting to them, because an app could then
 * cause a failover through its own settings. `services/postgresql/pages` explains the `kith-pages` files.
 */
export const PROBE_QUERY = `
SELECT (SELECT count(*) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend' AND pid <> pg_backend_pid())
    >= current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int AS "isCrowded",
  (SELECT min(path) FROM pg_database, unnest('{PG_VERSION,pg_filenode.map}'::text[]) file, concat('base/', oid, '/', file) path
    WHERE datallowconn AND datconnlimit <> -2 AND dattablespace = 1663
      AND coalesce((pg_stat_file(path, true)).size, 0) = 0) AS "missingFile",
  ((SELECT extract(epoch FROM max(checksum_last_failure))::text FROM pg_stat_database)
    <> rtrim(coalesce(pg_read_file('kith-pages-cleared', 0, 100, true), ''), E'\\n')) IS TRUE AS "hasNewBadPages",
  (pg_stat_file('kith-pages-bad', true)).size IS NOT NULL AS "isMarked",
  ((pg_stat_file('kith-pages-bad', true)).size > 0) IS TRUE AS "hasLostPages"`;

/** PostgreSQL forgets its count in a crash. This also works on a standby, and with older scripts. */
export const MARK_BAD_PAGES = `COPY (SELECT WHERE false) TO PROGRAM 'touch kith-pages-bad && sync .'`;

const DAMAGED: Fault = {
  fault: 'damaged',
  problem: "Some pages of this copy fail their checksums or are missing. The server's log names them",
};
/** PostgreSQL refuses to touch a bad page or a missing file. It reuses lost pages, and the follower would repeat that. */
const LOST_PAGES: Fault = {
  fault: 'damaged',
  problem: "A file of this copy has lost pages. The server's log names it",
};
export const UNANSWERED: Fault = { fault: 'refuses', problem: 'The server does not answer new connections' };
const CROWDED: Fault = { fault: 'too_many_clients', problem: "All of the server's connections are in use" };

export function damageOfRow({ hasLostPages, hasNewBadPages, isMarked }: ProbeRow): Fault | null {
  if (hasLostPages) return LOST_PAGES;
  return hasNewBadPages || isMarked ? DAMAGED : null;
}

export function faultOfRow({ missingFile, isCrowded }: ProbeRow): Fault | null {
  if (missingFile === null) return isCrowded ? CROWDED : null;
  return { fault: 'refuses', problem: `A database takes no connections: its file ${missingFile} is missing` };
}

/**
 * Null for errors that load can cause, or that the other copy would have too, such as a wrong password.
 * @see https://www.postgresql.org/docs/15/errcodes-appendix.html
 */
export function faultOfError(code: string, message: string): Fault | null {
  if (code === '53300') return CROWDED;
  const problem = `The server refuses new connections: ${message}`;
  if (code === '53100' || code === '58030') return { fault: 'disk', problem };
  const isLocal = /^(58...|XX...|57P03|3D000|22023|42501|42809|ECONNREFUSED)$/.test(code);
  return isLocal ? { fault: 'refuses', problem } : null;
}

/** Whether the other copy could take the writes that this one cannot take safely. */
export function callsForSwitch(found: Fault | null): boolean {
  return found?.fault === 'disk' || found?.fault === 'refuses' || found === LOST_PAGES;
}
