import type { App } from '../../../../src/ledger/apps/app-types.ts';
import type { BackupSubject } from '../../../../src/ledger/backups/backup-types.ts';
import { type BackupParts, serverOfSubject } from '../parts.ts';

/** The server of a dump's add-on. Undefined if Kith does not run it. */
export function serverOf(parts: BackupParts, subject: BackupSubject): App | undefined {
  const server = serverOfSubject(parts, subject);
  return server === null ? undefined : parts.localPeer.view().apps.get(server);
}
