import type { LabHost } from '../../host.ts';
import type { HostPart } from '../../process-parts.ts';
import type { DatabaseLab } from '../database-lab.ts';
import { hostOf } from '../server.ts';
import { FAILOVER_MS, type DatabaseRound, type DatabaseRounds } from './round.ts';

type Role = 'primary' | 'follower';
type Strike = (db: DatabaseLab, host: LabHost) => Promise<void>;

const COPY_KBITS = 4_000;
/** About as long as a switch takes. */
const SWITCH_MS = 1_200;

const cutPower: Strike = (db, host) => db.cutPower(host);
const killAgent: Strike = (db, host) => db.endAgent(host, 'SIGKILL');

export const KILL_ROUNDS: DatabaseRounds = {
  'kill-agent': {
    about: "The primary's agent is killed, while its router and server keep running",
    run: async (db, { primary }) => {
      await killAgent(db, primary);
      await db.lab.hold(FAILOVER_MS);
      await db.written();
    },
  },
  'kill-router': killed('router'),
  'kill-keeper': killed('keeper'),
  'copy-cut-primary': duringCopy('primary'),
  'copy-cut-follower': duringCopy('follower'),
  'switch-cut': duringSwitch('loses power', cutPower),
  'switch-kill': duringSwitch('has its agent killed', killAgent),
  'two-switch-cut': { ...duringSwitch('loses power', cutPower), hosts: 2 },
  'promotion-cut': {
    about: 'The follower loses power just as it takes over',
    run: async (db, { primary, follower }) => {
      await db.cutPower(primary);
      await db.server.until('a failover', (status) => status.primary.peer.name === follower.name, follower);
      await db.cutPower(follower);
      await db.boot(primary);
    },
  },
};

function killed(part: HostPart): DatabaseRound {
  return {
    about: `The primary's ${part} is killed`,
    run: async (db, { primary }) => {
      primary.signal('SIGKILL', part);
      await db.lab.hold(6_000);
    },
  };
}

function duringCopy(role: Role): DatabaseRound {
  return {
    about: `The ${role} loses power during the first copy. A switch then tests the copy`,
    run: async (db, { primary }) => {
      await db.server.follow(false);
      await db.lab.network.limitRate(primary.index, COPY_KBITS);
      await db.server.follow(true);
      const status = await db.server.until('a copy to begin', ({ follower }) => follower?.state === 'empty');
      await db.lab.hold(2_000 + db.lab.draw() * 2_000);
      await db.cutPower(hostOf(db.running, status[role]));
      if (role === 'primary') await db.mustStayDown(8_000, 'only a partial copy runs');
      await db.heal();
      await db.server.ready();
      await primary.kith(`${db.server.topic}:switch`);
    },
  };
}

function duringSwitch(what: string, strike: Strike): DatabaseRound {
  return {
    about: `Each end of a switch ${what} at a random moment`,
    run: async (db) => {
      for (const role of ['primary', 'follower'] as const) {
        const cast = await db.server.ready();
        await db.written();
        db.note(`A switch to ${cast.follower.name} begins`);
        const path = `/kith/providers/${db.server.app}/actions/switch`;
        const answer = Promise.allSettled([cast[role].api('POST', path, {})]);
        await db.lab.hold(db.lab.draw() * SWITCH_MS);
        await strike(db, cast[role]);
        await db.lab.hold(db.lab.draw() * FAILOVER_MS);
        await db.heal();
        await answer;
        await db.written();
      }
    },
  };
}
