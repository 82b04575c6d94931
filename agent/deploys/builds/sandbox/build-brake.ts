/*
 * Performs src/deploys/builds/brake.ts with signals, which work on every host. A cgroup cannot do it: version 1 only
 * kills at its limit, and `memory.high` of version 2 makes a build read its own code from the disk again and again.
 */
import { readScript } from '../../../../outside/read-script.ts';
import { Child } from '../../../../outside/run.ts';
import {
  chooseLargest,
  newBrake,
  nextLookMs,
  stepBrake,
  type Room,
} from '../../../../src/deploys/builds/brake.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { familyOf, listProcesses, signalAll } from '../../../lib/processes/process-tree.ts';

const RESUME = readScript(import.meta.dirname, 'resume-build.sh');
const RETRY_MS = 100;
/** A shorter wait is not worth a line in the build's output. */
const NOTICED_MS = 1_000;

/** Slows the processes of one build command while memory is short, until it is disposed. */
export class BuildBrake implements Disposable {
  hasKilled = false;
  readonly #leader: number;
  readonly #readRoom: () => Room;
  #onSlowed: (() => void) | null;
  #brake = newBrake(performance.now());
  #timer: NodeJS.Timeout;
  /** In the order in which they resume. */
  #paused: readonly number[] = [];
  #guard: Child | undefined;

  /** @param leader the leader of the command's session */
  constructor(leader: number, readRoom: () => Room, onSlowed: () => void) {
    this.#leader = leader;
    this.#readRoom = readRoom;
    this.#onSlowed = onSlowed;
    this.#timer = setTimeout(() => this.#look(), 0);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#resume();
    this.#guard?.stdin.end();
  }

  #look(): void {
    let waitMs = RETRY_MS;
    try {
      const room = this.#readRoom();
      const { brake, mustKill } = stepBrake(this.#brake, room, performance.now());
      this.#brake = brake;
      if (brake.isPaused) this.#pause();
      else this.#resume();
      if (mustKill) this.#kill();
      if (brake.pausedMs >= NOTICED_MS) {
        this.#onSlowed?.();
        this.#onSlowed = null;
      }
      waitMs = nextLookMs(room);
    } catch {
      // The agent is out of file descriptors or memory for now. A build must not stay paused for that.
      this.#resume();
    }
    this.#timer = setTimeout(() => this.#look(), waitMs);
  }

  /** Parents stop first and resume last, because a shell with job control takes a stopped child for a failed one. */
  #pause(): void {
    if (this.#paused.length > 0) return;
    // The group stops at once. Finding those that have left it, as ninja's compilers do, takes longer.
    this.#paused = [-this.#leader];
    signalAll(this.#paused, 'SIGSTOP');
    const family = familyOf(this.#leader, listProcesses());
    this.#paused = [...family.toReversed(), -this.#leader];
    // Without bubblewrap, a build outlives a killed agent, and would hold its memory for ever.
    this.#guard ??= new Child('/bin/sh', ['-c', RESUME], { isGroup: true, withinMs: Infinity });
    this.#guard.stdin.write(`${this.#paused.join(' ')}\n`);
    signalAll(family, 'SIGSTOP');
  }

  #resume(): void {
    if (this.#paused.length === 0) return;
    signalAll(this.#paused, 'SIGCONT');
    this.#paused = [];
    this.#guard?.stdin.write('\n');
  }

  /** Some builds repeat the work of a lost process, and pass. */
  #kill(): void {
    const family = familyOf(this.#leader, listProcesses());
    const largest = chooseLargest(family.map((pid) => ({ pid, usedMiB: usedMiBOf(pid) })));
    if (largest === undefined) {
      this.#brake = { ...this.#brake, isSpared: true };
      return;
    }
    this.hasKilled = true;
    signalAll([largest.pid], 'SIGKILL');
  }
}

function usedMiBOf(pid: number): number {
  return textOrEmpty(`/proc/${pid}/status`)
    .matchAll(/^(?:RssAnon|RssShmem|VmSwap):\s+(\d+)/gm)
    .reduce((sum, [, kib]) => sum + Number(kib) / 1_024, 0);
}
