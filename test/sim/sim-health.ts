import assert from 'node:assert/strict';
import type { DynoEffect, DynoEvent, DynoLife } from '../../src/dynos/life/types.ts';
import type { Outcome } from '../../src/ledger/health-checks/check-types.ts';
import type { DynoId } from '../../src/ids.ts';
import type { ClockQueue } from './clock-queue.ts';
import type { Random } from './random.ts';

/** Answers a host's health checks, and asserts their invariants. */
export class SimHealth {
  isSick: (life: DynoLife) => boolean = () => false;
  /** How a sick dyno fails. */
  fault: 'error' | 'timeout' | 'closed' = 'error';
  probes = 0;
  readonly unproven = new Set<DynoId>();
  readonly passed = new Set<DynoId>();
  /** The probes of the current agent. */
  readonly running = new Set<string>();
  readonly #failures = new Map<DynoId, number>();
  readonly #clock: ClockQueue;
  readonly #random: Random;

  constructor(clock: ClockQueue, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  probe(
    life: DynoLife,
    { index, check }: DynoEffect & { tag: 'probe' },
    isAway: boolean,
    report: (dyno: DynoId, event: DynoEvent) => void,
  ): void {
    const key = `${life.dyno}/${index}`;
    assert(!this.running.has(key), 'Two probes of one check overlap');
    assert(life.state.tag !== 'up' || this.passed.has(life.dyno), 'A dyno is up without a pass');
    this.running.add(key);
    this.probes += 1;
    const outcome: Outcome = isAway ? { tag: 'unknown', why: 'no Engine' } : this.#examine(life);
    this.#clock.after(this.#random.between(1, outcome.tag === 'passed' ? 20 : check.timeoutMs), () => {
      this.running.delete(key);
      report(life.dyno, { tag: 'probed', index, outcome });
    });
  }

  save({ dyno, slot, state }: DynoLife, isHealthy: boolean): void {
    const failures = this.#failures.get(dyno) ?? 0;
    if (state.tag === 'stopping')
      assert(
        slot.checks?.some(({ retries }) => failures >= retries),
        'A healthy dyno was stopped',
      );
    if (isHealthy) this.unproven.delete(dyno);
    else this.unproven.add(dyno);
  }

  #examine(life: DynoLife): Outcome {
    const isSick = this.isSick(life);
    this.#failures.set(life.dyno, isSick ? (this.#failures.get(life.dyno) ?? 0) + 1 : 0);
    if (isSick)
      return {
        tag: 'failed',
        why: 'sick',
        ...(this.fault === 'timeout' && { isTimeout: true }),
        ...(this.fault === 'error' && { hasAnswered: true }),
      };
    this.passed.add(life.dyno);
    return { tag: 'passed' };
  }
}
