import { FIRST_WAIT_MS_MAX } from '../../../src/data/backups/next-backup.ts';
import type { Backups } from '../../../src/interfaces/backups.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import type { Finding } from '../../../src/data/protection/sight.ts';
import { nextTick } from '../../../src/dynos/schedule/schedule.ts';
import { type PlannerParts, PolicyPlanner } from '../../lib/policy-planner.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { authorOf } from '../../../src/data/protection/failover-rules.ts';
import type { Mirrors } from '../../../src/interfaces/mirrors.ts';
import { backOffMs, NO_JITTER, type BackOff } from '../../../src/back-off.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { PeerId } from '../../../src/ids.ts';
import { lacksDataDirectory } from '../../../src/lib/limits/disk-need.ts';

type Parts = PlannerParts & {
  readonly backups: Backups;
  readonly mirrors: Pick<Mirrors, 'wishAt'>;
  readonly setbacks: Setbacks;
  readonly config: { readonly steadyMs: number };
};

/** A dyno has settled after this many times the wait of a deploy, which makes a minute. */
const SETTLE_FACTOR = 6;
/** Dynos and free space change without an op, so the plan is repeated: soon after news, and then more and more rarely. */
const LOOKS: BackOff = { firstMs: 2_000, maxMs: 5 * 60_000 };
const WAITING_LOOK_MS = 10_000;
const BETWEEN_MS = 100;
/** Keeps planning to a small part of the time in a large cluster. */
const BETWEEN_MS_PER_APP = 5;

/** Keeps all data in line with the cluster's policy. */
export async function applyPolicy(parts: Parts, duty: Duty, signal: AbortSignal): Promise<void> {
  const { localPeer, setbacks, config } = parts;
  const planner = new PolicyPlanner(parts);
  const countAlive = (): number => localPeer.peers().filter(({ verdict }) => verdict === 'alive').length;
  const draining = (): readonly PeerId[] =>
    localPeer
      .peers()
      .flatMap(({ peer, verdict, facts }) => (verdict === 'alive' && facts?.draining === true ? peer : []));
  const settleMs = SETTLE_FACTOR * config.steadyMs;
  const countLost = (): number =>
    localPeer.peers().filter(({ facts }) => lacksDataDirectory(facts?.disk)).length;
  let drainedSince = new Map<PeerId, number>();
  for (let quietLooks = 1; !signal.aborted;) {
    const [{ known, apps }, alive] = [localPeer.view(), countAlive()];
    const lost = countLost();
    const now = performance.now();
    drainedSince = new Map(draining().map((peer) => [peer, drainedSince.get(peer) ?? now]));
    const newDrains = [...drainedSince].flatMap(([peer, since]) => (now - since < settleMs ? peer : []));
    const findings = await planner.plan({ settleMs, newDrains });
    const failures: unknown[] = [];
    for (const finding of wishesFirst(findings)) {
      signal.throwIfAborted();
      await perform(parts, finding).catch((error: unknown) => failures.push(error));
    }
    if (failures.length > 0) setbacks.failed(duty, failures[0]);
    else setbacks.succeeded(duty);
    await pause(BETWEEN_MS + BETWEEN_MS_PER_APP * apps.size, signal);
    const hasChanged = (): boolean =>
      localPeer.view().known !== known ||
      countAlive() !== alive ||
      countLost() !== lost ||
      draining().length !== drainedSince.size;
    const hasNews = await localPeer.when(hasChanged, {
      withinMs: lookAfterMs(findings, quietLooks),
      signal,
    });
    quietLooks = hasNews ? 1 : quietLooks + 1;
  }
}

/** The time until the next plan, unless there is news. */
export function lookAfterMs(findings: readonly Finding[], quietLooks: number): number {
  const lookMs = backOffMs(LOOKS, quietLooks, NO_JITTER);
  return findings.some(({ tag }) => tag === 'wait') ? Math.min(lookMs, WAITING_LOOK_MS) : lookMs;
}

/** A change of failover is only safe at the moment of the plan, and the other steps may wait for hosts. */
export function wishesFirst(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted((a, b) => Number(isWish(b)) - Number(isWish(a)));
}

function isWish(finding: Finding): boolean {
  return finding.tag === 'write' && finding.command.type === 'volume.mirror';
}

async function perform({ localPeer, backups, mirrors }: Parts, finding: Finding): Promise<void> {
  if (finding.tag === 'expire') await backups.destroy(finding.backup);
  if (finding.tag !== 'write') return;
  const { command } = finding;
  if (command.type === 'volume.mirror') {
    await mirrors.wishAt(authorOf(localPeer.view(), command) ?? localPeer.self, command);
    return;
  }
  const before = localPeer.view().backups.schedules.get(command.schedule.id);
  const schedule =
    before?.isEnded !== false ? await sparingDynos(backups, command.schedule) : command.schedule;
  await localPeer.command({ ...command, schedule }, BY_KITH);
  if (before !== undefined) backups.release(before);
}

/** Without restic a backup stops the app, so even the first one waits for the scheduled time. */
async function sparingDynos(backups: Backups, schedule: BackupSchedule): Promise<BackupSchedule> {
  if (schedule.repository === undefined || (await backups.whyNoRestic(schedule)) === null) return schedule;
  const now = Date.now();
  return {
    ...schedule,
    firstAt: Math.min(nextTick(schedule, schedule.firstAt ?? now) ?? now, now + FIRST_WAIT_MS_MAX),
  };
}
