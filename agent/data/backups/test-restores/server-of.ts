import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { type BackupParts, POSTGRESQL_SERVICE } from '../parts.ts';

/** Only PostgreSQL add-ons have scheduled dumps. Undefined if Kith does not run their server. */
export function serverOf(parts: BackupParts): App | undefined {
  const server = parts.addons.serverApp(POSTGRESQL_SERVICE, parts.localPeer.view());
  return server === null ? undefined : parts.localPeer.view().apps.get(server);
}
