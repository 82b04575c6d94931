import { loadavg } from 'node:os';
import { longestGapMs, seconds, violations, type Verdict } from '../databases/verdict.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { print, shareRounds, type PlayOptions } from '../share-rounds.ts';
import { until } from '../until.ts';
import { FilesLab } from './files-lab.ts';
import { INTERRUPTED_ROUNDS } from './rounds/interrupted.ts';
import { LOST_HOST_ROUNDS } from './rounds/lost-hosts.ts';
import { PLANNED_ROUNDS } from './rounds/planned.ts';
import { moveTo, type FilesRound } from './rounds/round.ts';

type Entry = { readonly name: string; readonly hosts: number; readonly round: FilesRound };

/** Between the requests of each writer. Faster writers would starve labs that share two cores. */
const PAUSE_MS = 400;
const CONTENTS = { files: 100, databaseBytes: 4e6 } as const;
/** Kith never promotes an older copy unattended. The benchmark checks the usual age, on a quiet machine. */
const LOSS_MS_MAX = 120_000;

export const FILES_ROUNDS: readonly Entry[] = Object.entries({
  ...PLANNED_ROUNDS,
  ...LOST_HOST_ROUNDS,
  ...INTERRUPTED_ROUNDS,
}).map(([name, round]) => ({ name: `files-${name}`, hosts: round.hosts ?? 3, round }));

/** @returns how many rounds failed */
export function playFiles(entries: readonly Entry[], options: PlayOptions): Promise<number> {
  return shareRounds(entries, options, {
    kindOf: ({ hosts, round }) => `${hosts} ${round.isTied}`,
    open: ({ hosts }, seed) => FilesLab.open({ hosts, seed }),
    play: playRound,
  });
}

async function playRound(files: FilesLab, { name, round }: Entry, isNewLab: boolean): Promise<boolean> {
  if (isNewLab) {
    // Each lost writer would otherwise take five minutes.
    await files.sound.kith('protection:set', 'failover=fast');
    await files.deploy({ ...CONTENTS, isTied: round.isTied === true });
    await files.untilProtected();
    files.startWriters(PAUSE_MS);
  }
  // A return from the last round's failover would change the roles during this one.
  if (!isNewLab) await moveTo(files, (await files.ready()).writer);
  await files.written();
  const cast = await files.ready();
  const since = monotonicMs();
  files.struck.clear();
  files.note(`Round ${name}: ${cast.writer.name} writes, ${cast.holder.name} has the copy`);
  const remark = await round.run(files, cast);
  await files.heal();
  await files.ready();
  const verdict = await files.check();
  const problems = [...violations(verdict, round.mayLose ? LOSS_MS_MAX : null)];
  if (round.mayLose) await mustBeKept(files, verdict);
  const acks = files.clients.acks(since);
  const spared = new Set(files.lab.others(...files.struck).map((host) => host.name));
  const errors = files.clients.attempts.flatMap((each) =>
    'error' in each && each.endedAt > since && spared.has(each.writer) ? each.error : [],
  );
  if (round.failsNothing && errors.length > 0) problems.push(`Requests failed, such as: ${errors[0]}`);
  const summary = [
    `${name}: ${seconds(longestGapMs(acks, since))} without writes`,
    `${errors.length} failed`,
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

async function mustBeKept(files: FilesLab, { lost }: Verdict): Promise<void> {
  const ids = new Set(lost.map(({ id }) => id));
  if (ids.size > 0)
    await until(
      `${ids.size} lost rows in a kept folder`,
      async () => ids.isSubsetOf(await files.keptIds()),
      1_000,
    );
}
