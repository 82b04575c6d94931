import { createWriteStream } from 'node:fs';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { TABLES_SQL, type Counts } from '../../../../../src/data/databases/data-counts.ts';
import { checkSurvey, scriptOf, SURVEY, type Survey } from '../postgres-data.ts';
import { connectedRedisData } from '../redis-data.ts';
import type { SourceData } from '../source.ts';
import type { DokkuHost } from './host.ts';
import { fromMagic, parseList } from './output.ts';
import { RedisConsole } from './redis-console.ts';

/** One database of a service. */
export type Located = {
  readonly service: string;
  /** A name without special characters, or Redis' number. */
  readonly database: string;
  /** Whether Dokku created it with the service. */
  readonly isMain: boolean;
  /** All databases of the service that some app names. */
  readonly inUse: readonly string[];
};

const BARE_OUTPUT =
  '\\set QUIET on\n\\set ON_ERROR_STOP on\n\\pset format unaligned\n\\pset tuples_only on\n';
const COUNT_SQL = `SELECT format('SELECT json_build_array(%L::text, count(*)) FROM ONLY %s', name, name) FROM (${TABLES_SQL}) t \\gexec\n`;
const DATABASES_SQL = "SELECT datname FROM pg_database WHERE NOT datistemplate AND datname <> 'postgres';\n";
/** MySQL's client prints a header above each result, and escapes tabs and line breaks. Hex survives that. */
const MYSQL_TABLES_SQL =
  "SELECT HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED');\n";
const MYSQL_PROGRAMS_SQL = `SELECT routine_name FROM information_schema.routines WHERE routine_schema = DATABASE()
UNION ALL SELECT event_name FROM information_schema.events WHERE event_schema = DATABASE();\n`;
const DUMP_MAGIC = Buffer.from('PGDMP');

export function postgresData(host: DokkuHost, { service, database, isMain, inUse }: Located): SourceData {
  const start = BARE_OUTPUT + (isMain ? '' : `\\connect "${database}"\n`);
  const query = (sql: string): Promise<string> =>
    text(host.start('postgres:connect', service).send(start + sql));
  const survey = async (): Promise<Survey> =>
    JSON.parse(await query(`SELECT to_json(s) FROM (${SURVEY}) s;\n`));
  const dump = isMain
    ? ['postgres:export', service]
    : ['postgres:enter', service, 'pg_dump', '--format=custom', '--username=postgres', database];
  const save = (archive: string): Promise<void> =>
    pipeline(fromMagic(host.start(...dump).send(''), DUMP_MAGIC), createWriteStream(archive));
  return {
    kind: 'postgresql',
    open: async () => scriptOf(await survey(), process.env, save),
    count: async (): Promise<Counts> =>
      Object.fromEntries(parseList(await query(COUNT_SQL)).map((row) => JSON.parse(row))),
    check: async () => [
      ...(await checkSurvey(await survey(), process.env)),
      ...parseList(await query(DATABASES_SQL))
        .filter((other) => !inUse.includes(other))
        .map((other) => `The database "${other}" is not copied, because no config var has its URL`),
    ],
  };
}

/** The plugins `mysql` and `mariadb` export only the database that they created. */
export function mysqlData(host: DokkuHost, plugin: string, { service, isMain }: Located): SourceData | null {
  if (!isMain) return null;
  const lines = async (sql: string): Promise<readonly string[]> =>
    parseList(await text(host.start(`${plugin}:connect`, service).send(`SET NAMES utf8mb4;\n${sql}`)));
  return {
    kind: 'mysql',
    open: () => Promise.resolve(host.start(`${plugin}:export`, service).send('')),
    async count(): Promise<Counts> {
      const tables = (await lines(MYSQL_TABLES_SQL))
        .slice(1)
        .map((hex) => Buffer.from(hex, 'hex').toString());
      const queries = tables.map((name) => `SELECT COUNT(*) AS n FROM \`${name.replaceAll('`', '``')}\`;\n`);
      const counts = (await lines(queries.join(''))).filter((line) => line !== 'n');
      return Object.fromEntries(tables.map((name, index) => [name, Number(counts[index])]));
    },
    async check() {
      const names = (await lines(MYSQL_PROGRAMS_SQL)).slice(1);
      return names.length === 0
        ? []
        : [`Dokku's export leaves out these routines and events: ${names.join(', ')}`];
    },
  };
}

export function redisData(host: DokkuHost, { service, database, inUse }: Located): SourceData {
  const open = (): Promise<RedisConsole> =>
    Promise.resolve(new RedisConsole(host.start('redis:connect', service), Number(database)));
  return connectedRedisData(Number(database), open, inUse.map(Number));
}
