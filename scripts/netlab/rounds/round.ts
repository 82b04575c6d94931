import type { Lab } from '../lab.ts';

/** One fault scenario. */
export type Round = {
  /** The description shown by `--list`. */
  readonly about: string;
  /** Injects the fault, waits, and undoes it. @returns the problems found during the fault */
  readonly run: (lab: Lab) => Promise<readonly string[]>;
  /** The network, disks and hosts stay healthy, so every request must succeed. */
  readonly failsNothing?: true;
  /** The round cannot be undone, so it is never drawn at random. */
  readonly isFinal?: true;
};

export type Rounds = Readonly<Record<string, Round>>;
