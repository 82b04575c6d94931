import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtempDisposable, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, posix, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { postgresEnvironment } from '../../src/data/databases/postgres-environment.ts';
import { addressOf, findDatabase, POSTGRESQL } from '../lib/data/databases/databases.ts';
import { defineCommand } from '../lib/line/command.ts';
import { needsDyno, runDatabaseClient, type DatabaseClient } from '../lib/data/databases/database-client.ts';
import { mustHaveFormat } from '../lib/data/databases/dump-format.ts';
import {
  fileReadBy,
  fileWrittenBy,
  findSqlFiles,
  packSqlFiles,
  type SqlFiles,
} from '../lib/data/databases/sql-files.ts';
import { mustBeUtf8 } from '../lib/data/databases/must-be-utf8.ts';
import type { Context } from '../lib/line/context.ts';
import { fileError } from '../lib/line/file-error.ts';
import type { Pair } from '../../src/lib/text/overridden.ts';
import { portablePath } from '../lib/portable-path.ts';

/** In Docker, /tmp counts as memory, so the files go into the dyno's own folder. */
const UNPACK = ['mkdir -p ".sql$KITH_SQL_DIR"', 'tar -xmf - -C .sql', 'cd ".sql$KITH_SQL_DIR"'];

/** A command that only prepares the session. */
const SETTING = /^\s*(?:\\p?set|\\timing|set)\b[^;]*(?:;\s*)?$/i;

type Step = { readonly flag: '-c' | '-f'; readonly text: string };

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  flags: {
    command: { kind: 'list', short: 'c', value: 'SQL', summary: 'run this SQL and exit' },
    file: { kind: 'list', short: 'f', value: 'FILE', summary: 'run this local SQL file and exit' },
  },
  details:
    "If Kith runs the server, `psql` runs in a one-off dyno. Otherwise your local `psql` is used and must be able to reach the server. A file goes on after a failed statement, and exits with 0. To stop there with status 3, add `-c '\\set ON_ERROR_STOP on'`. If you repeat -c or -f, they run in order, in one session, and the first error ends it.",
  examples: [
    'kith pg:psql -a blog',
    "kith pg:psql -a blog -c 'SELECT count(*) FROM posts'",
    'kith pg:psql -a blog -f schema.sql',
    'kith pg:psql -a blog -f copy.sql -f delete.sql',
  ],
  async run(context) {
    const { api, args } = context;
    const { command: commands, file: files } = context.flags;
    const addon = await findDatabase(context, POSTGRESQL, args.addon);
    const url = await addressOf(api, addon, POSTGRESQL);
    const steps = stepsOf(context.given);
    const client = {
      addon: addon.id,
      program: 'psql',
      // By itself, psql would go on to a DELETE after the COPY before it has failed, and exit with 0.
      args: commands.length > 1 || files.length > 1 ? ['-v', 'ON_ERROR_STOP=1'] : [],
      env: postgresEnvironment(url),
      mayReadFiles:
        files.length === 0 && (commands.length === 0 || commands.some((each) => /^\\[ic!]/i.test(each))),
    };
    if (needsDyno(context, url)) {
      for (const command of commands) warnOfFiles(context, command);
      if (files.length > 0) return uploadAndRun(context, url, client, steps);
    }
    const words = steps.flatMap(({ flag, text }) => [flag, text]);
    return runDatabaseClient(context, url, { ...client, args: [...client.args, ...words] });
  },
});

/** In the order of the line. Scripts rely on `-f FILE -c '\set …'` to apply the setting to the file. */
function stepsOf(given: readonly Pair[]): readonly Step[] {
  const steps = given.flatMap(([flag, text]): readonly Step[] =>
    flag === 'command' || flag === 'file' ? [{ flag: flag === 'file' ? '-f' : '-c', text }] : [],
  );
  const [first, last, ...others] = steps;
  const isSetLate =
    others.length === 0 && first?.flag === '-f' && last?.flag === '-c' && SETTING.test(last.text);
  return isSetLate ? steps.toReversed() : steps;
}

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

/**
 * Uploads all files before `psql` starts. From a stream that breaks, `psql` would run the unfinished statement, such as
 * a DELETE without its WHERE.
 */
async function uploadAndRun(
  context: Context,
  url: URL,
  client: DatabaseClient,
  steps: readonly Step[],
): Promise<number> {
  const { world } = context;
  await using pipes = new AsyncDisposableStack();
  const args = [...client.args];
  const files: SqlFiles[] = [];
  const dir = portablePath(world.cwd);
  for (const { flag, text } of steps) {
    if (flag === '-c') {
      args.push(flag, text);
      continue;
    }
    if (text === '-' && world.stdin.readableEnded) continue;
    const path = await regularFile(context, text, pipes);
    await mustHaveFormat(path, text, 'sql');
    files.push(await findSqlFiles(path, world.cwd, (line) => warnOfLostFile(context, line)));
    args.push(flag, posix.relative(dir, portablePath(path)));
  }
  await mustBeUtf8(files.flatMap((each) => [...each.values()].map(({ path }) => path)));
  const errors: Error[] = [];
  const status = await runDatabaseClient(context, url, {
    ...client,
    args,
    env: { ...client.env, KITH_SQL_DIR: dir },
    before: UNPACK,
    stdin: packSqlFiles(new Map(files.flatMap((each) => [...each])), (error) => errors.push(error)),
  });
  if (errors[0] !== undefined) throw errors[0];
  return status;
}

/** The file's path. A pipe can be read only once and has no size, so it is copied into a folder that `pipes` removes. */
async function regularFile({ world }: Context, file: string, pipes: AsyncDisposableStack): Promise<string> {
  const path = resolve(world.cwd, file);
  const fail = (error: unknown): never => {
    throw fileError(path, error);
  };
  if (file !== '-' && (await stat(path).catch(fail)).isFile()) return path;
  const copy = join(pipes.use(await mkdtempDisposable(join(tmpdir(), 'kith-sql-'))).path, 'input');
  await pipeline(file === '-' ? world.stdin : createReadStream(path), createWriteStream(copy)).catch(fail);
  return copy;
}
