import { planSwitch } from '../../../src/api/servers/plan-switch.ts';
import { serverStatus } from '../../../src/api/servers/server-status.ts';
import type { ServerStatus } from '../../../src/api/servers/status-types.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { VolumeRecovery } from '../../../src/interfaces/backups.ts';
import { settledStatus } from '../lib/settled-status.ts';
import { isPeerAlive, type BackupParts, ownedVolume, presentOf } from './parts.ts';
import { hostedDatabases } from './recover-databases.ts';
import { volumeCopies } from '../../../src/data/backups/plan-recovery.ts';
import { isSaved } from '../../../src/ledger/backups/copies.ts';
import { serverCommand } from '../../../src/api/servers/engines.ts';

/**
 * Recovers a dead host's volume from its follower. A backup replaces the follower's data only if the user names one.
 * @returns notes for the user, or null if no follower has the data
 * @throws PlatformError `unavailable` if a follower may have the data, but cannot take over now; `conflict` if it
 * has missed writes
 */
export async function promoteFollower(
  parts: BackupParts,
  asked: VolumeRecovery,
): Promise<readonly string[] | null> {
  const { localPeer, replicas } = parts;
  const { name, place, roles, replication } = ownedVolume(parts, asked).volume;
  if (asked.backup !== null || replication === undefined || roles?.follower == null) return null;
  // With `replaces`, the follower may have taken over since the client listed the dead host's volumes.
  if (isPeerAlive(parts, place.peer) && asked.replaces !== roles.follower.peer) return null;
  const status = await settledStatus(parts, (): ServerStatus => {
    const server = { ...ownedVolume(parts, asked), engine: replication.engine };
    return serverStatus(localPeer.view(), localPeer.peers(), server);
  });
  const { app, primary, follower } = status;
  if (primary.state !== 'unreachable')
    return [`"${app.name}" runs on "${primary.peer.name}", so it needs no backup`];
  if (follower === null || follower.state === 'empty') return null;
  const peer = follower.peer.id as PeerId;
  if (localPeer.view().members.get(peer)?.state !== 'member') return null;
  const host = follower.peer.name;
  const plan = planSwitch(status, follower.peer);
  if (plan.tag !== 'force') {
    throw new PlatformError(
      'unavailable',
      `Cannot recover "${app.name}": its follower on "${host}" may be newer than any backup, but is not running`,
      {
        hint: `Start it, then repeat the command. To give its data up, run \`kith peers:remove ${host}\` first, or name a backup with \`kith volumes:recover ${name} --from BACKUP -a ${app.name}\``,
      },
    );
  }
  if (!(follower.in_sync || (await hasLedSinceBackups(parts, asked))) || follower.doubt === 'behind') {
    throw new PlatformError(
      'conflict',
      `Cannot recover "${app.name}": its follower on "${host}" was not in sync, so a backup may be newer`,
      {
        hint: `Promote the follower with \`${serverCommand(status, 'switch')}\`, or name a backup with \`kith volumes:recover ${name} --from BACKUP -a ${app.name}\``,
      },
    );
  }
  await replicas.force({ app: asked.app, volume: asked.volume }, peer);
  return [
    `Promoted the follower of "${app.name}" on "${host}", and used no backup. Any writes that only "${primary.peer.name}" had are missing`,
  ];
}

/** A switch leaves a follower that is out of sync at first, but may still have the newest data within reach. */
async function hasLedSinceBackups(parts: BackupParts, asked: VolumeRecovery): Promise<boolean> {
  const [view, owned] = [parts.localPeer.view(), ownedVolume(parts, asked)];
  const { followerLedUntil } = owned.volume;
  if (followerLedUntil === undefined) return false;
  const spans = view.histories.has(asked.app) ? (await parts.histories().survey(asked.app, 0)).spans : [];
  return [
    ...volumeCopies(view, presentOf(parts), owned)
      .filter(isSaved)
      .flatMap(({ peer, at }) => (peer === null || isPeerAlive(parts, peer) ? at : [])),
    ...hostedDatabases(parts, asked.app).flatMap(({ dump }) => dump?.run.at ?? []),
    ...spans.map(({ to }) => to),
  ].every((at) => at <= followerLedUntil);
}
