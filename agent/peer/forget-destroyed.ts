import type { AppId } from '../../src/ids.ts';
import type { Builds } from '../../src/interfaces/builds.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Logs } from '../../src/interfaces/logs.ts';
import { fromValues } from '../../src/lib/collections/from-values.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { listChanges } from '../../src/lib/collections/list-changes.ts';
import { UNTIL_STUCK } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';

const destroyedIn = fromValues(({ id, destroyed }: App) => (destroyed ? [id] : []));

/** Removes the local logs and build caches of destroyed apps, no matter which peer destroyed them. */
export function forgetDestroyed(
  localPeer: LocalPeer,
  { logs, builds, chores }: { logs: Logs; builds: Builds; chores: Chores },
): void {
  let forgotten: readonly AppId[] = [];
  chores.keep({
    name: 'remove the logs and build caches of destroyed apps',
    watch: () => [localPeer.view().apps],
    withinMs: UNTIL_STUCK,
    async run() {
      const destroyed = destroyedIn(localPeer.view().apps);
      const { added } = listChanges(forgotten, destroyed);
      const removals = added.flatMap((id) => [logs.remove(id), builds.purgeCache(id)]);
      for (const result of await Promise.allSettled(removals))
        if (result.status === 'rejected') throw result.reason;
      forgotten = destroyed;
    },
  });
}
