import { volumesPath } from '../lib/data/volumes.ts';
import { requestRecovery, warnOfLosses } from '../lib/data/backups.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { serversOf } from '../lib/data/databases/followers/read-status.ts';
import { warnOfPromotion } from '../lib/data/databases/followers/show-status.ts';
import { confirm } from '../lib/line/confirm.ts';
import { FORCE_FLAG, sayEvidence } from '../lib/hosts/say-evidence.ts';
import { consentOf } from '../../src/api/hosts/evidence.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'name or id' } },
  flags: {
    peer: { value: 'PEER', summary: 'new host (default: that of the live copy, or Kith chooses)' },
    from: { value: 'BACKUP', summary: 'backup to use (default: the newest reachable copy)' },
    confirm: confirmFlag('NAME', 'volume name, to skip the question at a terminal'),
    force: FORCE_FLAG,
  },
  details:
    'Recreates a volume whose host is dead from its live copy or its newest backup, and starts its dynos on the new host. A PostgreSQL or MySQL server also gets any newer backups of its databases, which stay closed until then. Repeat the command to finish an interrupted recovery, or add `--from none` to open them without those backups. Later writes are lost. If the old host returns, it keeps its copy for at least a week. A database server with a follower goes on with that instead, unless you name a backup.',
  examples: ['kith volumes:recover data --peer attic -a blog'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const volume = { app: await context.app(), name: args.name };
    await sayEvidence(context, `${volumesPath(volume.app, volume.name)}/evidence?step=takeover`);
    if (flags.from === undefined) warnOfPromotion(screen, volume.app, await serversOf(api, volume.app));
    const usesLiveCopy = (await warnOfLosses(context, volume, flags.from))?.uses_live_copy === true;
    // Scripts have always run this command without --confirm.
    if (flags.confirm !== undefined || (usesLiveCopy && world.stdin.isTTY === true))
      await confirm(
        world,
        args.name,
        flags.confirm,
        `This continues ${args.name} of ⬢ ${volume.app} without its host`,
      );
    const recovery = await requestRecovery(context, volume, {
      peer: flags.peer,
      backup: flags.from,
      ...consentOf(flags.force),
    });
    if (screen.isJson) screen.json(recovery);
  },
});
