import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { awaitsMigration } from '../../../src/ledger/settings/fold-settings.ts';
import { keepsReserve } from '../../../src/lib/limits/disk-reserve.ts';
import { seesMajority } from '../../../src/monitoring/notifications/senders.ts';
import { whyOutdated } from '../../../src/peer/dynos/outdated-part.ts';
import { isOut } from '../../../src/peer/membership-part.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { judgeTunnels, type TunnelParts } from './judge-tunnels.ts';
import { catchUp, type MajorityParts } from './steps/majority.ts';

export type MigrationParts = MajorityParts &
  TunnelParts & {
    readonly config: { readonly domain: string | null; readonly home: readonly unknown[] | null };
    readonly localPeer: LocalPeer;
  };

const LOOK_MS = 500;
/** A host reports its disk soon after its start, unless it cannot measure it. */
const DISK_LOOKS_MAX = 30;

/**
 * Runs the ledger's migration whenever it is due, as after an upgrade or a restore. Call it once the agent's trial is
 * over. It waits for a majority, because a host that was off must not overwrite what admins have chosen since.
 */
export function keepMigrated(parts: MigrationParts): void {
  const { config, localPeer, loop, chores } = parts;
  const isDue = (): boolean =>
    localPeer.view().unmigrated !== undefined &&
    seesMajority(localPeer.peers()) &&
    whyOutdated(loop.state) === null &&
    !isOut(loop.state);
  judgeTunnels(parts);
  chores.keep({
    name: "migrate the cluster's settings",
    watch: () => [isDue()],
    isDue,
    everyMs: LOOK_MS,
    async run(signal) {
      for (let looks = 0; looks < DISK_LOOKS_MAX && lacksDisks(localPeer); looks++)
        await pause(LOOK_MS, signal);
      signal.throwIfAborted();
      if (!(await catchUp(parts))) return;
      const inReserve = localPeer
        .peers()
        .flatMap(({ peer, facts }) => (keepsReserve(facts?.disk) ? [] : peer));
      await localPeer.command(
        { type: 'settings.migrate', inReserve, hostDomain: config.domain, isAtHome: config.home === null },
        BY_KITH,
      );
    },
  });
}

function lacksDisks(localPeer: LocalPeer): boolean {
  return (
    awaitsMigration(localPeer.view(), 'keep-reserve') &&
    localPeer.peers().some(({ verdict, facts }) => verdict === 'alive' && facts?.disk === undefined)
  );
}
