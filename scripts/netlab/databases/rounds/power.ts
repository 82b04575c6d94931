import assert from 'node:assert/strict';
import { BOOT_MS } from '../../../../src/data/roles/timing.ts';
import type { Cast } from '../server.ts';
import { FAILOVER_MS, type DatabaseRound, type DatabaseRounds } from './round.ts';

export const POWER_ROUNDS: DatabaseRounds = {
  'cut-primary': {
    about: 'The primary loses power, and returns as the follower',
    run: async (db, { primary }) => {
      await db.cutPower(primary);
      await db.written();
      await db.boot(primary);
      assert((await db.server.ready()).follower === primary, 'The old primary did not become the follower');
    },
  },
  'cut-follower': cut('follower'),
  'cut-witness': cut('witness'),
  'quick-boot': {
    about: 'The primary loses power and boots at once',
    run: (db, { primary }) => db.cutPower(primary),
  },
  'new-follower': replaced('follower'),
  'new-witness': replaced('witness'),
  'all-off-primary': allOff('primary', 'witness'),
  'all-off-follower': allOff('follower', 'witness'),
  'all-off-witness': allOff('witness', 'follower'),
  'all-off-copies': allOff('follower', 'primary'),
  'stale-follower': staleFirst('follower', 'primary'),
  'stale-primary': staleFirst('primary', 'follower'),
  'second-failure': {
    about: 'The new primary loses power before the old one can catch up',
    run: async (db, { primary, follower }) => {
      await db.isolate(primary);
      await db.written([follower]);
      await db.lab.hold(5_000);
      await db.cutPower(follower);
      await db.lab.network.lose([]);
      await db.mustStayDown(FAILOVER_MS, 'only a stale copy runs');
    },
  },
  'lone-primary': {
    about: 'The follower and the witness lose power, and only the witness returns',
    isLossless: true,
    run: async (db, { follower, witness }) => {
      await db.cutPower(follower, witness);
      await db.lab.hold(8_000);
      await db.boot(witness);
      await db.written();
    },
  },
};

function cut(role: keyof Cast): DatabaseRound {
  return {
    about: `The ${role} loses power`,
    isLossless: true,
    run: async (db, cast) => {
      await db.cutPower(cast[role]);
      await db.lab.hold(8_000);
      await db.written();
    },
  };
}

function replaced(role: keyof Cast): DatabaseRound {
  return {
    about: `The ${role} stays off and is replaced, then the primary loses power`,
    hosts: 4,
    run: async (db, cast) => {
      await db.cutPower(cast[role]);
      await db.server.until(`a new ${role}`, (status) => status[role]?.peer.name !== cast[role].name);
      await db.cutPower((await db.server.ready()).primary);
      await db.written();
    },
  };
}

function allOff(first: keyof Cast, second: keyof Cast): DatabaseRound {
  return {
    about: `All hosts lose power. The ${first} boots, then the ${second}, which must be enough`,
    run: async (db, cast) => {
      await db.cutPower(...db.running);
      await db.boot(cast[first]);
      await db.mustStayDown(6_000, 'only one of three voters runs');
      await db.boot(cast[second]);
      if ([first, second].includes('witness'))
        await db.mustStayDown(BOOT_MS - 30_000, 'the other copy may still be booting');
      await db.written();
    },
  };
}

function staleFirst(stale: keyof Cast, current: keyof Cast): DatabaseRound {
  return {
    about: `The ${stale} loses power, later the other hosts do, and the stale copy boots first`,
    run: async (db, cast) => {
      await db.cutPower(cast[stale]);
      // Redis goes on for a moment without its follower.
      await db.lab.hold(4_000);
      await db.written();
      await db.lab.hold(4_000);
      await db.cutPower(cast[current], cast.witness);
      await db.boot(cast[stale]);
      await db.boot(cast.witness);
      await db.mustStayDown(FAILOVER_MS, 'only a stale copy runs');
    },
  };
}
