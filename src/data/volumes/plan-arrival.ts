import { serverVolume } from '../../lib/databases/servers.ts';
import { scriptsObstacle } from '../databases/setup/scripts-build.ts';
import { bundledScripts } from '../../lib/databases/bundled-scripts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { FORMAT_WITH_INDEX_MARKS } from '../../ledger/format.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { whyNotRunOn } from '../live-copies/mirror-hosts.ts';

export type Arrival = {
  /** Why the volume's dynos could not run there, such as `"pi" cannot start dynos`. */
  readonly obstacle: string | null;
  /** Whether this is the data of a server that runs Kith's scripts. These adapt it to its host when they start. */
  readonly isServer: boolean;
  /** The architecture changes, and the new host's agent is too old to rebuild PostgreSQL's indexes. */
  readonly needsReindex: boolean;
};

/** Judges a host that is about to get a volume, by a move, from a live copy or from a backup. */
export function planArrival(
  view: View,
  peers: readonly PeerStatus[],
  owned: OwnedVolume,
  to: PeerId,
): Arrival {
  const { app, volume } = owned;
  const [from, host] = [writerOf(volume), to].map((id) => peers.find(({ peer }) => peer === id)?.facts);
  const needsReindex =
    host != null && (from ?? host).arch !== host.arch && (host.format ?? 1) < FORMAT_WITH_INDEX_MARKS;
  const scripts = serverVolume(app)?.id === volume.id ? bundledScripts(app) : null;
  if (scripts === null || host == null)
    return { obstacle: whyNotRunOn(view, peers, owned, to), isServer: false, needsReindex };
  const found = scriptsObstacle(view, scripts, host);
  return { obstacle: found && `"${host.name}" ${found}`, isServer: true, needsReindex };
}

export function arrivalWarnings({ obstacle, needsReindex }: Arrival): readonly string[] {
  return [
    ...(obstacle === null ? [] : [`Its dynos may not start, because ${obstacle}`]),
    ...(needsReindex
      ? [
          'Its new host has another architecture and an older version of Kith. If the volume holds a PostgreSQL database, searches may miss rows until you upgrade that host or run REINDEX DATABASE',
        ]
      : []),
  ];
}
