import assert from 'node:assert/strict';
import { bootMs } from '../../src/dynos/life/boot-limit.ts';
import type { Crash, DynoLife } from '../../src/dynos/life/types.ts';
import type { EffortSample } from '../../src/dynos/starts/effort.ts';
import { createTurns, nextLookAt, stepTurns, type TurnEvent } from '../../src/dynos/starts/turns.ts';
import type { DynoId } from '../../src/ids.ts';
import { DELAY_MS_MAX } from '../../src/lib/limits/start-delay.ts';
import type { ClockQueue } from './clock-queue.ts';
import type { SimPeer } from './sim-peer.ts';

const SLICE_MS = 100;

/** With no threads, the start hangs. With `listensEarly`, only a health check shows when it is done. */
export type StartCost = { readonly cpuMs: number; readonly threads?: number; readonly listensEarly?: true };

type Run = Required<Pick<StartCost, 'cpuMs' | 'threads'>> & {
  readonly life: DynoLife;
  readonly listen: () => void;
  ranMs: number;
  wantedMs: number;
};

/** One core that a host's starting dynos share, with the agent's turns. Asserts that no start fails for the load. */
export class SimCpu {
  costOf: (life: DynoLife) => StartCost = () => ({ cpuMs: 200 });
  /** Spinning threads of other programs. */
  hogs = 0;
  isDiskStalled = false;
  readonly runs = new Map<DynoId, Run>();
  /** How long each failed start had run. */
  readonly failedAfterMs: number[] = [];
  readonly #peer: SimPeer;
  readonly #clock: ClockQueue;
  #turns = createTurns(1);
  #hostRanMs = 0;

  constructor(peer: SimPeer, clock: ClockQueue) {
    this.#peer = peer;
    this.#clock = clock;
    peer.runtime.cpu = this;
    peer.runtime.health.isSick = ({ dyno }) => this.runs.has(dyno);
    this.#slice();
  }

  attach(): void {
    this.#turns = createTurns(1);
    for (const [dyno, { life }] of this.runs) this.tell({ tag: 'started', dyno, slot: life.slot });
  }

  tell(event: TurnEvent): void {
    const { state, effects } = stepTurns(this.#turns, event, this.#clock.now);
    const { run } = this.#peer;
    this.#turns = state;
    assert(state.waiting.length === 0 || nextLookAt(state) < Infinity, 'A dyno waits for nothing');
    for (const { dyno, ...effect } of effects)
      this.#clock.after(0, () => {
        if (run === this.#peer.run && this.#peer.isRunning())
          this.#peer.dispatch({
            tag: 'dyno',
            dyno,
            event: effect.tag === 'launch' ? { tag: 'slug', ok: true } : effect,
          });
      });
  }

  run(life: DynoLife, listen: () => void): void {
    const { cpuMs, threads = 1, listensEarly } = this.costOf(life);
    this.runs.set(life.dyno, { life, listen, cpuMs, threads, ranMs: 0, wantedMs: 0 });
    this.tell({ tag: 'started', dyno: life.dyno, slot: life.slot });
    if (listensEarly) this.#clock.after(SLICE_MS, listen);
  }

  end(dyno: DynoId): void {
    this.runs.delete(dyno);
    this.tell({ tag: 'ended', dyno });
  }

  onCrash(life: DynoLife, { text }: Crash): void {
    const { cpuMs, threads } = this.costOf(life);
    const ms = this.#peer.now().mono - life.launchedAt.mono;
    this.failedAfterMs.push(ms);
    assert(
      threads === 0 || cpuMs > bootMs(life.slot) / 2 || ms >= DELAY_MS_MAX,
      `A dyno that an idle host would start ${text}`,
    );
  }

  #slice(): void {
    this.#clock.after(SLICE_MS, () => this.#slice());
    const running = this.isDiskStalled ? [] : [...this.runs.values()].filter(({ threads }) => threads > 0);
    const threads = running.reduce((sum, run) => sum + run.threads, this.hogs);
    if (threads > 0) this.#hostRanMs += SLICE_MS;
    for (const run of running) {
      run.ranMs += (SLICE_MS * run.threads) / threads;
      run.wantedMs += SLICE_MS;
      if (run.ranMs < run.cpuMs) continue;
      this.runs.delete(run.life.dyno);
      run.listen();
      this.tell({ tag: run.life.slot.checks === undefined ? 'up' : 'listening', dyno: run.life.dyno });
    }
    const { now } = this.#clock;
    if (!this.#peer.isRunning() || now < this.#peer.stalledUntil || now < nextLookAt(this.#turns)) return;
    this.tell({
      tag: 'look',
      isDiskBusy: this.isDiskStalled,
      samples: new Map(this.runs.entries().map(([dyno, run]) => [dyno, this.#sample(run)])),
    });
    for (const { dyno } of this.#turns.waiting)
      this.#peer.dispatch({ tag: 'dyno', dyno, event: { tag: 'preparing' } });
  }

  #sample({ threads, ranMs, wantedMs }: Run): EffortSample {
    const thread = { state: this.isDiskStalled ? 'blocked' : 'runnable', wantedMs } as const;
    return {
      at: this.#clock.now,
      threads: new Map(Array.from({ length: threads }, (_, id) => [String(id), thread])),
      ranMs,
      hostRanMs: this.#hostRanMs,
      isDiskBusy: this.isDiskStalled,
    };
  }
}
