import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LabHost } from '../../host.ts';
import { startBeside } from '../../servers.ts';
import type { DatabaseLab } from '../database-lab.ts';
import { FAILOVER_MS, type DatabaseRounds } from './round.ts';

/** About 1 MB. */
const BULK = `CREATE TABLE IF NOT EXISTS bulk (filler text);
INSERT INTO bulk SELECT repeat('x', 500) FROM generate_series(1, 2000);`;

export const DATA_ROUNDS: DatabaseRounds = {
  busy: {
    about: 'The roles switch during a bulk load, and the primary loses power during another',
    only: 'postgresql',
    isFinal: true,
    run: async (db, { primary, follower }) => {
      await using round = new AsyncDisposableStack();
      round.use(await loadBulk(db, primary));
      await primary.kith('pg:switch');
      await db.server.ready();
      round.use(await loadBulk(db, follower));
      await db.cutPower(follower);
      await db.written();
    },
  },
  'old-disk': {
    about: 'A host returns with an old image of its disk, on which it is the primary',
    isFinal: true,
    run: async (db, { primary }) => {
      const image = join(db.lab.dir, 'image');
      await db.cutPower(primary);
      await primary.disk.snapshot(image);
      await db.written();
      await db.boot(primary);
      await db.server.ready();
      await db.lab.hold(4_000);
      await db.cutPower(primary);
      await primary.disk.revert(image);
      await db.boot(primary);
      await db.written();
      await db.server.ready();
      await primary.kith(`${db.server.topic}:switch`);
    },
  },
  'old-disk-first': {
    about: 'The primary returns with an old image of its disk, and must wait for its follower',
    only: 'postgresql',
    isFinal: true,
    run: async (db, { primary, follower }) => {
      const image = join(db.lab.dir, 'image');
      await db.cutPower(...db.running);
      await primary.disk.snapshot(image);
      await db.boot(primary);
      await db.heal();
      await db.check();
      await db.lab.hold(4_000);
      await db.cutPower(primary, follower);
      await primary.disk.revert(image);
      await db.boot(primary);
      await db.mustStayDown(FAILOVER_MS, 'the witness knows of later commits');
    },
  },
};

async function loadBulk(db: DatabaseLab, host: LabHost): Promise<AsyncDisposable> {
  const file = join(db.lab.dir, 'bulk.sql');
  writeFileSync(file, BULK);
  const { network, url } = db.access(host);
  const load = startBeside(
    network,
    'pgbench',
    '--no-vacuum',
    `--file=${file}`,
    '--rate=10',
    '--time=60',
    url,
  );
  await db.lab.hold(8_000);
  return load;
}
