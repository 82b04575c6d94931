import { peerRef } from '../../../src/api/peer-names.ts';
import { explain } from '../../../src/errors.ts';
import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import { backupTargetText } from '../../../src/ledger/backups/describe-backup.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { storageOf } from './backup-files.ts';
import type { BackupParts } from './parts.ts';
import { openFiles } from './restic/open-files.ts';
import type { Repository } from './restic/repository-files.ts';
import { SILENT_SECONDS_MAX } from './folder-helper/folder-helper.ts';

const CHECK_MS = 30_000;
/** A NAS may have to wake first. */
const DIRECTORY_CHECK_MS = SILENT_SECONDS_MAX * 1_000;

export class TargetChecks {
  readonly #parts: BackupParts;
  /** Checks that have not returned, by location. */
  readonly #checks = new Map<string, Promise<string | null>>();

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  /** Why this host cannot write to the target, or null. Only a repository can be written from another host. */
  async whyNot(target: BackupTarget, repository: Repository | null): Promise<string | null> {
    const parts = this.#parts;
    const { localPeer, closing } = parts;
    if (repository === null && 'peer' in target && target.peer !== localPeer.self)
      return `The host "${peerRef(localPeer.view(), target.peer).name}" is not reachable`;
    const place = backupTargetText(localPeer.view(), target);
    const check =
      this.#checks.get(place) ??
      Promise.resolve<unknown>(
        repository === null
          ? storageOf(parts, target)?.check()
          : openFiles(parts, repository, closing).probe(),
      )
        .then(() => null, explain)
        .finally(() => this.#checks.delete(place));
    this.#checks.set(place, check);
    const withinMs = target.type === 'directory' ? DIRECTORY_CHECK_MS : CHECK_MS;
    return await Promise.race([check, pause(withinMs, closing).then(() => `"${place}" is not responding`)]);
  }
}
