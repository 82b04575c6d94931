import { readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import pino from 'pino';
import { expect, test } from 'vitest';
import { RingStore } from '../../../agent/monitoring/logs/ring-store.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('warns once about failing writes, and again only after a successful write', async () => {
  await using dir = await tempDir();
  const app = '4cf1928b-341c-49b1-a926-4ad35f415bcf' as AppId;
  const told: string[] = [];
  const log = pino({ level: 'warn' }, { write: (line: string) => void told.push(line) });
  const store = await RingStore.open({ dir: dir.path, self: 'p' as PeerId, log, now: () => 1 });
  const write = async (): Promise<void> => {
    store.append({ app, timeUs: 1, source: 'app', process: 'web.1', text: 'tick' });
    await store[Symbol.asyncDispose]();
  };
  const inTheWay = join(dir.path, app);
  await writeFile(inTheWay, '');
  await write();
  await write();
  expect(told).toHaveLength(1);
  await rm(inTheWay);
  await write();
  expect(told).toHaveLength(1);
  await rm(inTheWay, { recursive: true });
  await writeFile(inTheWay, '');
  await write();
  expect(told).toHaveLength(2);
});

test('a removal that fails says so, and a repeat finishes it', async () => {
  await using temp = await tempDir();
  const [dir, away] = [join(temp.path, 'logs'), join(temp.path, 'away')];
  const app = '4cf1928b-341c-49b1-a926-4ad35f415bcf' as AppId;
  const store = await RingStore.open({
    dir,
    self: 'p' as PeerId,
    log: pino({ enabled: false }),
    now: () => 1,
  });
  store.append({ app, timeUs: 1, source: 'app', process: 'web.1', text: 'tick' });
  await store[Symbol.asyncDispose]();
  await rename(dir, away);
  await symlink(dir, dir);
  await expect(store.remove(app)).rejects.toThrow('ELOOP');
  expect(store.ring(app)).toBeNull();
  await rm(dir);
  await rename(away, dir);
  await store.remove(app);
  expect(await readdir(dir)).toEqual([]);
});
