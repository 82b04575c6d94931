import { loadavg } from 'node:os';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { print, shareRounds, type PlayOptions } from '../share-rounds.ts';
import { DatabaseLab } from './database-lab.ts';
import { DATA_ROUNDS } from './rounds/data.ts';
import { KILL_ROUNDS } from './rounds/kills.ts';
import { PLANNED_ROUNDS } from './rounds/planned.ts';
import { POWER_ROUNDS } from './rounds/power.ts';
import type { DatabaseRound } from './rounds/round.ts';
import { SPLIT_ROUNDS } from './rounds/splits.ts';
import { TWO_HOST_ROUNDS } from './rounds/two-hosts.ts';
import { ENGINES } from './server.ts';
import { longestGapMs, REDIS_LOSS_MS, seconds, slowestWriterMs, violations } from './verdict.ts';

export type Entry = {
  readonly name: string;
  readonly engine: Engine;
  readonly hosts: number;
  readonly round: DatabaseRound;
};

/** Each round once for each engine, as `pg-NAME` and `redis-NAME`. */
export const DATABASE_ROUNDS: readonly Entry[] = (['postgresql', 'redis'] as const).flatMap((engine) =>
  Object.entries({
    ...POWER_ROUNDS,
    ...PLANNED_ROUNDS,
    ...SPLIT_ROUNDS,
    ...TWO_HOST_ROUNDS,
    ...KILL_ROUNDS,
    ...DATA_ROUNDS,
  })
    .filter(([, { only = engine }]) => only === engine)
    .map(([name, round]) => ({
      name: `${ENGINES[engine].topic}-${name}`,
      engine,
      hosts: round.hosts ?? 3,
      round,
    })),
);

/** @returns how many rounds failed */
export function playDatabases(entries: readonly Entry[], options: PlayOptions): Promise<number> {
  return shareRounds(entries, options, {
    kindOf: ({ engine, hosts }) => `${engine} ${hosts}`,
    open: ({ engine, hosts }, seed) => DatabaseLab.open(engine, { hosts, seed }),
    play: playRound,
  });
}

async function playRound(
  db: DatabaseLab,
  { name, engine, round }: Entry,
  isNewLab: boolean,
): Promise<boolean> {
  if (isNewLab) {
    await db.createAddon();
    // Writers keep their connections, so they would otherwise stay with the router.
    if (engine === 'postgresql') await db.shortcutAt((await db.server.ready()).primary);
    db.startWriters();
  }
  // A return from the last round's failover would change the roles during this one.
  if (!isNewLab) await db.server.stayOn((await db.server.ready()).primary);
  await db.written();
  const cast = await db.server.ready();
  const since = monotonicMs();
  db.struck.clear();
  db.note(`Round ${name}: ${cast.primary.name} leads, ${cast.follower.name} follows`);
  const remark = await round.run(db, cast);
  await db.heal();
  const verdict = await db.check();
  const problems = violations(verdict, engine === 'redis' && !round.isLossless ? REDIS_LOSS_MS : null);
  const acks = db.clients.acks(since);
  const spared = acks.filter(({ writer }) => ![...db.struck].some((host) => writer.startsWith(host.name)));
  const summary = [
    `${name}: ${seconds(longestGapMs(acks, since))} without writes`,
    ...(spared.length > 0 ? [`slowest writer ${seconds(slowestWriterMs(spared, since))}`] : []),
    `${verdict.lost.length} of ${acks.length} rows lost${verdict.lost.length > 0 ? ` (${seconds(verdict.lostMs)})` : ''}`,
    `took ${seconds(monotonicMs() - since)}`,
    `load ${loadavg()[0]?.toFixed(1)}`,
  ];
  return print(
    problems.length === 0,
    summary.join('; '),
    typeof remark === 'string' ? [remark, ...problems] : problems,
  );
}
