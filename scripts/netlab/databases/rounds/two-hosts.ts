import assert from 'node:assert/strict';
import { join } from 'node:path';
import { kith, run } from '../../../lib/kith.ts';
import type { LabHost } from '../../host.ts';
import { until } from '../../until.ts';
import { violations } from '../verdict.ts';
import { FAILOVER_MS, type DatabaseRounds } from './round.ts';

export const TWO_HOST_ROUNDS: DatabaseRounds = {
  'two-cut-follower': {
    about: 'The follower loses power, and the primary goes on alone',
    hosts: 2,
    isLossless: true,
    run: async (db, { follower }) => {
      await db.cutPower(follower);
      await db.lab.hold(4_000);
      await db.written();
    },
  },
  'two-cut-primary': {
    about: 'The primary loses power, and only a confirmed command promotes the follower',
    hosts: 2,
    run: async (db, { primary, follower }) => {
      await db.cutPower(primary);
      await db.mustStayDown(FAILOVER_MS, 'nobody promoted the follower');
      const { status, stderr } = await kith(follower.dir, [`${db.server.topic}:switch`]);
      assert(
        status !== 0 && stderr.includes('will be missing'),
        `Expected a warning about loss, got: ${stderr}`,
      );
      await db.server.force(follower);
      await db.written();
    },
  },
  'two-forced-split': {
    about: 'A promotion is forced while the primary still writes, and its data is kept',
    hosts: 2,
    run: async (db, { primary, follower }) => {
      await db.isolate(follower);
      await db.lab.hold(FAILOVER_MS);
      await db.written([primary]);
      await db.server.force(follower);
      await db.written();
      await db.written();
      await db.heal();
      const verdict = await db.check();
      assert(verdict.rivals.length > 0, 'The checker did not notice the two primaries');
      await mustKeep(
        primary,
        verdict.lost.map(({ id }) => id),
      );
      await until('doctor to name the kept data', async () =>
        JSON.stringify(await primary.api('GET', '/kith/doctor')).includes('.kept'),
      );
      return `The kept copy has the rows. As it must, the checker says: ${violations(verdict, null).join('. ')}`;
    },
  },
  'two-all-off': {
    about: 'Both hosts lose power, and the primary boots first',
    hosts: 2,
    run: async (db, { primary }) => {
      await db.cutPower(...db.running);
      await db.boot(primary);
      await db.mustStayDown(8_000, 'the follower might have been promoted');
    },
  },
  'two-stale': {
    about: 'The follower loses power, later the primary does, and the follower boots first',
    hosts: 2,
    run: async (db, { primary, follower }) => {
      await db.cutPower(follower);
      await db.lab.hold(FAILOVER_MS);
      await db.written();
      await db.cutPower(primary);
      await db.boot(follower);
      await db.mustStayDown(FAILOVER_MS, 'only a stale copy runs');
    },
  },
};

/** The ids are plain text in the files of both engines. */
async function mustKeep(host: LabHost, ids: readonly string[]): Promise<void> {
  const folder = join(host.dir, 'volumes', '.kept');
  const { stdout } = await run('grep', ['-rahoF', '-f', '-', folder], { input: ids.join('\n') });
  const missing = new Set(ids).difference(new Set(stdout.split('\n')));
  assert(ids.length > 0 && missing.size === 0, `${folder} lacks ${missing.size} of ${ids.length} rows`);
}
