import { setTimeout as sleep } from 'node:timers/promises';
import type { FaultLab } from '../fault-lab.ts';
import type { LabHost } from '../host.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { until } from '../until.ts';
import type { Diagnosis } from './checker.ts';
import type { Cast, MixedLab } from './mixed-lab.ts';
import type { DoctorResource } from '../../../src/monitoring/problems/doctor.ts';
import type { ProblemResource } from '../../../src/monitoring/problems/problem-types.ts';

const ASK_EVERY_MS = 5_000;
const ANSWER_MS = 30_000;
/** A live copy that keeps falling behind must stay current for up to ten minutes before it may take over again. */
const HEAL_MS = 720_000;
/** How long the cluster gets to heal by itself, before and between remedies. */
const PATIENCE_MS = 100_000;

/** Asks `doctor` on each host while writes fail, and adds the answers to `diagnoses`. */
export function watchDoctor(home: MixedLab, diagnoses: Diagnosis[]): Disposable {
  const ending = new AbortController();
  const watch = async (host: LabHost): Promise<void> => {
    for (; !ending.signal.aborted; await sleep(ASK_EVERY_MS, null, { ref: false })) {
      if (!home.running.includes(host) || home.stalled(ASK_EVERY_MS).length === 0) continue;
      const askedAt = monotonicMs();
      const problems = await askDoctor(home, host);
      // A struck host may fail to answer, but must not claim that all is well.
      if (problems !== null || !home.struck.has(host))
        diagnoses.push({ host: host.name, askedAt, endedAt: monotonicMs(), problems: problems ?? [] });
    }
  };
  for (const host of home.lab.hosts) void watch(host);
  return { [Symbol.dispose]: () => ending.abort() };
}

/** Waits until the cluster is whole. Starts agents that have exited, and follows `doctor`. */
export function healed(home: MixedLab): Promise<Cast> {
  let since = monotonicMs();
  const look = async (): Promise<Cast> => {
    await restartExited(home);
    if (monotonicMs() - since > PATIENCE_MS) {
      await followDoctor(home);
      since = monotonicMs();
    }
    return home.cast();
  };
  return until('the cluster to heal', look, 1_000, HEAL_MS);
}

/** Does what their service would. */
export async function restartExited(home: FaultLab): Promise<void> {
  for (const host of home.running.filter(({ hasAgent }) => !hasAgent)) {
    home.remark(`The agent of ${host.name} had exited`);
    await home.boot(host);
  }
}

/** Takes the remedies that promote a copy. The checker still holds Kith to every acknowledged write. */
export async function followDoctor(home: MixedLab): Promise<void> {
  for (const problem of (await askDoctor(home, home.sound)) ?? []) {
    const args = commandFor(home, problem);
    if (args === null) continue;
    const outcome = await home.sound.kith(...args).then(() => 'done', String);
    home.remark(`Followed doctor (${problem.id}) with \`kith ${args.join(' ')}\`: ${outcome}`);
  }
}

/** Null if the host does not answer. */
export async function askDoctor(home: FaultLab, host: LabHost): Promise<readonly ProblemResource[] | null> {
  const answer = await host
    .api<DoctorResource>('GET', '/kith/doctor', undefined, ANSWER_MS)
    .catch(() => null);
  const lines = answer?.problems.map(({ severity, id, message }) => `${severity} ${id}: ${message}`);
  home.note(`doctor on ${host.name}: ${lines?.join(' | ') ?? 'no answer'}`);
  return answer?.problems ?? null;
}

function commandFor({ servers }: MixedLab, { remedy }: ProblemResource): readonly string[] | null {
  if (remedy?.type === 'recover_volume') return ['volumes:recover', remedy.volume, '-a', remedy.app];
  if (remedy?.type !== 'promote_follower') return null;
  const server = Object.values(servers).find(({ app }) => app === remedy.provider);
  return server === undefined ? null : [`${server.topic}:switch`, '--confirm', server.app];
}
