import type { AppId } from '../../src/ids.ts';
import type { Builds } from '../../src/interfaces/builds.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Logs } from '../../src/interfaces/logs.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { fromValues } from '../../src/collections/from-values.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { listChanges } from '../../src/collections/list-changes.ts';

const destroyedIn = fromValues(({ id, destroyed }: App) => (destroyed ? [id] : []));

/** Removes the local logs and build caches of destroyed apps, no matter which peer destroyed them. */
export function forgetDestroyed(
  localPeer: LocalPeer,
  { logs, builds, tasks }: { logs: Logs; builds: Builds; tasks: Tasks },
): () => void {
  let forgotten: readonly AppId[] = [];
  return () => {
    const destroyed = destroyedIn(localPeer.view().apps);
    const { added } = listChanges(forgotten, destroyed);
    forgotten = destroyed;
    for (const id of added) {
      tasks.run('remove logs', () => logs.remove(id));
      tasks.run('remove build cache', () => builds.purgeCache(id));
    }
  };
}
