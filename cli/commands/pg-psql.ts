import { ENGINES } from '../../src/lib/databases/engines.ts';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtempDisposable, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { isAbsolute, join, posix, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { postgresEnvironment } from '../../src/data/databases/postgres-environment.ts';
import { addressOf, findDatabase } from '../lib/data/databases/databases.ts';
import { defineCommand } from '../lib/line/command.ts';
import { needsDyno, runDatabaseClient, type DatabaseClient } from '../lib/data/databases/database-client.ts';
import { mustHaveFormat } from '../lib/data/databases/dump-format.ts';
import {
  fileCopiedBy,
  fileReadBy,
  findFilesOf,
  findSqlFiles,
  packSqlFiles,
  type SqlFiles,
} from '../lib/data/databases/sql-files.ts';
import {
  cannotRead,
  cannotWrite,
  copyToFile,
  lostOutput,
  NO_WRITES,
  SURVIVE_WRITES,
  untilFileNamed,
  WROTE_STATUS,
} from '../lib/data/databases/psql-files.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { terminalOf } from '../lib/line/terminal.ts';
import { mustBeUtf8 } from '../lib/data/databases/must-be-utf8.ts';
import type { Context } from '../lib/line/context.ts';
import { fileError } from '../lib/line/file-error.ts';
import type { Pair } from '../../src/lib/text/overridden.ts';
import { portablePath } from '../lib/portable-path.ts';

/** In Docker, /tmp counts as memory, so the files go into the dyno's own folder. */
const UNPACK = ['mkdir -p ".sql$KITH_SQL_DIR"', 'tar -xmf - -C .sql', 'cd ".sql$KITH_SQL_DIR"'];
/** A relative path must not find one of the app's files in place of the user's. */
const LEAVE_APP = ['mkdir -p .sql', 'cd .sql'];

/** A command that only prepares the session. */
const SETTING = /^\s*(?:\\p?set|\\timing|set)\b[^;]*(?:;\s*)?$/i;

/** After `-c`, this reads the input of `psql`. In a script, `stdin` means the script itself, and only `pstdin` does. */
const COPIES_INPUT = /(?:^|;)\s*\\?copy\s[^;]*\bfrom\s+stdin\b/i;
const COPIES_PSTDIN = /^\s*\\copy\s[^;]*\bfrom\s+pstdin\b/i;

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
    `kith pg:psql -a blog -c "\\copy posts to 'posts.csv' csv"`,
    'kith pg:psql -a blog -f copy.sql -f delete.sql',
  ],
  async run(context) {
    const { api, args } = context;
    const { command: commands, file: files } = context.flags;
    const addon = await findDatabase(context, ENGINES.postgresql, args.addon);
    const url = await addressOf(api, addon, ENGINES.postgresql);
    const steps = stepsOf(context.given);
    const client = {
      addon: addon.id,
      program: 'psql',
      // By itself, psql would go on to a DELETE after the COPY before it has failed, and exit with 0.
      args: commands.length > 1 || files.length > 1 ? ['-v', 'ON_ERROR_STOP=1'] : [],
      env: postgresEnvironment(url),
    };
    if (!needsDyno(context, url)) return runDatabaseClient(context, url, withSteps(client, steps));
    const copied = steps.length === 1 ? fileCopiedBy(commands[0] ?? '') : null;
    if (copied?.isWritten === true) return copyToFile(context, url, client, copied);
    for (const command of commands) mustNotLoseFile(command);
    const uploads = files.length > 0 || commands.some((command) => fileReadBy(command) !== null);
    const status = await (uploads ? uploadAndRun : runWithoutFiles)(context, url, client, steps);
    if (status === WROTE_STATUS) throw cannotWrite(null);
    return status;
  },
});

function withSteps(client: DatabaseClient, steps: readonly Step[]): DatabaseClient {
  return { ...client, args: [...client.args, ...steps.flatMap(({ flag, text }) => [flag, text])] };
}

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

/** Fails before anything runs, if the line shows that it needs a file that `psql` cannot reach. */
function mustNotLoseFile(command: string): void {
  const [read, lost] = [fileReadBy(command), lostOutput(command)];
  if (lost !== null) throw lost;
  if (read !== null && (isAbsolute(read) || read.startsWith('~'))) throw cannotRead(read);
}

/** The upload takes the place of the user's input, so `psql` would copy no rows, and exit with 0. */
function inputIsTaken(): CliError {
  return new CliError('psql cannot read piped rows while it also reads files', {
    hint: "Save the rows in a file, and load that with `\\copy TABLE from 'FILE'`",
  });
}

async function runWithoutFiles(
  context: Context,
  url: URL,
  client: DatabaseClient,
  steps: readonly Step[],
): Promise<number> {
  const { world, screen } = context;
  const before = [...LEAVE_APP, ...NO_WRITES];
  if (steps.length > 0) return runDatabaseClient(context, url, { ...withSteps(client, steps), before });
  if (terminalOf(world, true).hasTty) {
    screen.note(
      'This shell cannot read or write files. For \\copy and \\i, use `kith pg:psql -c COMMAND -a APP`',
    );
    return runDatabaseClient(context, url, { ...client, before: [...before, SURVIVE_WRITES] });
  }
  const errors: Error[] = [];
  const stdin = world.stdin.pipe(untilFileNamed((error) => errors.push(error)));
  try {
    const status = await runDatabaseClient(context, url, { ...client, before, stdin });
    if (errors[0] !== undefined) throw errors[0];
    return status;
  } finally {
    world.stdin.unpipe(stdin).pause();
  }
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
  const check = (line: string): void => {
    mustNotLoseFile(line);
    if (COPIES_PSTDIN.test(line)) throw inputIsTaken();
  };
  for (const { flag, text } of steps) {
    if (flag === '-c') {
      if (COPIES_INPUT.test(text)) throw inputIsTaken();
      args.push(flag, text);
      files.push(await findFilesOf(text, world.cwd, check));
      continue;
    }
    if (text === '-' && world.stdin.readableEnded) continue;
    const path = await regularFile(context, text, pipes);
    await mustHaveFormat({ path, name: text, source: () => createReadStream(path) }, 'sql');
    files.push(await findSqlFiles(path, world.cwd, check));
    args.push(flag, posix.relative(dir, portablePath(path)));
  }
  await mustBeUtf8(files.flatMap((each) => [...each.values()].map(({ path }) => path)));
  const errors: Error[] = [];
  const status = await runDatabaseClient(context, url, {
    ...client,
    args,
    env: { ...client.env, KITH_SQL_DIR: dir },
    before: [...UNPACK, ...NO_WRITES],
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
