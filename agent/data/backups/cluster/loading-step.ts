import { runningDynos } from '../../../../src/api/dynos/dyno.ts';
import type { PeerStatus } from '../../../../src/interfaces/local-peer.ts';
import { findAddonById } from '../../../../src/ledger/addons/attachments.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { FROM_HISTORY } from '../../../../src/ledger/volumes/recovery-types.ts';
import { allVolumes } from '../../../../src/data/backups/obstacles.ts';
import { isServerVolume } from '../../../../src/data/backups/restic-rules.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { hasImage } from '../../../../src/deploys/stack/default-stack.ts';
import { IMPORTING_STACK, runsOnlyImages } from '../../../../src/deploys/stack/stack-order.ts';
import { STACKS } from '../../../../src/stacks.ts';

/** What a restored cluster is doing while it has its ledger, but not yet all its data. */
export function loadingStep(view: View, peers: readonly PeerStatus[], self: PeerId): string {
  if (awaitsStack(view, peers, self)) return 'importing the stack into Docker';
  for (const { app, volume } of allVolumes(view)) {
    if (volume.recovery === undefined) continue;
    const states = runningDynos(app, peers).map(({ state }) => state);
    if (!states.includes('up')) return `waiting for the server "${app.name}" (${states[0] ?? 'not started'})`;
    const next = volume.recovery.databases.find(({ stage, dump }) => stage === 'waiting' && dump !== null);
    if (next?.dump == null) return 'opening the databases';
    const from = next.dump.id === FROM_HISTORY ? 'the rollback history' : `backup ${next.dump.id}`;
    return `loading "${findAddonById(view, next.addon)?.name}" from ${from}`;
  }
  const starting = awaitedServers(view, self).find((app) =>
    runningDynos(app, peers).every(({ state }) => state !== 'up'),
  );
  return starting === undefined ? 'opening the volumes' : `waiting for the server "${starting.name}"`;
}

/** Whether Docker has yet to get a stack that came with the backup. */
export function awaitsStack(view: View, peers: readonly PeerStatus[], self: PeerId): boolean {
  const own = peers.find(({ peer }) => peer === self)?.facts;
  if (own == null) return false;
  if (own.runtimeDown === IMPORTING_STACK) return true;
  return runsOnlyImages(own) && STACKS.some((stack) => hasImage(view, own.arch, stack));
}

/** The database servers that should run on this host. */
export function awaitedServers(view: View, self: PeerId): readonly App[] {
  return allVolumes(view)
    .filter((owned) => isServerVolume(owned) && writerOf(owned.volume) === self)
    .map(({ app }) => app)
    .filter(({ formation }) => formation.values().some(({ quantity }) => quantity > 0));
}
