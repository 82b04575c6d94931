import { ENGINES } from '../../src/lib/databases/engines.ts';
import type { AddonResource } from '../../src/api/addons/addon.ts';
import type { RedisResource } from '../../src/api/addons/redis.ts';
import { poll } from '../lib/api/poll.ts';
import { findDatabase } from '../lib/data/databases/databases.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';

const WAIT_MS = 60 * 60_000;

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  flags: { all: { kind: 'boolean', summary: 'separate the Redis add-ons of all apps, one after another' } },
  details:
    'Apps cannot use the add-on while its keys are copied, and then restart with a new URL. No acknowledged write is lost. The last add-on keeps the old server. If the command is interrupted, Kith finishes the current move, and you can repeat the command.',
  examples: ['kith redis:separate -a blog', 'kith redis:separate --all'],
  async run(context) {
    const { api, screen, args, flags } = context;
    if (flags.all && (args.addon !== undefined || ('app' in flags && flags.app !== undefined)))
      throw new UsageError('Use either --all, or an app and its add-on');
    const addons = flags.all
      ? (await api.get('/addons'))
          .filter(
            ({ addon_service: service, state }) =>
              service.name === ENGINES.redis.provider && state === 'provisioned',
          )
          .sort((a, b) => b.created_at.localeCompare(a.created_at))
      : [await findDatabase(context, ENGINES.redis, args.addon)];
    const results = [];
    for (const addon of addons) {
      const redis = await screen.progress(
        `Separating ${screen.paintErr.cyan(addon.name)} of ${screen.app(addon.app.name)}`,
        () => separate(context, addon),
        ({ server }) => `done, alone on ${server}`,
      );
      results.push({ id: addon.id, name: addon.name, ...redis });
    }
    if (screen.isJson) return screen.json(results);
    if (addons.length === 0) screen.line('There are no Redis add-ons');
  },
});

async function separate(
  { api, world }: Pick<Context, 'api' | 'world'>,
  { id, name }: AddonResource,
): Promise<RedisResource> {
  await api.post(`/kith/addons/${id}/actions/separate`);
  const redis = await poll(() => api.get(`/kith/addons/${id}/redis`), {
    until: ({ state }) => state !== 'changing',
    everyMs: world.pollMs,
    withinMs: WAIT_MS,
    lateMessage: `"${name}" has not moved after an hour. Kith continues in the background`,
    hint: 'See `kith doctor`',
  });
  if (redis.state === 'separate') return redis;
  throw new CliError(`Could not move "${name}". It stays on "${redis.server}" with all its data`, {
    hint: 'See `kith doctor` for the cause',
  });
}
