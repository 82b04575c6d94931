import { randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import { unpacked } from '../../../../outside/unpacked.ts';
import { dumpText } from '../../../../src/data/databases/mysql/dump-text.ts';
import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { runAttached } from '../../dynos/run/run-attached.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { fileError } from '../../line/file-error.ts';
import { terminalOf } from '../../line/terminal.ts';
import { needsDyno, runDatabaseClient } from './database-client.ts';
import { addressOf, type DatabasePlace } from './databases.ts';
import { backupError } from '../backup-file.ts';

type Session = {
  readonly args: readonly string[];
  /** Shell commands that must succeed first in the dyno. */
  readonly before?: readonly string[];
  readonly stdin?: Readable;
};

/** A dyno's locale would make the client choose Latin-1. */
const ARGS = ['--default-character-set=utf8mb4', '--max-allowed-packet=1G', '--comments'];

/** @returns the client's exit status */
export async function runMysql(context: Context, place: DatabasePlace, session: Session): Promise<number> {
  if (place.tag === 'image') return runInServer(context, place, session);
  const url = await addressOf(context.api, place.addon, ENGINES.mysql);
  const args = [
    '--protocol=tcp',
    '-h',
    url.hostname.replace(/^\[|\]$/g, ''),
    `--port=${url.port || 3306}`,
    `--user=${decodeURIComponent(url.username)}`,
    `--database=${decodeURIComponent(url.pathname.slice(1))}`,
    // Routers encrypt this traffic. Newer clients would insist on TLS.
    ...(url.hostname === INTERNAL_HOST ? ['--skip-ssl'] : []),
  ];
  if (session.stdin !== undefined && !needsDyno(context, url))
    throw new CliError('Kith does not run this server, so -f cannot be used', {
      hint: 'Pipe the file in instead',
    });
  return runDatabaseClient(context, url, {
    ...session,
    addon: place.addon.id,
    program: needsDyno(context, url) ? 'mariadb' : 'mysql',
    args: ['--no-defaults', ...args, ...ARGS, ...session.args],
    env: { MYSQL_PWD: decodeURIComponent(url.password), MYSQL_HISTFILE: '/dev/null' },
  });
}

/**
 * Uploads the whole file before the client starts. From a stream that breaks, the client would run the unfinished
 * statement, such as a DELETE without its WHERE.
 * @param file `-` for the input
 */
export async function runMysqlFile(context: Context, place: DatabasePlace, file: string): Promise<number> {
  const { world, screen } = context;
  const path = resolve(world.cwd, file);
  await using handle =
    file === '-' ? null : await open(path).catch((error: unknown) => Promise.reject(fileError(path, error)));
  const mark = `#${randomBytes(8).toString('hex')}`;
  const [errors, warnings] = [[] as Error[], new Set<string>()];
  async function* upload(): AsyncGenerator<Uint8Array> {
    try {
      const source = handle?.createReadStream({ autoClose: false }) ?? world.stdin;
      yield* dumpText(unpacked(source), (warning) => void warnings.add(warning));
      yield Buffer.from(`\n${mark}\n`);
    } catch (error) {
      errors.push(backupError(path, error));
    }
  }
  // In Docker, /tmp counts as memory, so a one-off dyno uses its own folder.
  const save = `sql=$(mktemp${place.tag === 'addon' ? ' -p .' : ''})`;
  const before = [save, 'exec 3>"$sql" 4<"$sql" 5<"$sql"', 'rm "$sql"', 'cat >&3'];
  const status = await runMysql(context, place, {
    args: [],
    before: [...before, `[ "$(tail -n 1 <&4)" = '${mark}' ]`, 'exec <&5'],
    stdin: Readable.from(upload(), { objectMode: false }),
  });
  if (errors[0] !== undefined) throw errors[0];
  for (const warning of warnings) screen.warn(warning);
  return status;
}

async function runInServer(
  context: Context,
  { app, server }: Extract<DatabasePlace, { tag: 'image' }>,
  { args, before = [], stdin }: Session,
): Promise<number> {
  const { api, screen } = context;
  if (server.dyno === null)
    throw new CliError(`The MySQL server of "${app}" is not up`, { hint: `See \`kith ps -a ${app}\`` });
  const world = { ...context.world, stdin: stdin ?? context.world.stdin };
  const terminal = terminalOf(world, true);
  const first = before.length === 0 ? [] : ['sh', '-c', [...before, 'exec "$@"'].join(' && '), 'sh'];
  const command = JSON.stringify([...first, ...server.client, ...ARGS, ...args]);
  const path = await context.appPath(`/dynos/${encodeURIComponent(server.dyno)}`);
  return runAttached({ api, screen, world }, terminal, `Opening MySQL on ${screen.app(app)}`, () =>
    api.post(path, { command, env: terminal.env, ...terminal.params }),
  );
}
