import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { DatabaseLab } from '../../netlab/databases/database-lab.ts';
import type { Contender } from './contender.ts';

/** Three agents and an add-on, with default settings. */
export async function openKith(engine: Engine): Promise<Contender> {
  await using failed = new AsyncDisposableStack();
  const db = failed.use(await DatabaseLab.open(engine, { hosts: 3, seed: 0, usesRealDisk: true }));
  await db.createAddon();
  failed.move();
  return {
    clients: db.clients,
    startWriters: () => db.startWriters(),
    ready: async () => (await db.server.ready()).primary.index,
    access: (primary) => db.access(db.lab.host(primary)),
    cutPower: async (host) => {
      await db.cutPower(db.lab.host(host));
      await db.written();
    },
    restorePower: (host) => db.boot(db.lab.host(host)),
    saveLogs: (to) => db.saveLogs(to),
    [Symbol.asyncDispose]: () => db[Symbol.asyncDispose](),
  };
}
