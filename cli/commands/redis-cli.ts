import { databaseIn } from '../../src/data/databases/redis/database-zero.ts';
import { addressOf, findDatabase, REDIS } from '../lib/data/databases/databases.ts';
import { defineCommand } from '../lib/line/command.ts';
import { runDatabaseClient } from '../lib/data/databases/database-client.ts';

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
    const addon = await findDatabase(context, REDIS, args.addon);
    const url = await addressOf(api, addon, REDIS);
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
    return runDatabaseClient(context, url, {
      addon: addon.id,
      program: 'redis-cli',
      args: [...words, ...args.command],
      env,
      mayReadFiles: args.command.includes('--eval'),
    });
  },
});
