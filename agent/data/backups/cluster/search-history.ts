import { historyStoreIds } from '../../../../src/data/backups/backup-names.ts';
import type { LaterStore } from '../../../../src/data/backups/inherit-target.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { storeKey } from '../wal-history/history-parts.ts';
import { StoreFiles } from '../wal-history/store-files.ts';
import { readCatalogue } from '../wal-history/store-keeper.ts';
import type { BackupParts } from '../parts.ts';
import type { Listing } from './search-target.ts';

/** Finds the stores of rollback history that a cluster began after the backup with this view. */
export async function searchHistory(
  parts: BackupParts,
  view: View,
  { target, sizes }: Listing,
): Promise<readonly LaterStore[]> {
  // With a former host as its keeper, a store is only read.
  const [keeper] = view.members.keys();
  if (keeper === undefined || target.type === 'site') return [];
  const found: LaterStore[] = [];
  for (const [server, { stores }] of view.histories) {
    for (const id of historyStoreIds(sizes.keys())) {
      if (stores.some((known) => known.id === id)) continue;
      const store = { id, keeper, target, key: storeKey(parts, view, server, id) };
      const files = new StoreFiles({ ...parts, folder: parts.dir.path }, store);
      // The restore names each store that stays closed.
      if ((await readCatalogue(files).catch(() => null)) !== null) found.push({ server, store });
    }
  }
  return found;
}
