/** How much of an archive's start `afterLoad` needs. */
export const ARCHIVE_HEAD_BYTES = 64 * 1024;

const ENTRY = 'DATABASE PROPERTIES';
/** A sign byte and four bytes. */
const INT_BYTES = 5;
/** `pg_dump` quotes each value. */
const SETTING = /^ALTER DATABASE (?:"(?:[^"]|"")*"|\S+) SET (\S+) TO ((?:'[^']*'|[^';])*);$/gm;
/** Roles do not move, and the old database may have been made read-only for the move. */
const LEFT_OUT = /^"?(role|default_transaction_read_only)"?$/;

/**
 * SQL to run after loading a custom archive into an existing database. It copies the database's settings, such as its
 * time zone, which `pg_restore` applies only to a database that it creates. It also gathers statistics, without which
 * the first queries would get bad plans.
 */
export function afterLoad(head: Buffer): string {
  const changes = ['RESET ALL', ...databaseSettings(head).map((setting) => `SET ${setting}`)];
  const statements = changes.map((change) => {
    const text = `convert_from(decode('${Buffer.from(change).toString('hex')}', 'hex'), 'UTF8')`;
    return `EXECUTE format('ALTER DATABASE %I ', current_database()) || ${text}`;
  });
  // This server may not know a setting, or may reserve it for superusers.
  const tried = [...statements, 'ANALYZE'].map(
    (statement) => `DO $$ BEGIN ${statement}; EXCEPTION WHEN OTHERS THEN NULL; END $$;\n`,
  );
  return `\nSET client_min_messages = error;\n${tried.join('')}`;
}

/**
 * Each as `NAME TO VALUE`. An entry of the archive has its tag and its type, a section number, and then its SQL.
 * @see WriteToc in PostgreSQL's src/bin/pg_dump/pg_backup_archiver.c
 */
export function databaseSettings(head: Buffer): readonly string[] {
  const type = Buffer.concat([Buffer.from([0, ENTRY.length, 0, 0, 0]), Buffer.from(ENTRY)]);
  const found = head.indexOf(type);
  const start = found + type.length + 2 * INT_BYTES;
  if (found < 0 || start > head.length) return [];
  const sql = head.toString('utf8', start, start + head.readUInt32LE(start - INT_BYTES + 1));
  return [...sql.matchAll(SETTING)]
    .filter(([, name = '']) => !LEFT_OUT.test(name))
    .map(([, name, value]) => `${name} TO ${value}`);
}
