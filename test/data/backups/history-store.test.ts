import { pino } from 'pino';
import { expect, test } from 'vitest';
import { StoreFiles } from '../../../agent/data/backups/wal-history/store-files.ts';
import { StoreKeeper } from '../../../agent/data/backups/wal-history/store-keeper.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const DAY = 86_400_000;
const LIMITS = { days: 7, budgetBytes: 1024 ** 3 };

/** A store with one span, and a server that has written more WAL since. */
async function openStore(folder: string) {
  const server = { isUp: true, position: 100, now: DAY };
  const source = {
    head: async () => ({
      system: '1',
      major: 15,
      timeline: 1,
      lineage: '',
      position: server.position,
      serverAt: server.now,
      askedAt: server.now,
      answeredAt: server.now,
    }),
    sizeMiB: async () => 1,
    keep: async () => undefined,
    fingerprint: async (_: unknown, end: number) => String(end),
    wal: (_: unknown, start: number, end: number) => [Buffer.alloc(end - start)],
    base: () => [Buffer.from('base')],
  };
  const connect = (_app: unknown, _signal: unknown, work: (open: typeof source) => unknown) =>
    server.isUp ? work(source) : Promise.reject(new Error('The database system is starting up'));
  const parts = {
    folder,
    closing: new AbortController().signal,
    log: pino({ enabled: false }),
    localPeer: { view: () => ({ apps: new Map() }) },
    engine: { connect },
  } as never;
  const store = { id: 'former', key: null, target: { type: 'peer' } } as never;
  const files = () => new StoreFiles(parts, store);
  const keeper = new StoreKeeper(parts, 'server' as never, files, () => server.now);
  await keeper.round(LIMITS);
  Object.assign(server, { position: 200, now: 2 * DAY });
  return { server, keeper };
}

test('a former store gets its last WAL, even if the server was restarting at the move', async () => {
  await using dir = await tempDir();
  const { server, keeper } = await openStore(dir.path);
  server.isUp = false;
  expect(await keeper.retire(LIMITS)).toBe(false);
  server.isUp = true;
  expect(await keeper.retire(LIMITS)).toBe(false);
  expect((await keeper.catalogue()).spans).toMatchObject([{ end: 200, to: 2 * DAY, ending: 'moved' }]);
});

test('a former store that never gets its last WAL still expires', async () => {
  await using dir = await tempDir();
  const { server, keeper } = await openStore(dir.path);
  Object.assign(server, { isUp: false, now: 9 * DAY });
  expect(await keeper.retire(LIMITS)).toBe(true);
});
