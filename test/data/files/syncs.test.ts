import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { deleteEntry } from '../../../agent/data/backups/browsing/move-entry.ts';
import { isWrapper } from '../../../agent/data/backups/browsing/trash-wrappers.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

test('a deletion syncs its place in the trash before the move, and both folders after it', async () => {
  const disk = new WatchedDisk({ 'live/a/file': '' });
  const whileThawed = async (work: () => Promise<void>) => {
    await work();
    if (existsSync(disk.at('trash/a/file'))) disk.note('move');
  };
  const target = { root: disk.at('live'), trash: String, mustBeWriter() {}, whileThawed };
  const steps = await disk.steps(() => deleteEntry(target, 'a/file', disk.at('trash')));
  expect(steps.filter((step) => !step.startsWith('rename'))).toEqual([
    'mkdir trash/a',
    'sync trash',
    'sync trash/a',
    'sync .',
    'move',
    'sync trash/a',
    'sync live/a',
  ]);
  expect(await isWrapper(disk.at('trash'), 'a', new AbortController().signal)).toBe(true);
});
