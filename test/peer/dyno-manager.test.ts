import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { Tasks } from '../../agent/lib/waiting/tasks.ts';
import { DynoManager, type DynoManagerParts } from '../../agent/peer/dyno-manager.ts';
import { adoptedFrom, labelsOf } from '../../agent/peer/dyno-labels.ts';
import { STARTING_FILE } from '../../agent/peer/starting-file.ts';
import { beginLife } from '../../src/dynos/life/life.ts';
import { PlatformError } from '../../src/errors.ts';
import type { DynoId, PeerId, VolumeId } from '../../src/ids.ts';
import type { RuntimeEvent } from '../../src/interfaces/runtime.ts';
import { testChores } from '../helpers/chores.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { wantedSlot } from '../dynos/placement/builders.ts';

const log = pino({ level: 'silent' });
const DYNO = 'dyno-1' as DynoId;

test('kills and removes a leftover dyno when the runtime becomes available again', async () => {
  const chores = testChores();
  const done: string[] = [];
  let isAway = true;
  let tell: (event: RuntimeEvent) => void = () => {};
  const answer = (what: string): Promise<void> => {
    if (isAway) return Promise.reject(new PlatformError('unavailable', 'The Engine does not answer'));
    done.push(what);
    return Promise.resolve();
  };
  const parts = {
    chores,
    leaseFiles: { end: () => {} },
    log,
    runtime: {
      onEvent: (handler: typeof tell) => (tell = handler),
      remove: () => answer('remove'),
      signal: (_dyno: DynoId, signal: string) => answer(signal),
    },
    positions: { forget: () => {} },
    onAvailable: (on: boolean) => done.push(on ? 'back' : 'away'),
    onIsolation: (sentence: string) => done.push(sentence),
  };
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- all that removing needs
  const manager = new DynoManager(parts as unknown as DynoManagerParts);
  manager.remove(DYNO);
  await chores.settled();
  expect(done).toEqual([]);
  tell({ tag: 'available', on: false, reason: '' });
  isAway = false;
  tell({ tag: 'available', on: true, reason: '' });
  await chores.settled();
  tell({ tag: 'available', on: true, reason: '' });
  await chores.settled();
  expect(done).toEqual(['away', 'back', 'SIGKILL', 'remove', 'back']);
});

test('a dyno with a volume is up once its port is open and its starting file is gone', async () => {
  await using volume = await tempDir();
  const file = join(volume.path, STARTING_FILE);
  const tasks = new Tasks(log);
  const told: string[] = [];
  let tell: (event: RuntimeEvent) => void = () => {};
  const parts = {
    tasks,
    chores: testChores(),
    log,
    runtime: { onEvent: (handler: typeof tell) => (tell = handler) },
    mountOf: () => ({ source: volume.path, path: '/app/data' }),
    report: (_dyno: DynoId, { tag }: { readonly tag: string }) => told.push(tag),
  };
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- all that a dyno that comes up needs
  const manager = new DynoManager(parts as unknown as DynoManagerParts);
  const mounted = {
    volume: 'data' as VolumeId,
    name: 'data',
    copy: 'one',
    path: '/app/data',
    peer: 'here' as PeerId,
    stopped: null,
  };
  manager.know(DYNO, wantedSlot('db/server.1', { listens: true, volumes: [mounted] }));
  await writeFile(file, '');
  tell({ tag: 'listening', dyno: DYNO, address: { host: '127.0.0.1', port: 1 } });
  await new Promise((resolve) => setTimeout(resolve, 50));
  told.push('file removed');
  await rm(file);
  await tasks.settled();
  expect(told).toEqual(['file removed', 'ready']);
});

test('restores a dyno from its labels, including older labels without launch time, layers or format', () => {
  const claimedAt = { ms: 5, n: 1 };
  const slot = wantedSlot('blog/web.1');
  const start = { dyno: DYNO, slot, claimedAt, crashes: 2 };
  const { state: life } = beginLife(start, { mono: 7, wall: 1_000 });
  const found = { dyno: DYNO, address: null, listening: true, exited: null };
  expect(adoptedFrom({ ...found, labels: labelsOf(life) })).toEqual({
    ...found,
    slot,
    claimedAt,
    crashes: 2,
    launchedAt: 1_000,
  });
  const { layers: _layers, format: _format, listens: _listens, ...oldSlot } = slot;
  const labels = { kind: 'formation', life: JSON.stringify({ slot: oldSlot, claimedAt, crashes: 0 }) };
  expect(adoptedFrom({ ...found, labels })).toMatchObject({ slot, launchedAt: null });
  expect(adoptedFrom({ ...found, labels: { kind: 'one-off' } })).toBeNull();
});
