/** Rows by `SCHEMA.TABLE`. Redis has `keys` and, if known, `permanent keys`. */
export type Counts = Readonly<Record<string, number>>;

/** Lists tables by quoted name. Partitions count singly. Tables of extensions and of Heroku are not copied. */
export const TABLES_SQL = `SELECT format('%I.%I', nspname, relname) AS name
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind = 'r' AND nspname !~ '^(pg_|information_schema$|_heroku$)'
AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
ORDER BY 1`;

const PERMANENT = 'permanent keys';

/** @param countHidden counts a table in another way, or returns null */
export async function countRows(
  query: (sql: string) => Promise<{ readonly rows: readonly Record<string, string>[] }>,
  countHidden?: (table: string) => Promise<number> | null,
): Promise<Counts> {
  const counts: Record<string, number> = {};
  for (const { name = '' } of (await query(TABLES_SQL)).rows)
    counts[name] =
      (await countHidden?.(name)) ??
      Number((await query(`SELECT count(*) FROM ONLY ${name}`)).rows[0]?.['count']);
  return counts;
}

/** @param info the output of Redis' `INFO keyspace` */
export function countKeys(info: string, database: number): Counts {
  const [, keys = 0, expiring = 0] =
    new RegExp(`^db${database}:keys=(\\d+),expires=(\\d+)`, 'm').exec(info) ?? [];
  return { keys: Number(keys), [PERMANENT]: Number(keys) - Number(expiring) };
}

/** Describes each count that differs. Keys can expire during a copy, so only permanent ones must match. */
export function countDifferences(source: Counts, copy: Counts): readonly string[] {
  const mayExpire = PERMANENT in source || copy[PERMANENT] !== copy['keys'];
  return Object.entries(source)
    .filter(([name, count]) => copy[name] !== count && !(name === 'keys' && mayExpire))
    .map(([name, count]) => `${name}: ${count} at the source, ${copy[name] ?? 'missing'} here`);
}

/** `rows: 12, tables: 3` or `keys: 7`. */
export function describeCounts(counts: Counts): string {
  if ('keys' in counts) return `keys: ${counts['keys']}`;
  const tables = Object.values(counts);
  return `rows: ${tables.reduce((sum, rows) => sum + rows, 0)}, tables: ${tables.length}`;
}
