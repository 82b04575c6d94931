/*
 * Compares all data with the cluster's policy. The result is the commands that a user could have given: wishes for live
 * copies, and backup schedules. Their usual workers do the rest. Once the commands are written, the plan has no more.
 *
 * A server that replicates gets its follower from its setup, so the policy adds only its backups.
 */
import { ENGINES, replicates } from '../../lib/databases/engines.ts';
import { allVolumes } from '../backups/obstacles.ts';
import { addonsOn } from '../databases/redis/extra-servers.ts';
import { followCommand, markedKind } from '../../lib/databases/servers.ts';
import type { VolumeId } from '../../ids.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import { tiedVolumes } from '../../ledger/volumes/tied-volumes.ts';
import { planBackups } from './plan-backups.ts';
import { planCopies } from './plan-copies.ts';
import { Room } from './room.ts';
import { type Finding, isOfServer, type Sight, subjectOfVolume } from './sight.ts';
import { isScratchApp } from '../../lib/names/scratch-app.ts';

export function planProtection(sight: Sight): readonly Finding[] {
  const room = new Room(sight);
  // If there is room for only one, a backup protects against more than a copy.
  return [...allBackups(sight, room), ...allCopies(sight, room)];
}

function lastingVolumes({ view }: Sight): ReturnType<typeof allVolumes> {
  return allVolumes(view).filter(({ app }) => !isScratchApp(app.id));
}

function* allBackups(sight: Sight, room: Room): Generator<Finding> {
  for (const owned of lastingVolumes(sight)) {
    const server = sight.servers.find(({ volume }) => volume.id === owned.volume.id);
    if (server !== undefined && ENGINES[server.engine].hasDumpBackups) {
      for (const { app, id, state } of addonsOn(sight.view, ENGINES[server.engine].provider, server.app.id))
        if (state === 'provisioned')
          yield* planBackups(sight, room, { type: 'database', app, addon: id }, owned);
    } else if (server !== undefined || !(isOfServer(sight, owned) || markedKind(owned.app) !== null))
      yield* planBackups(sight, room, subjectOfVolume(owned), owned);
  }
}

function* allCopies(sight: Sight, room: Room): Generator<Finding> {
  const seen = new Set<VolumeId>();
  for (const owned of lastingVolumes(sight)) {
    if (seen.has(owned.volume.id)) continue;
    const [first = owned, ...rest] = tiedVolumes(sight.view, owned);
    for (const { volume } of [first, ...rest]) seen.add(volume.id);
    yield* planCopies(sight, room, [first, ...rest]);
  }
  for (const server of policyOf(sight.view).hasCopies ? sight.servers : []) {
    const text = `has no follower. To add one, run \`${followCommand(server.engine, server.app)}\``;
    if (replicates(server.engine) && server.volume.replication?.isOn !== true)
      yield { tag: 'opt-out', subject: subjectOfVolume(server), text };
  }
}
