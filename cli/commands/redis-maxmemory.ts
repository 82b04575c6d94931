import { ENGINES } from '../../src/lib/databases/engines.ts';
import { POLICIES } from '../../src/data/databases/redis/plans.ts';
import { findDatabase } from '../lib/data/databases/databases.ts';
import { BUILD_MS } from '../lib/data/databases/server-build.ts';
import { defineCommand } from '../lib/line/command.ts';
import { redisFacts } from '../lib/data/databases/redis-facts.ts';

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  flags: { policy: { short: 'p', value: 'POLICY', summary: 'which keys Redis deletes when it is full' } },
  details: `The policies are ${POLICIES.join(', ')}. A change restarts the add-on's server with its data, so clients must reconnect.`,
  examples: ['kith redis:maxmemory -a blog', 'kith redis:maxmemory --policy allkeys-lru -a blog'],
  async run(context) {
    const { api, screen, args } = context;
    const { policy } = context.flags;
    const { id, name } = await findDatabase(context, ENGINES.redis, args.addon);
    const path = `/kith/addons/${id}/redis` as const;
    const redis = await (policy === undefined
      ? api.get(path)
      : screen.progress(`Setting the eviction policy of ${screen.paintErr.cyan(name)}`, () =>
          api.patch(path, { maxmemory_policy: policy }, { timeoutMs: BUILD_MS }),
        ));
    if (screen.isJson) return screen.json(redis);
    screen.heading(name);
    screen.facts(redisFacts(redis));
  },
});
