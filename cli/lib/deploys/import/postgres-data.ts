import { createReadStream } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Client } from 'pg';
import { AnsweringSocket } from '../../../../outside/answering-socket.ts';
import { countRows } from '../../../../src/data/databases/data-counts.ts';
import { ANY_TARGET, planLoad } from '../../../../src/data/databases/postgres-load.ts';
import { NAME, settingsSql, unquoted } from '../../../../src/data/databases/postgres-settings.ts';
import { joined } from '../../../../src/lib/collections/peek.ts';
import {
  openDump,
  SCRIPT_START,
  SETTINGS_COMMENT,
} from '../../../../src/data/databases/postgres-contents.ts';
import { postgresEnvironment } from '../../../../src/data/databases/postgres-environment.ts';
import { ALLOWED_EXTENSIONS } from '../../../../src/data/databases/postgres-extensions.ts';
import { databaseStatement, SOURCE_COMMENT } from '../../../../src/data/databases/postgres-locale.ts';
import { messageOf } from '../../../../src/errors.ts';
import { CliError } from '../../line/cli-error.ts';
import type { World } from '../../line/world.ts';
import { portableScript } from './postgres-script.ts';
import { programOutput } from './program-output.ts';
import type { SourceData } from './source.ts';
import { scratchFolder } from '../../scratch-folder.ts';

export type Survey = {
  major: number;
  follower: boolean;
  path: string;
  extensions: string[];
  /** What only a superuser or another role can have, each as `KIND NAME`. */
  unportable: string[];
};

const DEBIAN = '/usr/lib/postgresql';
const CONNECT_MS = 15_000;
const QUERY_MS = 3_600_000;
/** Servers before 13 lack the column `trusted`. */
export const SURVEY = `SELECT current_setting('server_version_num')::int / 10000 AS major,
  pg_is_in_recovery() AS follower,
  current_setting('search_path') AS path,
  ARRAY(SELECT name::text FROM pg_available_extension_versions v
    WHERE installed AND superuser AND to_jsonb(v) ->> 'trusted' = 'false' AND name <> 'pg_stat_statements') AS extensions,
  ARRAY(SELECT 'event trigger ' || evtname FROM pg_event_trigger WHERE evtfoid::regproc::text !~ '^_heroku'
    UNION ALL SELECT 'publication ' || pubname FROM pg_publication WHERE puballtables
    UNION ALL SELECT format('policy %s for %s', polname, role::regrole) FROM pg_policy JOIN pg_class c ON c.oid = polrelid,
      unnest(polroles) role WHERE role NOT IN (0, relowner)) AS unportable`;

/** Reads a hosted PostgreSQL database over TLS, with this computer's `pg_dump`. */
export function postgresData(url: URL, env: World['env']): SourceData {
  return {
    kind: 'postgresql',
    open: () => Promise.resolve(dump(url, env)),
    count: () => connected(url, (client) => countRows((sql) => client.query(sql))),
    check: async () => checkSurvey(await survey(url), env),
  };
}

/** Throws if this computer cannot read the server's archives, and returns warnings for the plan. */
export async function checkSurvey(
  { major, follower, extensions, unportable }: Survey,
  env: World['env'],
): Promise<readonly string[]> {
  await toolsFolder(major, env);
  return [
    ...(follower ? ['This follower becomes a separate database that receives no updates'] : []),
    ...extensions
      .filter((name) => !ALLOWED_EXTENSIONS.includes(name))
      .map((name) => `The copy fails until a superuser creates the extension ${name} in the new database`),
    ...extensions
      .filter((name) => name === 'postgis' || name === 'vector')
      .map((name) => `The server here needs the extension ${name}, which the stack debian-13 has`),
    ...unportable.map((what) => `The ${what} is left out, because it requires a superuser`),
  ];
}

async function* dump(url: URL, env: World['env']): AsyncGenerator<Uint8Array> {
  yield* scriptOf(await survey(url), env, (archive, tools) => {
    // The user's own PG variables and ~/.postgresql are meant for other servers.
    const login = {
      PATH: env['PATH'],
      HOME: dirname(archive),
      ...postgresEnvironment(url),
      PGSSLMODE: 'require',
    };
    const flags = ['--format=custom', '--no-password', '--lock-wait-timeout=60s', '--exclude-schema=_heroku'];
    return text(programOutput(join(tools, 'pg_dump'), [...flags, `--file=${archive}`], login));
  });
}

/** Yields the archive that `save` writes as SQL, because an older server's `pg_restore` cannot read a newer archive. */
export async function* scriptOf(
  { major, path }: Survey,
  env: World['env'],
  save: (archive: string, tools: string) => Promise<unknown>,
): AsyncGenerator<Uint8Array> {
  const tools = await toolsFolder(major, env);
  using scratch = scratchFolder();
  const archive = join(scratch.path, 'archive');
  await save(archive, tools);
  const { contents, head, tail } = await openDump(createReadStream(archive));
  const entries = contents?.entries ?? [];
  // Apps find the extensions in `heroku_ext` through the search path, which may be their role's.
  const schemas = Buffer.from(path).toString('latin1').match(new RegExp(NAME, 'g')) ?? ['""'];
  const { edit, added, settings } = planLoad(entries, { ...ANY_TARGET, resets: true, isOwn: false }, [
    { role: null, name: 'search_path', values: schemas.map(unquoted) },
  ]);
  const flags = ['--no-owner', '--no-privileges', '--no-tablespaces', '--single-transaction', '--file=-'];
  // Tells the peer how the source sorts text.
  yield Buffer.from(`${SCRIPT_START}${SOURCE_COMMENT}${databaseStatement(entries)}\n`);
  yield Buffer.from(
    `${SETTINGS_COMMENT}${Buffer.from(settingsSql(settings), 'latin1').toString('base64')}\n`,
  );
  const input = joined(contents?.edited(edit, added) ?? head, tail);
  yield* portableScript(programOutput(join(tools, 'pg_restore'), flags, { PATH: env['PATH'] }, input));
}

/** @returns an empty string for the PATH */
async function toolsFolder(major: number, env: World['env']): Promise<string> {
  const versions = await readdir(DEBIAN).catch(() => []);
  for (const folder of [...versions.map((version) => join(DEBIAN, version, 'bin')), '']) {
    const version = await text(programOutput(join(folder, 'pg_dump'), ['--version'], env)).catch(() => '');
    if (Number(/\d+/.exec(version)?.[0]) >= major) return folder;
  }
  throw new CliError(`Copying the database needs pg_dump ${major} or newer on this computer`, {
    hint: `Install postgresql-client-${major}: see https://www.postgresql.org/download/`,
  });
}

function survey(url: URL): Promise<Survey> {
  return connected(url, async (client) => (await client.query(SURVEY)).rows[0] as Survey);
}

async function connected<T>(url: URL, work: (client: Client) => Promise<T>): Promise<T> {
  const address = new URL(url);
  address.search = 'sslmode=require&uselibpqcompat=true';
  const driver = await import('pg');
  const client = new driver.Client({
    connectionString: address.href,
    connectionTimeoutMillis: CONNECT_MS,
    query_timeout: QUERY_MS,
    stream: () => new AnsweringSocket(),
  });
  // The pending query rejects anyway.
  client.on('error', () => {});
  try {
    await client.connect();
    await client.query('SET statement_timeout = 0');
    return await work(client);
  } catch (cause) {
    const hint = 'Run the import on a computer that can reach the server';
    throw new CliError(`Cannot read PostgreSQL at "${url.host}": ${messageOf(cause)}`, { hint, cause });
  } finally {
    await client.end();
  }
}
