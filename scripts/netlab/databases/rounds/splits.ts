import assert from 'node:assert/strict';
import { split, type Loss } from '../../network.ts';
import type { HostPart } from '../../process-parts.ts';
import type { Cast } from '../server.ts';
import { violations } from '../verdict.ts';
import { FAILOVER_MS, type DatabaseRound, type DatabaseRounds } from './round.ts';

const HOUR_MS = 3_600_000;

export const SPLIT_ROUNDS: DatabaseRounds = {
  'split-primary': isolated('primary'),
  'split-follower': { ...isolated('follower'), isLossless: true },
  'cut-link': lossy('The copies reach only the witness', ({ primary, follower }) =>
    split([[primary.index], [follower.index]]),
  ),
  'deaf-primary': lossy('The primary can send, but not receive', ({ primary }) => [
    { at: primary.index, from: null, percent: 100 },
  ]),
  'slow-link': {
    about: "The primary's link carries 64 kbit/s, and loses 20% of packets",
    run: async (db, { primary }) => {
      await db.lab.network.limitRate(primary.index, 64);
      await db.lab.network.lose([{ at: primary.index, from: null, percent: 20 }]);
      await db.lab.hold(FAILOVER_MS * 2);
    },
  },
  flapping: {
    about: 'Random hosts are cut off, each for about as long as a failover takes',
    run: async (db) => {
      for (const host of [...db.lab.pick(3), ...db.lab.pick(2)]) {
        await db.isolate(host);
        await db.lab.hold(3_500 + db.lab.draw() * 3_500);
        await db.heal();
        await db.lab.hold(db.lab.draw() * 3_000);
      }
    },
  },
  'pause-primary': paused('primary', null),
  'pause-follower': { ...paused('follower', null), isLossless: true },
  // Right after `cut-link`, replication might still be relayed around this fault.
  'one-way': lossy("The primary drops the follower's packets", ({ primary, follower }) => [
    { at: primary.index, from: follower.index, percent: 100 },
  ]),
  'pause-agent': { ...paused('primary', 'agent'), isLossless: true },
  'pause-router': paused('primary', 'router'),
  'wrong-clocks': {
    about: "The clocks of the copies' agents keep jumping by an hour, and each primary is cut off",
    isFinal: true,
    run: async (db, { primary, follower }) => {
      for (const host of [primary, follower]) {
        await db.endAgent(host, 'SIGHUP');
        await db.boot(host, {
          NODE_OPTIONS: `--import=${import.meta.resolve('../wrong-clock.ts')}`,
          LAB_CLOCK_MS: `${host === primary ? -HOUR_MS : HOUR_MS}`,
        });
      }
      for (let count = 0; count < 2; count += 1) {
        await isolated('primary').run(db, await db.server.ready());
        await db.heal();
      }
    },
  },
  'broken-rule': {
    about: 'A writer sets synchronous_commit=local in a split. Passes only if the checker objects',
    only: 'postgresql',
    run: async (db, cast) => {
      const { network, url } = db.access(cast.primary);
      const unsafe = new URL(url);
      unsafe.searchParams.set('options', '-c synchronous_commit=local');
      {
        using round = new DisposableStack();
        round.use(db.clients.add(network, [{ name: 'unsafe', url: unsafe.href, timeoutMs: null }]));
        await db.clients.written('unsafe');
        // Its agent would close the port before the new primary opens.
        await db.endAgent(cast.primary, 'SIGKILL');
        await isolated('primary').run(db, cast);
      }
      await db.heal();
      const verdict = await db.check();
      assert(verdict.lost.length > 0, 'The checker found no missing row');
      const other = [...verdict.lost, ...verdict.rivals].find(({ writer }) => writer !== 'unsafe');
      assert(other === undefined, `The old primary also acknowledged ${other?.id}`);
      return `As it must, the checker says: ${violations(verdict, null).join('. ')}`;
    },
  },
};

function isolated(role: keyof Cast): DatabaseRound {
  return {
    about: `The ${role} is cut off from the other hosts`,
    run: async (db, cast) => {
      await db.isolate(cast[role]);
      await db.lab.hold(FAILOVER_MS);
      await db.written(db.lab.others(cast[role]));
    },
  };
}

function lossy(about: string, losses: (cast: Cast) => readonly Loss[]): DatabaseRound {
  return {
    about,
    run: async (db, cast) => {
      db.struck.add(cast.primary).add(cast.follower);
      await db.lab.network.lose(losses(cast));
      await db.lab.hold(FAILOVER_MS * 2);
      await db.written([cast.witness]);
    },
  };
}

function paused(role: keyof Cast, part: HostPart | null): DatabaseRound {
  return {
    about: `The ${role}'s ${part ?? 'host'} freezes, and later goes on`,
    run: async (db, cast) => {
      const host = cast[role];
      db.struck.add(host);
      host.signal('SIGSTOP', part);
      try {
        await db.lab.hold(FAILOVER_MS);
        await db.written(db.lab.others(host));
      } finally {
        db.note(`${host.name} goes on`);
        host.signal('SIGCONT', part);
      }
    },
  };
}
