import { pino } from 'pino';
import { expect, test } from 'vitest';
import { Tasks } from '../../agent/lib/waiting/tasks.ts';
import { streamOps } from '../../agent/peer/op-transfer.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import { offerOps } from '../../agent/hosts/sync/catch-up.ts';
import { serveOps } from '../../agent/hosts/sync/op-stream.ts';
import { emptyLogs, holdingsOf } from '../../src/ledger/author-logs.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';
import { benches, foundingOps } from './builders.ts';

test('a peer that catches up stores each batch before it goes on', async () => {
  const [disk, network, log] = [new WatchedDisk(), new MemoryNetwork(), pino({ level: 'silent' })];
  const [source, mesh, tasks] = [network.add('ahead'), network.add('behind'), new Tasks(log)];
  await using store = await openStore(disk.at('store'), log);
  await store.append(foundingOps(1));
  serveOps(source, store, () => holdingsOf(benches(1)[0]!.state.logs));
  const loop = {
    state: { logs: emptyLogs() },
    dispatch: () => disk.note('fold'),
    get drained() {
      return disk.syncElsewhere('ops');
    },
  };
  streamOps(loop as never, { mesh, store, tasks, log, closing: new AbortController().signal });
  const steps = await disk.steps(() => offerOps(source, mesh.self, 1).then(() => tasks.settled()));
  expect(steps).toEqual(['fold', 'sync ops']);
});
