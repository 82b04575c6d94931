import { serverVolume } from '../databases/servers.ts';
import { bundledScripts, scriptsObstacle } from '../databases/setup/bundled-scripts.ts';
import type { PeerId } from '../ids.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import type { View } from '../ledger/view.ts';
import { writerOf } from '../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../ledger/volumes/tied-volumes.ts';
import { whyNotRunOn } from '../mirrors/mirror-hosts.ts';

export type Arrival = {
  /** Why the volume's dynos could not run there, such as `"pi" cannot start dynos`. */
  readonly obstacle: string | null;
  /** Whether this is the data of a server that runs Kith's scripts. These adapt it to its host when they start. */
  readonly isServer: boolean;
  /** Null if the former host's architecture is unknown. */
  readonly changesArch: boolean | null;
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
  const changesArch = from && host ? from.arch !== host.arch : null;
  const scripts = serverVolume(app)?.id === volume.id ? bundledScripts(app) : null;
  if (scripts === null || host == null)
    return { obstacle: whyNotRunOn(view, peers, owned, to), isServer: false, changesArch };
  const found = scriptsObstacle(view, scripts, host);
  return { obstacle: found && `"${host.name}" ${found}`, isServer: true, changesArch };
}

export function arrivalWarnings({ obstacle, isServer, changesArch }: Arrival): readonly string[] {
  return [
    ...(obstacle === null ? [] : [`Its dynos may not start until you move it, because ${obstacle}`]),
    ...(changesArch === true && !isServer
      ? [
          'Its new host has another architecture. If the volume holds a PostgreSQL database, run REINDEX DATABASE in it, or searches may miss rows',
        ]
      : []),
  ];
}
