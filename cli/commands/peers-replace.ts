import type { PeerResource } from '../../src/api/hosts/peer.ts';
import { requestRecovery, warnOfLosses } from '../lib/data/backups.ts';
import { CliError, ApiError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { peerPath } from '../lib/hosts/peers.ts';
import { serversOf } from '../lib/data/databases/followers/read-status.ts';
import { warnOfPromotion } from '../lib/data/databases/followers/show-status.ts';
import type { Client } from '../lib/api/client.ts';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import { volumesPath } from '../lib/data/volumes.ts';
import { describeReplacement, describeLostCopies } from '../../src/api/hosts/describe-removal.ts';
import { recoverHost, volumesToRecover } from '../../src/api/hosts/recover-host.ts';
import { showAccessChange } from '../lib/hosts/issued.ts';
import { FORCE_FLAG, sayEvidence } from '../lib/hosts/say-evidence.ts';
import { consentOf, type EvidencePath } from '../../src/api/hosts/evidence.ts';

export default defineCommand({
  args: { dead: { is: 'required', summary: 'name or id of the dead peer' } },
  flags: {
    peer: { value: 'PEER', summary: 'host for the volumes that come from backups (default: Kith chooses)' },
    confirm: confirmFlag('NAME', 'name of the dead peer, to confirm'),
    force: FORCE_FLAG,
  },
  details:
    "Recovers the peer's volumes and databases from their live copies or newest backups, then removes the peer. A database server with a follower goes on with that instead. If a volume cannot be recovered, the peer stays a member, and you can repeat the command. If the host may return, use `kith peers:recover` instead.",
  examples: ['kith peers:replace pi --peer attic'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const dead = await findDead(api, args.dead);
    const { id, name, state, volumes } = dead;
    if (state === 'alive') {
      throw new CliError(`Cannot replace "${name}": it is alive`, {
        hint: 'Use `kith volumes:move NAME PEER -a APP` and `kith peers:remove PEER`, which lose no data',
      });
    }
    await sayEvidence(context, evidencePath(dead));
    for (const app of new Set(volumes.map((volume) => volume.app)))
      warnOfPromotion(screen, app, await serversOf(api, app));
    const obstacles: string[] = [];
    for (const volume of volumes) {
      const preview = await warnOfLosses(context, volume);
      if (preview?.obstacle != null) obstacles.push(preview.obstacle);
    }
    for (const obstacle of obstacles) screen.warn(obstacle);
    if (obstacles.length > 0 && state !== null)
      screen.warn(`If you go on now, Kith recovers only what it can, and "${name}" stays a member`);
    for (const loss of describeLostCopies(dead)) screen.warn(loss);
    await confirm(world, name, flags.confirm, describeReplacement(name));
    const { notes, failures } = await recoverHost(
      volumesToRecover(dead),
      (volume) =>
        requestRecovery(context, volume, {
          peer: flags.peer,
          ...(state !== null && { replaces: id }),
          ...consentOf(flags.force),
        }),
      (error) => error instanceof ApiError,
    );
    if (failures.length > 0) {
      throw new CliError(
        `"${name}" was not ${state === null ? 'replaced' : 'removed'}. ${[...new Set(failures.map(({ error }) => error.message))].join('. ')}`,
        {
          hint: failures[0]?.error.hint ?? 'See `kith doctor`',
        },
      );
    }
    const removed =
      state === null
        ? null
        : await screen.progress(`Removing ${name}`, () => api.delete(peerPath(id), consentOf(flags.force)));
    if (removed?.warning !== undefined) screen.warn(removed.warning);
    showAccessChange(screen, removed?.access, { kind: 'peer', name });
    if (screen.isJson) screen.json({ notes, access: removed?.access });
  },
});

/** `state` is null for a peer that was removed already. */
type Dead = Pick<
  PeerResource,
  'id' | 'name' | 'volumes' | 'recovering' | 'failed_over' | 'live_copies' | 'trashed_volumes'
> & {
  readonly state: PeerResource['state'] | null;
};

function evidencePath({ id, state, volumes: [lost] }: Dead): EvidencePath {
  return state === null && lost !== undefined
    ? `${volumesPath(lost.app, lost.name)}/evidence?step=takeover`
    : `/kith/peers/${id}/evidence?step=removal`;
}

/** A removed peer is known only by the volumes that were lost with it. */
async function findDead(api: Client, name: string): Promise<Dead> {
  try {
    return await api.get(peerPath(name));
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) throw error;
    const all: VolumeResource[] = [];
    for (const app of await api.get('/apps')) all.push(...(await api.get(volumesPath(app.id))));
    const lost = all.filter(({ state, peer }) => state === 'lost' && [peer.id, peer.name].includes(name));
    if (lost[0] === undefined) throw error;
    return {
      ...lost[0].peer,
      state: null,
      volumes: lost.map((each) => ({ app: each.app.name, name: each.name })),
    };
  }
}
