/* What a request may read of copies and their files. */
import { visibleCopies } from '../../../src/api/data/copy-access.ts';
import { unsuitableCopy } from '../../../src/api/data/copy.ts';
import { type FileSource, isForAdmins } from '../../../src/api/files/file-sources.ts';
import type { Entry, Grant } from '../../../src/api/people/grant.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { DataSource } from '../../../src/interfaces/backups.ts';
import { isSaved, type Present } from '../../../src/ledger/backups/copies.ts';
import type { DataCopy, RecordedCopy } from '../../../src/ledger/backups/copy-types.ts';
import type { ApiRequest } from '../api.ts';

export function presentOf({ api }: ApiRequest): Present {
  return { peers: api.localPeer.peers(), now: Date.now() };
}

export function mustBeReadable(request: ApiRequest, copy: DataCopy): DataSource {
  if (isSaved(copy) || copy.kind === 'dump') return copy;
  if (copy.kind !== 'live') throw unsuitableCopy(request.view(), copy, 'Cannot read it as a file');
  if (copy.at !== null) return { ...copy, kind: 'live' };
  throw new PlatformError(
    'unavailable',
    `The live copy ${copy.id} is incomplete, or its host is not reachable`,
    { hint: 'See `kith backups`' },
  );
}

export function grantFor(request: ApiRequest, source: FileSource): Entry | Grant {
  if (source.app === null) return { ...request.entry(), needsAdmin: true };
  return {
    ...request.grant('operate', source.app.id),
    ...(isForAdmins(source) && { needsAdmin: true }),
  };
}

/** A copy that the caller may not see does not exist. */
export function findCopy(request: ApiRequest, id: string): RecordedCopy | undefined {
  return visibleCopies(request.view(), presentOf(request), request.caller).find(
    (copy) => copy.id.toLowerCase() === id.toLowerCase(),
  );
}
