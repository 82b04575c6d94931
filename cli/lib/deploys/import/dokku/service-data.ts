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

export function redisData(host: DokkuHost, { service, database, inUse }: Located): SourceData {
  const open = (): Promise<RedisConsole> =>
    Promise.resolve(new RedisConsole(host.start('redis:connect', service), Number(database)));
  return connectedRedisData(Number(database), open, inUse.map(Number));
}
