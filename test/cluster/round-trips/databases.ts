/* Seeded PostgreSQL databases, which a test fills and reads as an app would. */
import { must, run } from '../../../scripts/lib/kith.ts';
import type { Random } from '../../sim/random.ts';

/** Two tenants' rows, which the policy shows only to a session that names one. */
const TENANTS = ['ann', 'bob'];
const FACTS = `
SELECT current_setting('search_path'), current_setting('timezone'), current_setting('statement_timeout');
SELECT oid, md5(lo_get(oid)) FROM pg_largeobject_metadata ORDER BY oid;
SELECT schemaname, sequencename, last_value FROM pg_sequences ORDER BY 1, 2;
SELECT count(*) FROM users WHERE email = 'ANN@EXAMPLE.COM';
${TENANTS.map((tenant) => `SET app.tenant = '${tenant}'; SELECT * FROM invoices ORDER BY id;`).join('\n')}
SELECT format('SELECT %L, t::text FROM %I.%I t ORDER BY 2', tablename, schemaname, tablename) FROM pg_tables
  WHERE schemaname NOT IN ('pg_catalog', 'information_schema') ORDER BY 1 \\gexec
`;

export async function sql(url: string, input: string): Promise<string> {
  const env = { PGCLIENTENCODING: 'UTF8' };
  return must(await run('psql', ['-qtAX', '-v', 'ON_ERROR_STOP=1', url], { input, env })).stdout;
}

export async function readDatabase(url: string): Promise<{ schema: string; facts: string }> {
  const { stdout } = must(await run('pg_dump', ['--schema-only', '--no-owner', '--no-privileges', url]));
  // Each dump has a random key in its lines for psql.
  const schema = stdout.replaceAll(/^(--|\\).*\n|^\n/gm, '');
  return { schema, facts: await sql(url, FACTS) };
}

export async function plantDatabase(url: string, random: Random): Promise<void> {
  const home = random.pick(['heroku_ext', 'extensions', '"Odd ""one"""'])!;
  const odd = random.pick(['"Order"', '"two\nlines"', '"größe; --"'])!;
  await sql(
    url,
    `SELECT current_database() AS db \\gset
    CREATE SCHEMA ${home};
    CREATE EXTENSION citext SCHEMA ${home};
    CREATE EXTENSION ${random.pick(['hstore', 'pg_trgm', 'pgcrypto'])};
    ALTER DATABASE :"db" SET search_path = "$user", public, ${home};
    ALTER DATABASE :"db" SET timezone = '${random.pick(['Europe/Berlin', 'Asia/Kolkata'])}';
    CREATE TABLE users (id serial PRIMARY KEY, email ${home}.citext UNIQUE, photo oid);
    INSERT INTO users (email, photo) VALUES ('Ann@example.com', ${largeObject(random)});
    CREATE TABLE ${odd} (id int GENERATED ALWAYS AS IDENTITY, owner int REFERENCES users, body bytea, said text);
    INSERT INTO ${odd} (owner, body, said)
      SELECT 1, sha256(n::text::bytea), E'\\\\.\\n\\t🦀' || n FROM generate_series(1, ${random.int(1, 300)}) n;
    CREATE TABLE invoices (id serial, tenant text, cents int);
    INSERT INTO invoices (tenant, cents) VALUES ${TENANTS.map((each) => `('${each}', ${random.int(1, 1e6)})`).join()};
    CREATE POLICY own ON invoices USING (tenant = current_setting('app.tenant', true));
    ALTER TABLE invoices ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
    CREATE VIEW emails AS SELECT email FROM users;`,
  );
}

/** Does what an app's next migration and a day's work would do. */
export async function changeDatabase(url: string, random: Random): Promise<void> {
  const mark = random.int(0, 1e9);
  const choices = [
    `CREATE SCHEMA later_${mark}; CREATE TYPE later_${mark}.mood AS ENUM ('good')`,
    `CREATE VIEW view_${mark} AS SELECT id FROM users`,
    `CREATE FUNCTION function_${mark}() RETURNS int RETURN 1`,
    `CREATE POLICY policy_${mark} ON invoices USING (false)`,
    `ALTER TABLE users ADD column_${mark} text`,
    `ALTER DATABASE :"db" SET statement_timeout = '${random.int(100, 999)}s'`,
    `ALTER DATABASE :"db" SET timezone = 'America/Lima'`,
    'CREATE EXTENSION IF NOT EXISTS ltree',
    'SELECT lo_unlink(min(oid)) FROM pg_largeobject_metadata',
    `SET app.tenant = 'bob'; UPDATE invoices SET cents = ${mark}`,
  ];
  await sql(
    url,
    `SELECT current_database() AS db \\gset
    CREATE TABLE later_${mark} (owner int REFERENCES users);
    INSERT INTO users (email, photo) VALUES ('${mark}@example.com', ${largeObject(random)});
    ${choices.filter(() => random.chance(0.6)).join(';\n')};`,
  );
}

function largeObject(random: Random): string {
  return `lo_from_bytea(0, repeat('${random.unit()}', ${random.int(1, 2_000)})::bytea)`;
}
