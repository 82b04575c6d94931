import { join } from 'node:path';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { isNoSpace } from '../../../lib/files/no-space.ts';
import { DirectoryStorage } from '../directory-storage.ts';
import { openStorage } from '../open-storage.ts';
import type { BackupParts } from '../parts.ts';
import { type PlaceOnHost, peerFiles } from './peer-files.ts';
import { type Guard, type Repository, type RepositoryFiles, StoredRepository } from './repository-files.ts';

/** restic's files are far smaller. Without a limit, a backup site could fill restic's memory. */
const SITE_LIMITS = { readBytesMax: 128 * 1024 ** 2 };
/** For a sender that stalls, or a disk that answers the helper's probes but completes no work. */
const BLOCKED_MS = 10 * 60_000;

/** Reaches a repository from any peer. */
export function openFiles(
  parts: BackupParts,
  { target, name }: Repository,
  signal: AbortSignal,
): RepositoryFiles {
  if (target.type === 's3' || target.type === 'site')
    return new StoredRepository(
      openStorage(parts, target, signal),
      name,
      target.type === 'site' ? SITE_LIMITS : {},
    );
  const place = { path: target.type === 'peer' ? null : target.path, name };
  return target.peer === parts.localPeer.self
    ? localFiles(parts, place)
    : peerFiles(parts, target.peer, place, signal);
}

export function localFiles(parts: BackupParts, { path, name }: PlaceOnHost): RepositoryFiles {
  const peer = parts.localPeer.self;
  // A restore has listed the directory, which may be a copy without the marker.
  const storage =
    path !== null && parts.restoring !== undefined
      ? new DirectoryStorage(path, { room: () => Promise.resolve(null) })
      : openStorage(parts, path === null ? { type: 'peer', peer } : { type: 'directory', peer, path });
  const guard = diskGuard(join(path ?? join(parts.dir.path, 'backups'), name));
  return new StoredRepository(storage, name, { guard });
}

/** Names the directory in errors, and gives up on work that makes no progress. */
export function diskGuard(path: string): Guard {
  return async (work) => {
    const blocked = Promise.withResolvers<never>();
    using timer = setTimeout(() => blocked.reject(new Error('it is not responding')), BLOCKED_MS);
    try {
      return await Promise.race([work(() => void timer.refresh()), blocked.promise]);
    } catch (cause) {
      if (cause instanceof PlatformError) throw cause;
      throw new PlatformError(
        isNoSpace(cause) ? 'disk_full' : 'unavailable',
        `Cannot use "${path}": ${explain(cause)}`,
        { cause },
      );
    }
  };
}
