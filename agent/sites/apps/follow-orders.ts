/* The worker of an `orders` duty. `src/sites/apps/plan-app.ts` explains the steps. */
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import type { AppId } from '../../../src/ids.ts';
import type { Work } from '../../../src/interfaces/setbacks.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { localIdOf } from '../../../src/ledger/ordered-apps/local-app.ts';
import { markOf } from '../../../src/sites/apps/local-order.ts';
import { planApp, type AppStep } from '../../../src/sites/apps/plan-app.ts';
import { stepTrial, type Trial } from '../../../src/sites/apps/trial.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { writeAll, type OrderParts } from './parts.ts';
import { currentDynos, sightOf, sourcesOf } from './sight.ts';
import { afterRefusal, isRefusal, takeStep, type StepParts } from './take-step.ts';

/** The end of a trial and the arrival of a data key do not change the peer's state. */
const LOOK_MS = 60_000;
const RETRY: BackOff = { firstMs: 1_000, maxMs: 60_000 };
/** A refusal may come from a race, as when a port moves from one app to another. */
const REFUSALS_MAX = 3;

/** Each app has a follower, so that a long download or a failure does not hold up the others. */
export async function followOrders(given: OrderParts, duty: Duty, signal: AbortSignal): Promise<void> {
  const parts = { ...given, addonTurns: new Semaphore(1) };
  const site = duty.key.slice(duty.key.indexOf('/') + 1);
  const stop = new AbortController();
  const running = AbortSignal.any([signal, stop.signal]);
  const followers = new Map<AppId, Promise<void>>();
  const unfollowed = (): readonly AppId[] =>
    sourcesOf(parts, site).filter((source) => !followers.has(source));
  try {
    for (;;) {
      running.throwIfAborted();
      for (const source of unfollowed()) {
        const follower = new AppFollower(parts, site, source);
        followers.set(
          source,
          follower.run(running).catch((error: unknown) => stop.abort(error)),
        );
      }
      await parts.localPeer.when(() => unfollowed().length > 0, { withinMs: LOOK_MS, signal: running });
      parts.setbacks.succeeded(duty);
    }
  } finally {
    stop.abort();
    await Promise.all(followers.values());
  }
}

class AppFollower {
  readonly #parts: StepParts;
  readonly #site: SiteId;
  readonly #source: AppId;
  #trial: Trial | null = null;

  constructor(parts: StepParts, site: SiteId, source: AppId) {
    this.#parts = parts;
    this.#site = site;
    this.#source = source;
  }

  /** Works on each step until the plan names another. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const { key } = this.#look();
      const isOver = (): boolean => this.#look().key !== key;
      const over = new AbortController();
      const working = this.#work(key, AbortSignal.any([signal, over.signal]));
      try {
        let hasEnded = false;
        while (!hasEnded) hasEnded = await this.#parts.localPeer.when(isOver, { withinMs: LOOK_MS, signal });
      } finally {
        over.abort();
        await working;
      }
    }
  }

  async #work(key: string, signal: AbortSignal): Promise<void> {
    const { localPeer, setbacks, log } = this.#parts;
    const work: Work = { kind: 'orders', key: `orders/${localIdOf(localPeer.view(), this.#source)}` };
    const refusals: unknown[] = [];
    for (let tries = 1; !signal.aborted; tries += 1) {
      try {
        const { step, key: now } = this.#look();
        if (now === key) await this.#try(step, refusals, signal);
      } catch (err) {
        if (signal.aborted) break;
        log.warn({ source: this.#source, step: key, err }, 'failed to follow an order');
        setbacks.failed(work, err);
      }
      await pause(backOffMs(RETRY, tries, Math.random()), signal);
    }
    setbacks.succeeded(work);
  }

  async #try(step: AppStep, refusals: unknown[], signal: AbortSignal): Promise<void> {
    try {
      await takeStep(this.#parts, step, signal);
    } catch (error) {
      if (isRefusal(error) && refusals.push(error) >= REFUSALS_MAX)
        await writeAll(this.#parts, afterRefusal(this.#parts, step, refusals.pop()), signal);
      throw error;
    }
  }

  /** `key` changes when the step is done or outdated. */
  #look(): { readonly step: AppStep; readonly key: string } {
    const sight = sightOf(this.#parts, this.#site, this.#source);
    if (sight === null) return { step: { do: 'rest' }, key: 'no order' };
    const app = sight.view.apps.get(localIdOf(sight.view, this.#source));
    const trial =
      app?.ordered?.attempt?.stage === 'trial'
        ? stepTrial(this.#trial, currentDynos(this.#parts, app), app.group !== null, performance.now())
        : null;
    this.#trial = trial;
    const step = planApp({
      ...sight,
      whyCrashing: () => trial?.failure ?? null,
      isTrialOver: trial?.isOver === true,
    });
    const asked = 'order' in step ? [markOf(step.order), step.order.at] : [];
    return { step, key: [step.do, app?.id, app?.ordered?.revision, ...asked].join(' ') };
  }
}
