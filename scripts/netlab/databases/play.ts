import { loadavg } from 'node:os';
import { join } from 'node:path';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { monotonicMs } from '../laptop/plan.ts';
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
export type PlayOptions = { readonly seed: number; readonly labs: number; readonly logs: string | undefined };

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

/** The rounds that have this name or begin with it, such as `pg` or `redis-two`. */
export function findDatabaseRounds(word: string): readonly Entry[] {
  const exact = DATABASE_ROUNDS.filter(({ name }) => name === word);
  return exact.length > 0 ? exact : DATABASE_ROUNDS.filter(({ name }) => name.startsWith(`${word}-`));
}

/** Shares the rounds among labs that run at the same time. @returns how many failed */
export async function playDatabases(entries: readonly Entry[], options: PlayOptions): Promise<number> {
  const left = [...entries];
  let failed = 0;
  const takeLike = ({ engine, hosts }: Entry): Entry | undefined => {
    const index = left.findIndex((entry) => entry.engine === engine && entry.hosts === hosts);
    return index === -1 ? undefined : left.splice(index, 1)[0];
  };
  const playInOneLab = async (first: Entry): Promise<void> => {
    await using db = await DatabaseLab.open(first.engine, first.hosts, options.seed + left.length);
    for (let entry: Entry | undefined = first, isNew = true; entry; entry = takeLike(first), isNew = false) {
      const isOk = await playRound(db, entry, isNew).catch((error: unknown) =>
        print(false, `${entry?.name}: ${error instanceof Error ? error.message : String(error)}`, []),
      );
      if (!isOk) failed += 1;
      if (options.logs !== undefined)
        await db.saveLogs(join(options.logs, `${entry.name}${isOk ? '' : '-failed'}`));
      if (!isOk || entry.round.isFinal) return;
    }
  };
  const work = async (): Promise<void> => {
    for (let entry = left.shift(); entry; entry = left.shift()) {
      try {
        await playInOneLab(entry);
      } catch (error) {
        print(false, `${entry.name}: its lab failed`, [String(error)]);
        failed += 1;
      }
    }
  };
  await Promise.all(Array.from({ length: options.labs }, work));
  return failed;
}

async function playRound(
  db: DatabaseLab,
  { name, engine, round }: Entry,
  isNewLab: boolean,
): Promise<boolean> {
  if (isNewLab) {
    await db.createAddon();
    db.startWriters();
  }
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

function print(isOk: boolean, summary: string, details: readonly string[]): boolean {
  process.stdout.write(`${isOk ? 'ok    ' : 'FAILED'} ${[summary, ...details].join('\n         ')}\n`);
  return isOk;
}
