import { ENGINES } from '../../src/lib/databases/engines.ts';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { databaseIn } from '../../src/data/databases/redis/database-zero.ts';
import { addressOf, findDatabase } from '../lib/data/databases/databases.ts';
import { defineCommand } from '../lib/line/command.ts';
import { needsDyno, runDatabaseClient, type DatabaseClient } from '../lib/data/databases/database-client.ts';
import { packSqlFiles } from '../lib/data/databases/sql-files.ts';
import { CliError } from '../lib/line/cli-error.ts';
import type { Context } from '../lib/line/context.ts';
import { fileError } from '../lib/line/file-error.ts';

const SCRIPT = '.kith-eval.lua';

export default defineCommand({
  ofApp: true,
  args: {
    addon: { is: 'optional', summary: 'add-on name or attachment name, such as REDIS' },
    command: { is: 'rest', summary: 'run this Redis command and exit' },
  },
  endsFlags: true,
  details:
    'If Kith runs the server, `redis-cli` runs in a one-off dyno. Otherwise your local `redis-cli` is used and must be able to reach the server.',
  examples: ['kith redis:cli -a blog', 'kith redis:cli -a blog REDIS GET visits'],
  async run(context) {
    const { api, args } = context;
    const addon = await findDatabase(context, ENGINES.redis, args.addon);
    const url = await addressOf(api, addon, ENGINES.redis);
    const words = [
      '-h',
      url.hostname.replace(/^\[|\]$/g, ''),
      '-p',
      url.port === '' ? '6379' : url.port,
      '--user',
      decodeURIComponent(url.username),
      '-n',
      databaseIn(url),
      ...(url.protocol === 'rediss:' ? ['--tls'] : []),
    ];
    const env = { REDISCLI_AUTH: decodeURIComponent(url.password) };
    const client = { addon: addon.id, program: 'redis-cli', args: [...words, ...args.command], env };
    // Options come before the Redis command.
    const hasOptions = args.command[0]?.startsWith('-') === true;
    return hasOptions && needsDyno(context, url)
      ? runWithFiles(context, url, client)
      : runDatabaseClient(context, url, client);
  },
});

/** The dyno cannot see the user's files, so this uploads the script of `--eval`, and refuses to write a dump there. */
async function runWithFiles(context: Context, url: URL, client: DatabaseClient): Promise<number> {
  const { args } = client;
  if (args.some((word, at) => /^--(?:functions-)?rdb$/.test(word) && args[at + 1] !== '-')) {
    throw new CliError('redis-cli runs in a dyno, so it cannot write a file', {
      hint: 'To save the data, see `kith help backups:download`',
    });
  }
  const at = args.indexOf('--eval') + 1;
  const script = at === 0 ? undefined : args[at];
  if (script === undefined) return runDatabaseClient(context, url, client);
  const path = resolve(context.world.cwd, script);
  const { size } = await stat(path).catch((error: unknown) => {
    throw fileError(path, error);
  });
  const errors: Error[] = [];
  const status = await runDatabaseClient(context, url, {
    ...client,
    args: args.with(at, SCRIPT),
    before: ['tar -xmf -'],
    stdin: packSqlFiles(new Map([[`/${SCRIPT}`, { path, size }]]), (error) => errors.push(error)),
  });
  if (errors[0] !== undefined) throw errors[0];
  return status;
}
