import { readdirSync } from 'node:fs';
import { signalAll } from '../../../lib/processes/process-tree.ts';
import { readKernelFile, unlessEnded } from './kernel-file.ts';
import { mustBeInTime, untilPaused, type Pausable, type PauseOrder } from './pausable.ts';

/** Stopped, stopped by a debugger, or exited. */
const STILL_STATES: ReadonlySet<string> = new Set(['T', 't', 'Z', 'X', '']);

/**
 * Pauses a dyno with SIGSTOP. Parents stop before their children and continue after them. A shell that saw its child
 * stopped would take the terminal from it, as after Ctrl-Z.
 */
export class SignalPause implements Pausable {
  readonly #pids: () => readonly number[];
  /** Children first. Omits processes that were stopped before, which stay stopped. */
  #stopped: number[] = [];
  #seen = new Set<number>();

  constructor(pids: () => readonly number[]) {
    this.#pids = pids;
  }

  async pause({ deadline, undoWith }: PauseOrder): Promise<void> {
    for (;;) {
      // A process can fork, or continue another, until it has stopped.
      const left = this.#pids().filter((pid) => !this.#seen.has(pid) || !isStill(pid));
      if (left.length === 0) return;
      for (const generation of generationsOf(left)) {
        mustBeInTime(deadline);
        for (const pid of generation) this.#seen.add(pid);
        const running = generation.filter((pid) => !isStill(pid));
        if (running.length === 0) continue;
        undoWith(`kill -CONT ${running.join(' ')}`);
        this.#stopped.unshift(...running);
        signalAll(running, 'SIGSTOP');
        await untilPaused(() => running.every(isStill), deadline);
      }
    }
  }

  async resume(): Promise<boolean> {
    try {
      return this.#seen.values().every(isStill);
    } finally {
      signalAll(this.#stopped, 'SIGCONT');
      this.#stopped = [];
      this.#seen = new Set();
    }
  }

  async release(): Promise<void> {
    signalAll(generationsOf(this.#pids()).flat().filter(isStill).toReversed(), 'SIGCONT');
  }
}

function generationsOf(pids: readonly number[]): number[][] {
  const parents = new Map(pids.map((pid) => [pid, Number(statOf(`/proc/${pid}`)[1])]));
  const generations: number[][] = [];
  for (;;) {
    const eldest = [...parents].filter(([, parent]) => !parents.has(parent)).map(([pid]) => pid);
    if (eldest.length === 0) return generations;
    generations.push(eldest);
    for (const pid of eldest) parents.delete(pid);
  }
}

function isStill(pid: number): boolean {
  const threads = unlessEnded(() => readdirSync(`/proc/${pid}/task`), []);
  return threads.every((thread) => STILL_STATES.has(statOf(`/proc/${pid}/task/${thread}`)[0] ?? ''));
}

/** The fields after the command's name: state, parent and so on. */
function statOf(dir: string): string[] {
  const stat = readKernelFile(`${dir}/stat`);
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}
