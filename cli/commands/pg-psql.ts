import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtempDisposable, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { postgresEnvironment } from '../../src/data/databases/postgres-environment.ts';
import { addressOf, findDatabase, POSTGRESQL } from '../lib/data/databases/databases.ts';
import { defineCommand } from '../lib/line/command.ts';
import { needsDyno, runDatabaseClient, type DatabaseClient } from '../lib/data/databases/database-client.ts';
import { mustHaveFormat } from '../lib/data/databases/dump-format.ts';
import { fileReadBy, fileWrittenBy, findSqlFiles, packSqlFiles } from '../lib/data/databases/sql-files.ts';
import type { Context } from '../lib/line/context.ts';
import { fileError } from '../lib/line/file-error.ts';

/** In Docker, /tmp counts as memory, so the files go into the dyno's own folder. */
const UNPACK = ['mkdir -p ".sql$KITH_SQL_DIR"', 'tar -xmf - -C .sql', 'cd ".sql$KITH_SQL_DIR"'];

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  flags: {
    command: { short: 'c', value: 'SQL', summary: 'run this SQL and exit' },
    file: { short: 'f', value: 'FILE', summary: 'run this local SQL file and exit' },
  },
  details:
    "If Kith runs the server, `psql` runs in a one-off dyno. Otherwise your local `psql` is used and must be able to reach the server. A file goes on after a failed statement, and exits with 0. To stop there with status 3, add `-c '\\set ON_ERROR_STOP on'`.",
  examples: [
    'kith pg:psql -a blog',
    "kith pg:psql -a blog -c 'SELECT count(*) FROM posts'",
    'kith pg:psql -a blog -f schema.sql',
  ],
  async run(context) {
    const { api, args } = context;
    const { command, file } = context.flags;
    const addon = await findDatabase(context, POSTGRESQL, args.addon);
    const url = await addressOf(api, addon, POSTGRESQL);
    const client = {
      addon: addon.id,
      program: 'psql',
      args: command === undefined ? [] : ['-c', command],
      env: postgresEnvironment(url),
      mayReadFiles: file === undefined && (command === undefined || /^\\[ic!]/i.test(command)),
    };
    if (command !== undefined && needsDyno(context, url)) warnOfFiles(context, command);
    if (file === undefined) return runDatabaseClient(context, url, client);
    if (needsDyno(context, url)) return runFileOrPipe(context, url, client, file);
    return runDatabaseClient(context, url, { ...client, args: [...client.args, '-f', file] });
  },
});

/** Heroku runs `psql` locally, so its users expect a command's files to be local. */
function warnOfFiles(context: Context, command: string): void {
  const read = fileReadBy(command);
  if (read === null) return warnOfLostFile(context, command);
  context.screen.warn(
    `psql looks for "${read}" in the dyno. To read a local file, give it a relative path, and pipe the command into \`kith pg:psql -f - -a APP\``,
  );
}

function warnOfLostFile({ screen }: Context, command: string): void {
  const written = fileWrittenBy(command);
  if (written === null) return;
  screen.warn(
    `psql writes "${written}" in the dyno, so the file will be lost. To save rows locally, use \`\\copy … to stdout\` and redirect the output`,
  );
}

async function runFileOrPipe(
  context: Context,
  url: URL,
  client: DatabaseClient,
  file: string,
): Promise<number> {
  const path = resolve(context.world.cwd, file);
  const fail = (error: unknown): never => {
    throw fileError(path, error);
  };
  if (file !== '-' && (await stat(path).catch(fail)).isFile())
    return runFile(context, url, client, path, file);
  // A pipe can be read only once, and has no size.
  await using dir = await mkdtempDisposable(join(tmpdir(), 'kith-sql-'));
  const copy = join(dir.path, 'input');
  await pipeline(file === '-' ? context.world.stdin : createReadStream(path), createWriteStream(copy)).catch(
    fail,
  );
  return await runFile(context, url, client, copy, file);
}

/**
 * Uploads the whole file before `psql` starts. From a stream that breaks, `psql` would run the unfinished statement,
 * such as a DELETE without its WHERE.
 */
async function runFile(
  context: Context,
  url: URL,
  client: DatabaseClient,
  path: string,
  name: string,
): Promise<number> {
  const { world } = context;
  await mustHaveFormat(path, name, 'sql');
  const files = await findSqlFiles(path, world.cwd, (line) => warnOfLostFile(context, line));
  const errors: Error[] = [];
  const stdin = packSqlFiles(files, (error) => errors.push(error));
  const status = await runDatabaseClient(context, url, {
    ...client,
    args: [...client.args, '-f', relative(world.cwd, path)],
    env: { ...client.env, KITH_SQL_DIR: world.cwd },
    before: UNPACK,
    stdin,
  });
  if (errors[0] !== undefined) throw errors[0];
  return status;
}
