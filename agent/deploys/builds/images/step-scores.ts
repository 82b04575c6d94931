import { writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { GIVE_WAY } from '../../../../src/lib/limits/give-way.ts';
import { inspectContainer } from '../../../lib/docker/engine.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { familyOf, listProcesses } from '../../../lib/processes/process-tree.ts';
import { buildLimits, type BuildEngine } from '../sandbox/build-engine.ts';

const STEP_LINE = /---> Running in ([0-9a-f]{12,64})\s*$/;
const LOOK_MS = 100;
const ASK_MS_MAX = 30_000;
/** A process can fork between a listing and the change of its score. */
const ROUNDS = 3;

/** Docker's classic builder takes no score for kills, so this sets it once a step runs. It needs root or the service's capabilities. */
export class StepScores implements Disposable {
  readonly #engine: BuildEngine;
  #step: string | undefined;
  #isWatching = false;

  constructor(engine: BuildEngine) {
    this.#engine = engine;
  }

  onLine(line: string): void {
    this.#step = STEP_LINE.exec(line)?.[1] ?? this.#step;
    if (!this.#isWatching) void this.#watch();
  }

  [Symbol.dispose](): void {
    this.#step = undefined;
  }

  async #watch(): Promise<void> {
    this.#isWatching = true;
    while (this.#step !== undefined) {
      const step = this.#step;
      // A short step's container is already gone.
      const isDone = await this.#score(step).catch(() => true);
      if (isDone && step === this.#step) this.#step = undefined;
      await sleep(LOOK_MS);
    }
    this.#isWatching = false;
  }

  /** Returns false if the container has yet to start. */
  async #score(step: string): Promise<boolean> {
    const { Id, State, HostConfig } = await inspectContainer(
      this.#engine.docker.getContainer(step),
      ASK_MS_MAX,
    );
    const { CpuShares, Memory } = buildLimits(this.#engine);
    // A step can print the id of any container. Without a memory cgroup, the Engine drops the limit.
    if (HostConfig.CpuShares !== CpuShares || (HostConfig.Memory || Memory) !== Memory) return true;
    if (!State.Running) return State.Status !== 'created';
    for (let round = 0; round < ROUNDS; round += 1) {
      for (const pid of familyOf(State.Pid, listProcesses())) {
        // An Engine in another namespace has other process ids.
        if (!textOrEmpty(`/proc/${pid}/cgroup`).includes(Id)) continue;
        await writeFile(`/proc/${pid}/oom_score_adj`, String(GIVE_WAY.bulk.score)).catch(() => {});
      }
    }
    return true;
  }
}
