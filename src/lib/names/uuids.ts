import type { AppId, BlobId, ProcessType, ReleaseId } from '../../ids.ts';
import type { UserEmail } from '../../ledger/values.ts';
import { uuidOf } from './uuid-of.ts';

export { uuidOf };

export const releaseUuid = (release: ReleaseId): string => uuidOf('release', release);
export const slugUuid = (slug: BlobId): string => uuidOf('slug', slug);
export const formationUuid = (app: AppId, type: ProcessType): string => uuidOf('formation', `${app}/${type}`);
export const userUuid = (user: UserEmail): string => uuidOf('user', user);
