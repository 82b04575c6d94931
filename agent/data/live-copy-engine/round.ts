import { PlatformError } from '../../../src/errors.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import { hasCode } from '../../lib/files/system-calls.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { FeedLink } from './feed-link.ts';
import type { Job, Progress } from './files/source-files.ts';
import { planStep } from './pacing.ts';

export type RoundParts = {
  readonly link: FeedLink;
  readonly freezer: Freezer;
  readonly folders: readonly string[];
};
export type Cost = { readonly workMs: number; readonly pauseMs: number };
type Frozen = { readonly state: Progress['state']; readonly pauseMs: number };

/** Time for the freeze itself, and for a busy agent to thaw. */
const LIMIT_MARGIN_MS = 200;
/** A dyno pauses only after its `fsync`, which can take seconds on an SD card. Each timeout leads to the next limit. */
const LIMITS_MS = [950, 3000, 9000];
const RUN_PER_TIMEOUT = 3;
const MARK_FRESH_MS = 300;
const UNSETTLED_MAX = 3;
export const OPENED_FRESH_MS = 30_000;

/** Brings the indexes to the state of folders that no dyno uses. */
export async function captureStopped({ link }: RoundParts): Promise<Cost> {
  await link.wire.ask({ tag: 'mark', isUrgent: true });
  for (let attempt = 0; attempt < UNSETTLED_MAX; attempt += 1) {
    const { isSettled, workMs } = await link.run({ tag: 'pass', mapped: new Set(), isStill: true });
    if (isSettled) return { workMs, pauseMs: 0 };
    await link.tell('suspectAll');
  }
  throw restless();
}

/** Brings the indexes to one instant of folders that dynos write to. */
export async function captureRunning(parts: RoundParts): Promise<Cost> {
  const { link, freezer, folders } = parts;
  const tried = { passes: 0, passMs: 0, freezes: 0, failedMs: 0 };
  let [workMs, unsettled, markedAt, startedAt] = [0, 0, -Infinity, 0];
  const mark = async (): Promise<void> => {
    if (performance.now() - markedAt < MARK_FRESH_MS) return;
    await link.wire.ask({ tag: 'mark' });
    markedAt = performance.now();
  };
  const limitsMs = [...LIMITS_MS];
  await link.tell('patrol');
  for (;;) {
    await mark();
    const pass = await link.run({ tag: 'pass', mapped: await freezer.mapped(folders), isStill: false });
    workMs += pass.workMs;
    if (pass.isSettled && !link.hasChanges) {
      if (performance.now() - link.openedAt > OPENED_FRESH_MS)
        await link.setOpened(await freezer.opened(folders));
      return { workMs, pauseMs: tried.failedMs };
    }
    // A first copy can take hours, which do not count as waiting for a quiet moment.
    startedAt ||= performance.now();
    tried.passes += 1;
    tried.passMs = pass.workMs;
    const step = planStep({ ...tried, elapsedMs: performance.now() - startedAt });
    if (step.tag === 'pass') {
      await pause(step.afterMs, link.wire.signal);
      continue;
    }
    await link.setOpened(await freezer.opened(folders));
    await mark();
    const frozen = await tryFrozen(parts, step.budgetMs, limitsMs);
    if (frozen === null) continue;
    const { state, pauseMs } = frozen;
    if (state === 'settled') return { workMs, pauseMs: Math.max(pauseMs, tried.failedMs) };
    tried.freezes += 1;
    tried.failedMs = Math.max(pauseMs, tried.failedMs);
    workMs += (await link.run(null)).workMs;
    if (state === 'working') continue;
    unsettled += 1;
    if (unsettled === UNSETTLED_MAX) throw restless();
    await link.tell('suspectAll');
  }
}

/** Null if the dynos did not pause in time. That uses up the first of `limitsMs`. */
async function tryFrozen(parts: RoundParts, budgetMs: number, limitsMs: number[]): Promise<Frozen | null> {
  const askedAt = performance.now();
  const limitMs = Math.ceil(Math.max(budgetMs + LIMIT_MARGIN_MS, limitsMs[0] ?? 0));
  try {
    return await parts.link.inTurn(() => passFrozen(parts, budgetMs, limitMs));
  } catch (error) {
    limitsMs.shift();
    if (!hasCode(error, ['timeout']) || limitsMs.length === 0) throw error;
    await pause(RUN_PER_TIMEOUT * Math.min(limitMs, performance.now() - askedAt), parts.link.wire.signal);
    return null;
  }
}

async function passFrozen(
  { link, freezer, folders }: RoundParts,
  budgetMs: number,
  limitMs: number,
): Promise<Frozen> {
  const askedAt = performance.now();
  await using freeze = await freezer.freeze(folders, limitMs);
  const job: Job = { tag: 'pass', mapped: freeze.mapped, isStill: true };
  const state = await link.runFrozen(job, budgetMs);
  const wasStill = await freeze.thaw();
  return {
    state: wasStill ? state : 'working',
    pauseMs: Math.ceil(performance.now() - (freeze.pausedAt ?? askedAt)),
  };
}

function restless(): PlatformError {
  return new PlatformError(
    'unavailable',
    'Cannot copy the volume: a program outside its dynos keeps changing it',
  );
}
