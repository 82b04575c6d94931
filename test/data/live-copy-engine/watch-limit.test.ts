// @module-tag netlab
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { usedUpWatches } from '../../../agent/data/live-copies/used-up-watches.ts';
import { run } from '../../../outside/run.ts';
import { writeFiles } from '../../deploys/compose/folder.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const MODULE = join(import.meta.dirname, '../../../agent/data/live-copies/used-up-watches.ts');
/** A user namespace has a separate limit. */
const WITHOUT_WATCHES = ['-Ur', 'sh', '-ec', 'echo 0 >/proc/sys/user/max_inotify_watches; exec "$@"', 'sh'];

test('names the limit once the sender of a live copy has no watches left', async () => {
  await using dir = await tempDir();
  writeFiles(dir.path, { '.mirrors/sources/volume/index': '' });
  expect(await usedUpWatches(dir.path, 'attic')).toBeNull();
  const code = "require(process.argv[1]).usedUpWatches(process.argv[2], 'attic').then(console.log)";
  const args = [...WITHOUT_WATCHES, process.execPath, '-e', code, MODULE, dir.path];
  expect(await run('unshare', args, { withinMs: 120_000 })).toMatch(
    /all \d+ watches of fs.inotify.max_user_watches/,
  );
});
