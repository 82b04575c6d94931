import { watchedServers, type ServerApps } from '../../../../src/api/servers/watched-servers.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Servers } from '../../../../src/interfaces/servers.ts';
import type { Chores } from '../../../lib/chores/chores.ts';

type Parts = {
  readonly localPeer: LocalPeer;
  readonly addons: ServerApps;
  readonly servers: Pick<Servers, 'scripts'>;
  readonly chores: Chores;
};

/** Reads the servers' scripts in advance, because a diagnosis cannot wait for files. */
export function readScripts({ localPeer, addons, servers: { scripts }, chores }: Parts): void {
  chores.keepEach({
    name: "read database servers' scripts",
    watch: () => [localPeer.view().apps, localPeer.view().providers],
    due: () =>
      watchedServers(localPeer.view(), localPeer.peers(), addons).filter(
        (server) => scripts.known(server) === null,
      ),
    workOf: ({ app }) => `read the scripts of ${app.name}`,
    run: (server) => scripts.read(server),
    // The hosts that store them may be off, which other problems report.
    everyMs: 10_000,
    atOnce: 1,
  });
}
