import { expect, test } from 'vitest';
import { mustStandAlone } from '../../../agent/data/lib/must-stand-alone.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

test.for([
  ['app.db-wal', 'app.db'],
  ['app.db-shm', 'app.db'],
  ['app.db-journal', 'app.db'],
  ['db/blog/posts.ibd', 'db/ibdata1'],
  ['db/base/1', 'db/PG_VERSION'],
  ['code/.git/refs/heads/main', 'code/.git/HEAD'],
  ['index.wt', 'WiredTiger'],
] as const)('%s is not restored alone if the volume has %s', async ([path, marker]) => {
  await mustStandAlone(new WatchedDisk().dir, path);
  await expect(mustStandAlone(new WatchedDisk({ [marker]: '' }).dir, path)).rejects.toThrow('would damage');
});
