import { createHmac, randomBytes } from 'node:crypto';
import { isOpen, primaryDyno, type PrimaryDyno } from '../../../../src/lib/databases/servers.ts';
import type { AppId } from '../../../../src/ids.ts';
import type { HistoryEngine } from '../../../../src/interfaces/history.ts';
import type { Sealed } from '../../../../src/ledger/values.ts';
import type { View } from '../../../../src/ledger/view.ts';
import type { BackupParts } from '../parts.ts';

export type HistoryParts = BackupParts & {
  readonly engine: HistoryEngine;
  /** Holds the stores whose target is this peer. */
  readonly folder: string;
};

/** The name that a store's key is sealed under. */
export const HISTORY_KEY = 'history key';

/** The key of a new store follows from the cluster's data key, so that an earlier backup of the cluster can open it. */
export function storeKey(
  { keys, localPeer }: BackupParts,
  { dataKey }: View,
  server: AppId,
  store: string,
): Sealed {
  const secret = keys.export()[dataKey ?? ''] ?? randomBytes(32);
  const key = createHmac('sha256', secret).update(`${HISTORY_KEY} ${server} ${store}`).digest('hex');
  return localPeer.seal('cluster', HISTORY_KEY, key);
}

/** Null while the server accepts no clients, or has incomplete data. */
export function openPrimary({ localPeer }: HistoryParts, server: AppId): PrimaryDyno | null {
  const app = localPeer.view().apps.get(server);
  if (app === undefined || app.volumes.values().some(({ recovery }) => recovery !== undefined)) return null;
  const dyno = primaryDyno(app, localPeer.peers());
  return dyno !== null && isOpen(dyno) ? dyno : null;
}
