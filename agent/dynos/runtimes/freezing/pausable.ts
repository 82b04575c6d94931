import { setTimeout as sleep } from 'node:timers/promises';
import { PlatformError } from '../../../../src/errors.ts';

export type PauseOrder = {
  /** By `performance.now()`. */
  readonly deadline: number;
  /** Registers the shell command that undoes a step. Call it before the step. */
  readonly undoWith: (command: string) => void;
};

/** One way to pause one dyno. Every method succeeds if the dyno has exited. */
export interface Pausable {
  pause(order: PauseOrder): Promise<void>;
  /** Undoes `pause`, even a failed one. False if something else had resumed the dyno. */
  resume(): Promise<boolean>;
  /** Undoes an earlier agent's pause. */
  release(): Promise<void>;
}

export type VolumeWriter = {
  readonly pausable: Pausable;
  /** See `Freeze.mapped`. */
  mapped(): Promise<readonly bigint[]>;
  /** See `Freezer.opened`. */
  opened?(): Promise<readonly bigint[]>;
};

/** A process pauses only once it has finished its write to the disk. */
export async function untilPaused(isPaused: () => boolean, deadline: number): Promise<void> {
  while (!isPaused()) {
    mustBeInTime(deadline);
    await sleep(1);
  }
}

export function mustBeInTime(deadline: number): void {
  if (performance.now() < deadline) return;
  throw new PlatformError('timeout', 'A dyno did not pause in time. Its host or disk may be overloaded');
}
