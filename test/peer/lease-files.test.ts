import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LeaseFiles } from '../../agent/peer/lease-files.ts';
import type { DynoId } from '../../src/ids.ts';
import { tempDir } from '../helpers/temp-dir.ts';

test('new leases are kept in memory, and adopted ones stay where their guards read them', async () => {
  await using dir = await tempDir();
  const [disk, memory] = [join(dir.path, 'disk'), join(dir.path, 'memory')];
  const [adopted, fresh] = ['adopted' as DynoId, 'fresh' as DynoId];
  const [older, newer] = [new LeaseFiles(disk, null), new LeaseFiles(disk, memory)];
  older.extend(adopted, 1);
  for (const dyno of [adopted, fresh]) newer.extend(dyno, 2);
  expect([readdirSync(memory), older.read(adopted)]).toEqual([[fresh], 2]);
  older.extend(fresh, 3);
  expect(readFileSync(join(memory, fresh), 'utf8')).toBe('3 3\n');
  for (const dyno of [adopted, fresh]) await newer.remove(dyno);
  expect([readdirSync(disk), readdirSync(memory), newer.read(fresh)]).toEqual([[], [], 0]);
});
