import { expect, test } from 'vitest';
import { PackedRecords } from '../../../agent/hosts/snapshots/packed-records.ts';
import { SnapshotDamage } from '../../../src/ledger/snapshots/records.ts';

test('packed records keep their latest texts across blocks and restarts', () => {
  const disk = new Map<string, string>();
  const wanted = new Map<string, string>();
  for (const run of [0, 1, 2]) {
    const records = new PackedRecords(disk, 'salt');
    records.filterMisses();
    for (let n = run * 300; n < run * 300 + 500; n += 1)
      for (const each of [records, wanted]) each.set(`app/${n}`, `é ${run} ${n}`.repeat(40));
    for (const [key, text] of wanted) expect(records.get(key)).toBe(text);
    expect(records.get('app/absent')).toBeUndefined();
    records.flush();
  }
  disk.delete('!000001');
  expect(() => new PackedRecords(disk, 'salt').get('app/0')).toThrow(SnapshotDamage);
});
