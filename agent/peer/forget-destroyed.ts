import type { AppId } from '../../src/ids.ts';
import type { Builds } from '../../src/interfaces/builds.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Logs } from '../../src/interfaces/logs.ts';
import { fromValues } from '../../src/lib/collections/from-values.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { listChanges } from '../../src/lib/collections/list-changes.ts';
import { UNTIL_STUCK } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';
import { isInTrash } from '../../src/ledger/apps/trash/trashed-apps.ts';

const destroyedIn = fromValues(({ id, destroyed }: App) => (destroyed ? [id] : []));

/** Removes the build caches of destroyed apps, and their logs once they have left the trash. */
export function forgetDestroyed(
  localPeer: LocalPeer,
  { logs, builds, chores }: { logs: Logs; builds: Builds; chores: Chores },
): void {
  let forgotten: readonly AppId[] = [];
  let ended: readonly AppId[] = [];
  chores.keep({
    name: 'remove the logs and build caches of destroyed apps',
    watch: () => [localPeer.view().apps, ended.length < forgotten.length && localPeer.trashTime()],
    withinMs: UNTIL_STUCK,
    async run() {
      const { apps } = localPeer.view();
      const destroyed = destroyedIn(apps);
      const gone = destroyed.filter((id) => {
        const app = apps.get(id);
        return app !== undefined && !isInTrash(app, localPeer.trashTime());
      });
      const removals = [
        ...listChanges(ended, gone).added.map((id) => logs.remove(id)),
        ...listChanges(forgotten, destroyed).added.map((id) => builds.purgeCache(id)),
      ];
      for (const result of await Promise.allSettled(removals))
        if (result.status === 'rejected') throw result.reason;
      forgotten = destroyed;
      ended = gone;
    },
  });
}
