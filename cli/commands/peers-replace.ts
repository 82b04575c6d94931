import type { PeerResource } from '../../src/api/peer.ts';
import { requestRecovery } from '../lib/backups.ts';
import { CliError, ApiError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { peerPath } from '../lib/peers.ts';
import { serversOf } from '../lib/databases/followers/read-status.ts';
import { warnOfPromotion } from '../lib/databases/followers/show-status.ts';

export default defineCommand({
  args: { peer: { is: 'required', summary: 'name or id of the dead peer' } },
  flags: {
    with: {
      kind: 'string',
      value: 'PEER',
      summary: 'host for its volumes (default: the peer you are connected to)',
    },
    confirm: { kind: 'string', short: 'c', value: 'NAME', summary: 'name of the dead peer, to confirm' },
  },
  details:
    "Recovers the peer's volumes and databases from their newest backups, then removes the peer. A database server with a follower goes on with that instead. If a volume cannot be recovered, the peer stays a member, and you can repeat the command.",
  examples: ['kith peers:replace pi --with attic'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const { id, name, state, volumes, recovering = [] } = await api.get<PeerResource>(peerPath(args.peer));
    if (state === 'alive') {
      throw new CliError(`Cannot replace "${name}": it is alive`, {
        hint: 'Use `kith volumes:move NAME PEER -a APP` and `kith peers:remove PEER`, which lose no data',
      });
    }
    for (const app of new Set(volumes.map((volume) => volume.app)))
      warnOfPromotion(screen, app, await serversOf(api, app));
    await confirm(
      world,
      name,
      flags.confirm,
      `This permanently removes ${name}, and returns its data to the newest backups, unless a follower has it`,
    );
    const notes: string[] = [];
    const failures: ApiError[] = [];
    for (const volume of [...recovering, ...volumes]) {
      try {
        notes.push(...(await requestRecovery(context, volume, { peer: flags.with, replaces: id })).notes);
      } catch (error) {
        // One volume without a backup must not keep the other apps down.
        if (!(error instanceof ApiError)) throw error;
        failures.push(error);
      }
    }
    if (failures.length > 0) {
      throw new CliError(`"${name}" was not removed. ${failures.map(({ message }) => message).join('. ')}`, {
        hint: failures[0]?.hint ?? 'See `kith doctor`',
      });
    }
    await screen.progress(`Removing ${name}`, () => api.delete(peerPath(id)));
    if (screen.isJson) screen.json({ notes });
  },
});
