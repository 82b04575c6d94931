import { valuesWhere } from '../../../../src/lib/collections/from-values.ts';
import { serverVolume } from '../../../../src/lib/databases/servers.ts';
import { bundledScripts } from '../../../../src/lib/databases/bundled-scripts.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { UNTIL_STUCK } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import type { AgentServers } from './agent-servers.ts';

type Parts = {
  readonly localPeer: LocalPeer;
  readonly servers: Pick<AgentServers, 'redeploy'>;
  readonly chores: Chores;
};

/**
 * A slug that includes its stack runs only on the architecture that built it. So the host that has a server's data
 * builds the scripts again if it cannot run them, no matter how the data or the release got there.
 */
export function rebuildServers({ localPeer, servers, chores }: Parts): void {
  const misfits = valuesWhere((app: App) => {
    const arch = bundledScripts(app)?.arch ?? 'any';
    const volume = arch === 'any' || arch === process.arch ? null : serverVolume(app);
    return volume?.ready === true && writerOf(volume) === localPeer.self;
  });
  chores.keepEach({
    name: 'build database servers',
    watch: () => [localPeer.view().apps],
    due: () => misfits(localPeer.view().apps),
    workOf: ({ name }) => `build the server ${name} for this host`,
    run: (app) => servers.redeploy(app),
    untilNotDue: true,
    atOnce: 1,
    retry: { firstMs: 5_000, maxMs: 10 * 60_000 },
    withinMs: UNTIL_STUCK,
  });
}
