import { readdir, readFile, rm, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Level } from 'level';
import { expect, test, vi } from 'vitest';
import { SnapshotRecords } from '../../../agent/hosts/snapshots/snapshot-records.ts';
import { SnapshotDamage } from '../../../src/ledger/snapshots/records.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

vi.mock('node:fs/promises', { spy: true });

/** Reopening moves the record from LevelDB's log to a table. */
async function saveInTable(dir: string, key: string, text: string): Promise<void> {
  await using records = new SnapshotRecords(dir);
  records.set(key, text);
  // Ends the block, as the records of a real snapshot would.
  records.set('state', 'x'.repeat(8_000));
  await records.commit();
  await records.tune('fast');
}

test.for([
  ['as absent', ['new']],
  ['as its older value', ['old', 'new']],
] as const)('a record with a damaged key is not read %s', async ([, texts]) => {
  await using dir = await tempDir();
  for (const text of texts) await saveInTable(dir.path, 'app/RELEASE', text);
  const tables = (await readdir(dir.path)).filter((name) => name.endsWith('.ldb')).sort();
  const file = join(dir.path, tables.at(-1) ?? '');
  const bytes = await readFile(file);
  bytes.write('S', bytes.indexOf('RELEASE'));
  {
    await using records = new SnapshotRecords(dir.path);
    await records.open();
    await writeFile(file, bytes, { flag: 'r+' });
    // Empties the cache.
    await records.tune('fast');
    expect(() => records.get('app/RELEASE')).toThrow(SnapshotDamage);
  }
  await using reopened = new SnapshotRecords(dir.path);
  await expect(reopened.open()).rejects.toThrow(SnapshotDamage);
});

test.for(['', 'a'])('finds a long key that is not ASCII, after "%s"', async (start) => {
  await using dir = await tempDir();
  const key = start + 'é'.repeat(100);
  await saveInTable(dir.path, key, 'found');
  await using records = new SnapshotRecords(dir.path);
  await records.open();
  expect(records.get(key)).toBe('found');
});

test('leaves the last free space to the store, and saves once there is room', async () => {
  await using dir = await tempDir();
  {
    await using records = new SnapshotRecords(dir.path);
    records.set('a', 'kept');
    vi.mocked(statfs).mockResolvedValueOnce(Object.assign(await statfs(dir.path), { bavail: 10 }));
    await expect(records.commit()).rejects.toThrow('nearly full');
    await records.commit();
  }
  await using records = new SnapshotRecords(dir.path);
  await records.open();
  expect(records.get('a')).toBe('kept');
});

test.for([
  ['LEVEL_IO_ERROR', 'onStuck'],
  ['LEVEL_CORRUPTION', 'onDamage'],
] as const)('a write that fails with %s leads to %s', async ([code, handler]) => {
  await using dir = await tempDir();
  await using records = new SnapshotRecords(dir.path);
  records[handler] = vi.fn<() => void>();
  using batch = vi.spyOn(Level.prototype, 'batch');
  batch.mockRejectedValue(Object.assign(new Error('refused'), { code }));
  await expect(records.commit()).rejects.toThrow('refused');
  await expect(records.commit()).rejects.toThrow('refused');
  expect(records[handler]).toHaveBeenCalled();
});

test('a folder that is deleted while in use counts as damage', async () => {
  await using dir = await tempDir();
  const folder = join(dir.path, 'snapshot');
  await using records = new SnapshotRecords(folder);
  records.onDamage = vi.fn<() => void>();
  await records.commit();
  await rm(folder, { recursive: true });
  await expect(records.commit()).rejects.toThrow(SnapshotDamage);
  expect(records.onDamage).toHaveBeenCalled();
});
