import { expect, test } from 'vitest';
import { drainAt, serveUpkeep } from '../../agent/peer/upkeep-calls.ts';
import type { PeerId } from '../../src/ids.ts';
import { MemoryMesh } from '../hosts/blobs/memory-mesh.ts';

test('retries until a newly started peer responds', async () => {
  const mesh = new MemoryMesh();
  const [ash, birch] = [mesh.peer('ash'), mesh.peer('birch')];
  const asked = drainAt(ash, 'birch' as PeerId, false);
  const heard: boolean[] = [];
  setTimeout(
    () =>
      serveUpkeep(birch, {
        beginDrain: (on) => heard.push(on),
        collect: () => Promise.reject(new Error('not asked for')),
      }),
    100,
  );
  await asked;
  expect(heard).toEqual([false]);
});
