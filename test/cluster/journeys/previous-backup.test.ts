// @module-tag postgresql
// @module-tag python
// @module-tag redis
// @module-tag restic
// @module-tag zstd
import { BACKUP_VERSIONS, testBackup } from '../backup-story.ts';
import { USERS_HOST } from './journey.ts';

testBackup(Math.max(...BACKUP_VERSIONS), USERS_HOST);
