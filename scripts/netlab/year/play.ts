/* An ordinary year: reboots, short power cuts and dropped links must do less harm than they do to one plain host. */
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '../../../src/errors.ts';
import { seconds } from '../databases/verdict.ts';
import type { Checked } from '../files/folders.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { askDoctor, restartExited } from '../mixed/doctor.ts';
import { print } from '../share-rounds.ts';
import { until } from '../until.ts';
import { downtimeMs } from './downtime.ts';
import { happen } from './events.ts';
import { HOSTS, isBusy, nameOf, usualSeconds, type YearEvent } from './plan.ts';
import { STORES, WRITERS, YearLab, type StoreName } from './year-lab.ts';

type Options = {
  readonly seed: number;
  /** If the events would take longer, the lab waits less between them. It leaves out none. */
  readonly minutes: number;
  readonly logs: string | undefined;
  readonly hasDocker: boolean;
};

const LOOK_MS = 1_500;
/** Longer than the wait for a silent host. */
const WRITE_MS = 360_000;
const SETTLE_MS = { min: 10_000, max: 180_000 } as const;
/** Each failed return doubles the wait for the next. */
const HOME_MS = 600_000;

/** @returns whether the year passed */
export async function playYear(
  events: readonly YearEvent[],
  { seed, minutes, logs, hasDocker }: Options,
): Promise<boolean> {
  const openedAt = monotonicMs();
  const folder = logs ?? join(tmpdir(), `kith-year-${process.pid}`);
  process.stdout.write(
    `Seed ${seed}, ${events.length} events, pid ${process.pid}. The PC is host1. Downtimes are for the laptop + a program on the PC\n`,
  );
  await using home = await YearLab.open({ hosts: HOSTS.length, seed, ...(hasDocker && { hasDocker }) });
  const results: boolean[] = [];
  try {
    await home.furnish(
      events.filter(({ kind }) => kind === 'upgrade').length,
      events.some(({ kind }) => isBusy(kind)),
    );
    await writesAgain(home);
    const since = monotonicMs();
    process.stdout.write(`Set up in ${seconds(since - openedAt)}\n`);
    let armed = 0;
    for (const [index, event] of events.entries()) {
      const share = sum(events.slice(0, index + 1).map(usualSeconds)) / sum(events.map(usualSeconds));
      if (
        await home.ready(0).then(
          () => true,
          () => false,
        )
      )
        armed += 1;
      results.push(await playEvent(home, index + 1, event, since + minutes * 60_000 * share));
      if (logs !== undefined || results.includes(false)) home.saveOwnLogs(folder);
    }
    results.push(await bringHome(home), judgeDowntime(home, events, since));
    process.stdout.write(
      `The volume's copy could take over at the start of ${armed} of ${events.length} events\n`,
    );
  } catch (error) {
    results.push(print(false, 'The lab failed', [messageOf(error)]));
  }
  const failed = results.filter((isOk) => !isOk).length;
  if (failed > 0 || logs !== undefined) {
    await home.saveLogs(folder);
    process.stdout.write(`Logs: ${folder}\n`);
  }
  process.stdout.write(`${results.length - failed} passed, ${failed} failed\n`);
  return failed === 0;
}

function playEvent(home: YearLab, number: number, event: YearEvent, dueAt: number): Promise<boolean> {
  return report(home, `${number} ${nameOf(event)}`, async (problems) => {
    await home.forgetFailures().catch((error: unknown) => home.remark(messageOf(error)));
    await happen(home, event, problems).catch((error: unknown) => problems.push(messageOf(error)));
    await home.heal();
    home.struck.clear();
    await writesAgain(home);
    await settle(home, dueAt).catch((error: unknown) => home.remark(`Late: ${messageOf(error)}`));
  });
}

/** Real events are days apart, so the next one waits for the volume's return and for both copies. */
async function settle(home: YearLab, dueAt: number): Promise<void> {
  const leftMs = (minMs: number): number =>
    Math.round(Math.min(SETTLE_MS.max, Math.max(minMs, dueAt - monotonicMs())));
  const isHome = async (): Promise<boolean> => !(await home.away()).includes('volume');
  await until('the volume to return', isHome, LOOK_MS, leftMs(SETTLE_MS.max / 2));
  await until('copies that can take over', () => home.mustBeProtected(), LOOK_MS, leftMs(SETTLE_MS.min));
}

function bringHome(home: YearLab): Promise<boolean> {
  return report(home, 'All data is at home, protected and whole', async (problems) => {
    const isHome = async (): Promise<boolean> => (await home.away()).length === 0 && home.mustBeProtected();
    await until('all data to return', isHome, LOOK_MS, HOME_MS).catch((error: unknown) =>
      problems.push(messageOf(error)),
    );
    await writesAgain(home);
    problems.push(
      ...(await until('a check of the volume', () => home.ask<Checked>('check'), LOOK_MS)).problems,
    );
    for (const { message } of (await askDoctor(home, home.sound)) ?? []) home.remark(`doctor: ${message}`);
  });
}

/** Runs a step, looks for every write so far, and prints a line with the notifications that arrived meanwhile. */
async function report(
  home: YearLab,
  title: string,
  step: (problems: string[]) => Promise<void>,
): Promise<boolean> {
  const [since, clock] = [monotonicMs(), new Date().toISOString().slice(11, 19)];
  const problems: string[] = [];
  home.note(`Event ${title}`);
  try {
    await step(problems);
    problems.push(...(await until('the stored rows', () => home.audit(), LOOK_MS, WRITE_MS)));
  } catch (error) {
    problems.push(messageOf(error));
    await askDoctor(home, home.sound);
  }
  const facts = [
    `down ${describeDowntimes(home, since)}`,
    ...(await home.away().catch(() => [])).map((store) => `${store} is away`),
    `took ${seconds(monotonicMs() - since)} from ${clock}`,
    `load ${loadavg()[0]?.toFixed(1)}`,
  ];
  const told = home.notifications
    .filter(({ at }) => at > since)
    .map((each) => `Notified after ${seconds(each.at - since)}: ${each.title}`);
  return print(problems.length === 0, `${title}: ${facts.join('; ')}`, [
    ...told,
    ...home.remarks.splice(0),
    ...problems,
  ]);
}

/** A copy saves time only when the PC shuts down properly, so a run without that has nothing to compare. */
function judgeDowntime(home: YearLab, events: readonly YearEvent[], since: number): boolean {
  const canGain = events.some(({ kind, host }) => kind === 'reboot' && host === 'pc');
  const isOk = !canGain || sum(downtimes(home, 'volume', since)) < sum(downtimes(home, 'plain', since));
  const writes = STORES.map(
    (store) => `${store} ${WRITERS.flatMap((writer) => home.acks(store, writer, since)).length}`,
  );
  return print(
    isOk,
    `Total downtime in ${seconds(monotonicMs() - since)}: ${describeDowntimes(home, since)}`,
    [
      `Acknowledged writes: ${writes.join(', ')}. Notifications: ${home.notifications.length}`,
      ...(canGain ? [] : ['Not compared, because the PC never rebooted']),
      ...(isOk ? [] : ['The volume was down for at least as long as the app without a copy']),
    ],
  );
}

async function writesAgain(home: YearLab): Promise<void> {
  const since = monotonicMs();
  await until('all writers', () => restartExited(home).then(() => home.mustWrite(since)), 250, WRITE_MS);
}

function downtimes(home: YearLab, store: StoreName, since: number): readonly number[] {
  return WRITERS.map((writer) => downtimeMs(home.acks(store, writer, since), since, monotonicMs()));
}

function describeDowntimes(home: YearLab, since: number): string {
  const parts = STORES.map((store) => {
    const rounded = downtimes(home, store, since).map((ms) => Math.round(ms / 1_000));
    return `${store} ${rounded.join('+')} s`;
  });
  return parts.join(', ');
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}
