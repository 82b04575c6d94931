import { expect, test, vi } from 'vitest';
import { Draft } from '../../agent/sites/files/draft.ts';
import { KeptLines, lossNotice } from '../../agent/sites/logs/kept-lines.ts';
import { entryOf, HashList } from '../../src/sites/files/hash-list.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';

const { signal } = new AbortController();

test('log lines are durable before the batch that they replace is deleted', async () => {
  const disk = new WatchedDisk();
  const lines = await KeptLines.open(disk.dir);
  await lines.add([lossNotice(1)], { boot: 1, seq: 1 });
  expect(await disk.steps(() => lines.add([lossNotice(1)], { boot: 1, seq: 2 }))).toEqual([
    'replace 2-1-2-2',
    'rm 1-1-1-1',
  ]);
});

test('a slow download syncs what has arrived', async () => {
  const disk = new WatchedDisk();
  const piece = Buffer.from('piece');
  await using draft = await Draft.open(disk.at('draft'), new HashList(entryOf(piece)), signal);
  using now = vi.spyOn(performance, 'now').mockReturnValue(0);
  async function* slowly() {
    now.mockReturnValue(5_000);
    yield piece;
  }
  expect(await disk.steps(() => draft.download(slowly))).toEqual(['write draft', 'sync draft']);
});
