import { serverVolume } from '../../lib/databases/servers.ts';
import { scriptsObstacle } from '../databases/setup/scripts-build.ts';
import { bundledScripts } from '../../lib/databases/bundled-scripts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { whyNotRunOn } from '../live-copies/mirror-hosts.ts';

export type Arrival = {
  /** Why the volume's dynos could not run there, such as `"pi" cannot start dynos`. */
  readonly obstacle: string | null;
  /** Whether this is the data of a server that runs Kith's scripts. These adapt it to its host when they start. */
  readonly isServer: boolean;
};

/** Judges a host that is about to get a volume, by a move, from a live copy or from a backup. */
export function planArrival(
  view: View,
  peers: readonly PeerStatus[],
  owned: OwnedVolume,
  to: PeerId,
): Arrival {
  const { app, volume } = owned;
  const host = peers.find(({ peer }) => peer === to)?.facts;
  const scripts = serverVolume(app)?.id === volume.id ? bundledScripts(app) : null;
  if (scripts === null || host == null)
    return { obstacle: whyNotRunOn(view, peers, owned, to), isServer: false };
  const found = scriptsObstacle(view, scripts, host);
  return { obstacle: found && `"${host.name}" ${found}`, isServer: true };
}

export function arrivalWarnings({ obstacle }: Arrival): readonly string[] {
  return obstacle === null ? [] : [`Its dynos may not start, because ${obstacle}`];
}
