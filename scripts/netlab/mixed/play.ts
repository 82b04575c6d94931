import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { FAILOVER_HOSTS_MIN } from '../../../src/api/survival/live-copy.ts';
import { FAST_LAG_MS_MAX } from '../../../src/data/live-copies/failover-wait.ts';
import { seconds } from '../databases/verdict.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { print } from '../share-rounds.ts';
import { until } from '../until.ts';
import { audit, destroyKept } from './audit.ts';
import { findOutages, silences, STORES, type Diagnosis, type StoreName } from './checker.ts';
import { askDoctor, healed, watchDoctor } from './doctor.ts';
import { MixedLab } from './mixed-lab.ts';
import { Owner } from './owner.ts';
import {
  allowsTwoWriters,
  nameOf,
  planOwnerRound,
  planRound,
  recoverMsOf,
  volumeWaitMs,
  type MixedRound,
  type Pace,
} from './plan.ts';
import { rotOf } from './rot.ts';
import { spreadDynos, Strike } from './strike.ts';

type Options = {
  readonly seed: number;
  readonly minutes: number;
  readonly logs: string | undefined;
  readonly hasDocker: boolean;
  readonly pace: Pace;
  readonly hosts: number;
  /** The seeded rounds have an owner. */
  readonly hasOwner: boolean;
};

/** A round fills this in as it goes, so that an error loses none of it. */
type Report = { readonly facts: string[]; readonly problems: string[] };

/** After a link returns: a look at the router that times out, the pause until the next, and the order. */
const MEET_MS = 10_000;
const WRITING_MS = 3_000;

/**
 * Plays the named rounds, or else seeded ones until the time is up. A failed round leaves its logs, and the next one
 * gets a new lab. @returns how many failed
 */
export async function playMixed(
  named: readonly MixedRound[],
  { seed, minutes, logs, hasDocker, pace, hosts, hasOwner }: Options,
): Promise<number> {
  const endsAt = monotonicMs() + minutes * 60_000;
  let [played, failed] = [0, 0];
  const hasMore = (): boolean =>
    named.length > 0 ? played < named.length : played === 0 || monotonicMs() < endsAt;
  process.stdout.write(`Seed ${seed}, ${hosts} hosts, ${pace} failover, pid ${process.pid}\n`);
  while (hasMore()) {
    await using home = await MixedLab.open({ hosts, seed, ...(hasDocker && { hasDocker }) });
    for (let isNew = true, isOk = true; isOk && (isNew || hasMore()); isNew = false) {
      const round =
        named[played] ?? (hasOwner ? planOwnerRound(seed, played + 1) : planRound(seed, played + 1, pace));
      played += 1;
      const title = `${played} ${nameOf(round)}`;
      home.note(`Round ${title}`);
      const { facts, problems } = await playRound(home, round, pace, isNew);
      isOk = print(problems.length === 0, `${title}: ${facts.join('; ')}`, [
        ...home.remarks.splice(0),
        ...problems,
      ]);
      if (!isOk) failed += 1;
      if (isOk && (logs === undefined || hasMore())) continue;
      const folder = join(logs ?? join(tmpdir(), `kith-mixed-${process.pid}`), `${seed}-${played}`);
      await askDoctor(home, home.sound);
      await home.saveLogs(folder);
      process.stdout.write(`         Logs: ${folder}\n`);
    }
  }
  process.stdout.write(`${played - failed} passed, ${failed} failed\n`);
  return failed;
}

async function playRound(home: MixedLab, round: MixedRound, pace: Pace, isNewLab: boolean): Promise<Report> {
  const since = monotonicMs();
  const report: Report = { facts: [], problems: [] };
  try {
    if (isNewLab) await home.furnish(pace);
    else await Promise.all([destroyKept(home), spreadDynos(home)]);
    const strike = new Strike(home, round.faults);
    await strike.prepare();
    report.facts.push(strike.hosts.map(({ name }) => name).join('+'));
    await endure(home, round, await paceNow(home, pace), strike, report);
    for (const { kind, role } of round.faults) if (kind === 'rot') await rotOf(role).reveal?.(home);
    const { counts, problems } = await audit(home, strike.uncopied);
    const written = STORES.flatMap((store) => home.stores[store].acks(since)).length;
    report.facts.push(`${written} writes, ${counts.join(', ') || 'all served'}`);
    report.problems.push(...problems);
  } catch (error) {
    report.problems.push(error instanceof Error ? error.message : String(error));
  }
  report.facts.push(`took ${seconds(monotonicMs() - since)}`, `load ${loadavg()[0]?.toFixed(1)}`);
  return report;
}

/** Strikes and heals, and reports the longest pause of each store at the floating address. */
async function endure(
  home: MixedLab,
  round: MixedRound,
  pace: Pace,
  strike: Strike,
  { facts, problems }: Report,
): Promise<void> {
  const since = monotonicMs();
  const diagnoses: Diagnosis[] = [];
  using watching = new DisposableStack();
  watching.use(watchDoctor(home, diagnoses));
  try {
    await strike.begin();
    await home.lab.hold(round.holdSeconds * 1_000);
    const owner = round.owner === undefined ? null : new Owner(home, round.owner);
    await owner?.act();
    const recoverMs =
      owner === null && home.lab.hosts.length >= FAILOVER_HOSTS_MIN ? recoverMsOf(round.faults) : null;
    if (recoverMs !== null) {
      const waits = STORES.map((store) =>
        writesAgain(
          home,
          store,
          recoverMs + (store === 'volume' ? volumeWaitMs(round.faults, pace) : 0),
        ).catch((error: unknown) => problems.push(String(error))),
      );
      await Promise.all(waits);
    }
    const endedAt = monotonicMs();
    await strike.end();
    if (allowsTwoWriters(round)) {
      home.oneWriterSince = monotonicMs() + MEET_MS;
      await home.lab.hold(MEET_MS + WRITING_MS);
    }
    await owner?.bringBack();
    await healed(home);
    facts.push(`held ${seconds(endedAt - since)}, healed in ${seconds(monotonicMs() - endedAt)}`);
  } finally {
    const pauses = STORES.map((store) => {
      const outages = findOutages(home.floatingAcks(store, since), since, monotonicMs());
      problems.push(...silences(store, outages, diagnoses));
      return `${store} ${seconds(Math.max(...outages.map(({ from, to }) => to - from)))}`;
    });
    facts.push(`pauses ${pauses.join(', ')}`);
  }
}

/** A copy that is far behind waits patiently in any cluster. It may fall further behind before the fault strikes. */
async function paceNow(home: MixedLab, pace: Pace): Promise<Pace> {
  const [volume] = await home.volumes();
  return (volume?.live_copy?.age_seconds ?? 0) * 1_000 > FAST_LAG_MS_MAX - WRITING_MS ? 'patient' : pace;
}

async function writesAgain(home: MixedLab, store: StoreName, withinMs: number): Promise<void> {
  const look = (): true => {
    if (home.stalled(WRITING_MS).includes(store)) throw new Error(home.whyStalled(store));
    return true;
  };
  // Writes from before the fault do not count.
  await home.lab.hold(WRITING_MS);
  await until('an unattended failover', look, 1_000, withinMs);
}
