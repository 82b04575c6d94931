/* The worker of an `orders` duty. `src/sites/apps/plan-app.ts` explains the steps. */
import type { BackOff } from '../../../src/back-off.ts';
import type { AppId } from '../../../src/ids.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { subjectOfDuty } from '../../../src/ledger/rollouts/rollout-duties.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { localIdOf } from '../../../src/ledger/ordered-apps/local-app.ts';
import { markOf } from '../../../src/sites/apps/local-order.ts';
import { planApp, type AppStep } from '../../../src/sites/apps/plan-app.ts';
import { stepTrial, type Trial } from '../../../src/sites/apps/trial.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { writeAll, type OrderParts } from './parts.ts';
import { currentDynos, sightOf, sourcesOf } from './sight.ts';
import { afterRefusal, isRefusal, takeStep, type StepParts } from './take-step.ts';

/** The end of a trial and the arrival of a data key do not change the peer's state. */
const LOOK_MS = 60_000;
const RETRY: BackOff = { firstMs: 1_000, maxMs: 60_000 };
/** A refusal may come from a race, as when a port moves from one app to another. */
const REFUSALS_MAX = 3;

/** `key` changes when the step is done or outdated. */
type PlannedStep = { readonly step: AppStep; readonly key: string };

/** Each app has a follower, so that a long download or a failure does not hold up the others. */
export async function followOrders(given: OrderParts, duty: Duty, signal: AbortSignal): Promise<void> {
  const parts = { ...given, addonTurns: new Semaphore(1) };
  const site = subjectOfDuty(duty);
  const stop = new AbortController();
  const running = AbortSignal.any([signal, stop.signal]);
  const followers = new Map<AppId, Promise<void>>();
  const unfollowed = (): readonly AppId[] =>
    sourcesOf(parts, site).filter((source) => !followers.has(source));
  try {
    for (;;) {
      running.throwIfAborted();
      for (const source of unfollowed()) {
        const following = followApp(parts, site, source, running).catch((error: unknown) =>
          stop.abort(error),
        );
        followers.set(source, following);
      }
      await parts.localPeer.when(() => unfollowed().length > 0, { withinMs: LOOK_MS, signal: running });
      parts.setbacks.succeeded(duty);
    }
  } finally {
    stop.abort();
    await Promise.all(followers.values());
  }
}

/** Works on each step until the plan names another. */
async function followApp(parts: StepParts, site: SiteId, source: AppId, signal: AbortSignal): Promise<void> {
  const { localPeer, chores } = parts;
  const plan = stepPlanner(parts, site, source);
  while (!signal.aborted) {
    const { key } = plan();
    const refusals: unknown[] = [];
    await using _ = chores.keep({
      name: 'follow an order',
      work: { kind: 'orders', key: `orders/${localIdOf(localPeer.view(), source)}` },
      untilNotDue: true,
      retry: RETRY,
      withinMs: UNTIL_STUCK,
      run: async (over) => {
        const { step, key: now } = plan();
        if (now === key) await tryStep(parts, step, refusals, AbortSignal.any([signal, over]));
      },
    });
    let isOver = false;
    while (!isOver) isOver = await localPeer.when(() => plan().key !== key, { withinMs: LOOK_MS, signal });
  }
}

async function tryStep(
  parts: StepParts,
  step: AppStep,
  refusals: unknown[],
  signal: AbortSignal,
): Promise<void> {
  try {
    await takeStep(parts, step, signal);
  } catch (error) {
    if (isRefusal(error) && refusals.push(error) >= REFUSALS_MAX)
      await writeAll(parts, afterRefusal(parts, step, refusals.pop()), signal);
    throw error;
  }
}

/** Each call of the result also advances the app's trial. */
function stepPlanner(parts: StepParts, site: SiteId, source: AppId): () => PlannedStep {
  let trial: Trial | null = null;
  return () => {
    const sight = sightOf(parts, site, source);
    if (sight === null) return { step: { do: 'rest' }, key: 'no order' };
    const app = sight.view.apps.get(localIdOf(sight.view, source));
    trial =
      app?.ordered?.attempt?.stage === 'trial'
        ? stepTrial(trial, currentDynos(parts, app), app.group !== null, performance.now())
        : null;
    const step = planApp({
      ...sight,
      whyCrashing: () => trial?.failure ?? null,
      isTrialOver: trial?.isOver === true,
    });
    const asked = 'order' in step ? [markOf(step.order), step.order.at] : [];
    return { step, key: [step.do, app?.id, app?.ordered?.revision, ...asked].join(' ') };
  };
}
