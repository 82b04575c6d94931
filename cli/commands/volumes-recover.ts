import { requestRecovery } from '../lib/backups.ts';
import { defineCommand } from '../lib/line/command.ts';
import { serversOf } from '../lib/databases/followers/read-status.ts';
import { warnOfPromotion } from '../lib/databases/followers/show-status.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'name or id' } },
  flags: {
    peer: { kind: 'string', value: 'PEER', summary: 'new host (default: the peer you are connected to)' },
    from: { kind: 'string', value: 'BACKUP', summary: 'backup to use (default: the newest reachable one)' },
  },
  details:
    'Recreates a volume whose host is dead from a backup of the volume or the cluster, and starts its dynos on the new host. The PostgreSQL server also gets any newer backups of its databases, which stay closed until then. Repeat the command to finish an interrupted recovery, or add `--from none` to open them without those backups. Later writes are lost. If the old host returns, it keeps its copy in its trash for a week. A database server with a follower goes on with that instead, unless you name a backup.',
  examples: ['kith volumes:recover data --peer attic -a blog'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const volume = { app: await context.app(), name: args.name };
    if (flags.from === undefined) warnOfPromotion(screen, volume.app, await serversOf(api, volume.app));
    const recovery = await requestRecovery(context, volume, { peer: flags.peer, backup: flags.from });
    if (screen.isJson) screen.json(recovery);
  },
});
