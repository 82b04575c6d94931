import type { LocalPeer } from '../../interfaces/local-peer.ts';
import { attachmentVars } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';

export type VarOpener = Pick<LocalPeer, 'open'>;

const HOST_VAR = /(?:DB|DATABASE|POSTGRES|PG|SQL|MONGO).*(?:HOST|HOSTNAME|SERVER|ADDR|ADDRESS)$/i;
/** A URL, the form of Go's MySQL driver, and those of libpq and .NET. */
const ADDRESSES = [
  /^(?:jdbc:)?(?:postg|pgsql|mysql|mariadb|mongodb|mssql|sqlserver|libsql|cockroach|clickhouse|couchdb|neo4j)[\w+]*:\/\/(?:.*@)?([^/?;]+)/i,
  /@tcp\(([^)]+)\)/,
  /^(?=.*\b(?:dbname|database)=).*\b(?:host|server)=([^\s;]+)/is,
];

/**
 * The name of a config var that leads to a database which is neither an add-on nor one of these apps. No restore point
 * has that data.
 */
export function outsideDatabase(view: View, apps: readonly App[], peer: VarOpener): string | null {
  const services = apps.flatMap(({ group }) => group?.services.flatMap(({ names }) => names) ?? []);
  const inside = new Set(['', 'localhost', '127.0.0.1', ...services]);
  for (const app of apps) {
    const managed = attachmentVars(view, app);
    for (const [key, { value }] of app.config) {
      if (value === null || managed.has(key)) continue;
      try {
        if (!inside.has(hostIn(key, peer.open(app.id, key, value)))) return key;
      } catch {
        // This host lacks the key, so the var may hold anything.
        return key;
      }
    }
  }
  return null;
}

/** Empty for a Unix socket, and for a var that names no database. */
function hostIn(key: string, value: string): string {
  const found = ADDRESSES.map((form) => form.exec(value)?.[1]).find((each) => each !== undefined);
  return (found ?? (HOST_VAR.test(key) ? value : ''))
    .replace(/^\w+:\/\//, '')
    .replace(/[:/].*/s, '')
    .toLowerCase();
}
