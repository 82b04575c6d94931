import { addonsOn } from '../../../../src/data/databases/redis/extra-servers.ts';
import type { Addons } from '../../../../src/interfaces/addons.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Addon } from '../../../../src/ledger/addons/addon-types.ts';
import { findAddonById, isGoing } from '../../../../src/ledger/addons/attachments.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { valuesWhere } from '../../../../src/lib/collections/from-values.ts';
import { markedKind, primaryDyno, serverVolume } from '../../../../src/lib/databases/servers.ts';
import { UNTIL_STUCK } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';

type Parts = {
  readonly localPeer: LocalPeer;
  readonly addons: Pick<Addons, 'serverApp'> & { revive(addon: Addon, signal: AbortSignal): Promise<void> };
  readonly chores: Chores;
};

const ADDON_MS = 60_000;

/**
 * A live copy lacks the last seconds of writes, which may have created an add-on or rotated its password. So the host
 * that has taken a server over gives each add-on the login that the ledger has.
 */
export function mendAfterTakeover(parts: Parts): void {
  const { localPeer, chores } = parts;
  const takenOver = valuesWhere((app: App) => {
    const volume = app.destroyed || markedKind(app) === null ? null : serverVolume(app);
    if (volume === null || volume.recovery !== undefined || writerOf(volume) !== localPeer.self) return false;
    return (volume.handover?.cause ?? 'switch') !== 'switch';
  });
  const isUp = (app: App): boolean => primaryDyno(app, localPeer.peers())?.phase === 'up';
  chores.keepEach({
    name: "mend database servers' logins",
    watch: () => {
      const { apps } = localPeer.view();
      return [apps, takenOver(apps).filter(isUp).length];
    },
    due: () => takenOver(localPeer.view().apps).filter(isUp),
    workOf: ({ name }) => `mend the logins of ${name}`,
    inputsOf: (app) => [serverVolume(app)?.place.copy],
    run: (app, signal) => reviveAll(parts, app, signal),
    withinMs: UNTIL_STUCK,
  });
}

async function reviveAll({ localPeer, addons }: Parts, server: App, signal: AbortSignal): Promise<void> {
  const provider = markedKind(server)?.provider ?? '';
  if (addons.serverApp(provider) !== server.id) return;
  for (const { id } of addonsOn(localPeer.view(), provider, server.id)) {
    // It may have been rotated or destroyed meanwhile.
    const addon = findAddonById(localPeer.view(), id);
    if (addon?.state === 'provisioned' && !isGoing(addon))
      await addons.revive(addon, AbortSignal.any([signal, AbortSignal.timeout(ADDON_MS)]));
  }
}
