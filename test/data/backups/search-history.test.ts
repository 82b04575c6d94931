import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { searchHistory } from '../../../agent/data/backups/cluster/search-history.ts';
import { listTarget } from '../../../agent/data/backups/cluster/search-target.ts';
import { DirectoryStorage } from '../../../agent/data/backups/directory-storage.ts';
import { storeKey } from '../../../agent/data/backups/wal-history/history-parts.ts';
import { StoreFiles } from '../../../agent/data/backups/wal-history/store-files.ts';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { DEFAULT_HISTORY } from '../../../src/ledger/wal-history/history-types.ts';
import { appId, clusterWithApp } from '../../ledger/builders.ts';

test("a backup opens its cluster's later history, but not that of another cluster", async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kith-history-'));
  await new DirectoryStorage(dir.path).prepare();
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('No peer');
  peer.run({ type: 'history.set', app: appId(1), wish: DEFAULT_HISTORY });
  const target = { type: 'directory', peer: peer.id, path: dir.path } as const;
  const parts = {
    dir,
    keys: { export: () => ({ a: 'our key', b: 'their key' }) },
    localPeer: {
      seal: (_owner: string, _name: string, value: string) => Buffer.from(value),
      open: (_owner: string, _name: string, sealed: Buffer) => String(sealed),
    },
  } as unknown as BackupParts;
  for (const dataKey of ['a', 'b']) {
    const id = dataKey.repeat(16);
    const key = storeKey(parts, { ...peer.view, dataKey }, appId(1), id);
    const files = new StoreFiles({ ...parts, folder: dir.path }, { id, keeper: peer.id, target, key });
    await files.write('catalogue.json', Readable.from([Buffer.from('{}')]), true);
  }
  const found = await searchHistory(parts, { ...peer.view, dataKey: 'a' }, await listTarget(parts, target));
  expect(found).toMatchObject([{ server: appId(1), store: { id: 'a'.repeat(16) } }]);
});
