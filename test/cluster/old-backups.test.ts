// @module-tag postgresql
// @module-tag python
// @module-tag redis
// @module-tag restic
// @module-tag zstd
import { describe } from 'vitest';
import { BACKUP_VERSIONS, testBackup } from './backup-story.ts';

// `journeys/previous-backup.test.ts` has the newest.
describe.each(BACKUP_VERSIONS.slice(0, -1))('a backup of version %i', (version) => testBackup(version));
