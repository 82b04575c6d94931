import type { BackOff } from '../../../src/back-off.ts';
import type { Work } from '../../../src/interfaces/setbacks.ts';

/** The schedule of a chore. The runner starts work that is due, and retries a failure while it stays due. */
type Timing<Subject> = {
  /** Delays the first run after the work has become due. */
  readonly firstMs?: number | ((subject: Subject) => number);
  /** Repeats the work this long after each success. */
  readonly everyMs?: number | ((subject: Subject) => number);
  /** For work that should make itself unnecessary: while it stays due, a success is retried like a failure. */
  readonly untilNotDue?: boolean;
  /** By default from 3 seconds to 5 minutes, or to a fixed `everyMs`. A change shortens the wait to `retry.firstMs`. */
  readonly retry?: BackOff;
  /**
   * A longer run is aborted: it must throw if it gives up, and has succeeded if it returns. By default 5 minutes. Use
   * `UNTIL_STUCK` for long work that limits its own steps.
   */
  readonly withinMs?: number;
  /** For work that never ends, such as holding a connection: a run that lasts this long ends earlier failures. */
  readonly steadyMs?: number | ((subject: Subject) => number);
  /** Aborts the run when the work stops being due. Leave it off if the run itself causes that, as a move does. */
  readonly cancels?: boolean;
};

/** One piece of a host's background work. */
export type Chore = Timing<null> & {
  /** Says what it does, as in "update service names". The log and the doctor show it. */
  readonly name: string;
  /** For work whose failure has a wording in src/monitoring/problems/checks/failing-work.ts. */
  readonly work?: Work;
  /** Asked after a change of `watch`, a `wake`, each run, and every minute. By default, the work is always due. */
  readonly isDue?: () => boolean;
  /** Parts of the peer's state. The work runs again when one is replaced. Asked after each event, so keep it cheap. */
  readonly watch?: () => readonly unknown[];
  /** A change or a `wake` only asks `isDue`, and adds no run while the work stays due. */
  readonly keepsPace?: boolean;
  readonly run: (signal: AbortSignal) => unknown;
};

/** The same work for several subjects. Each subject has one run at a time, and fails or succeeds alone. */
export type ChoreForEach<Subject> = Timing<Subject> & {
  readonly name: string;
  /** Asked after a change of `watch`, a `wake`, each run, and every minute. */
  readonly due: () => Iterable<Subject>;
  /**
   * Identifies the subject. A text is a task's name, such as `mend the copy of "photos"`. The doctor shows the id of an
   * app, a host or a site as its name.
   */
  readonly workOf: (subject: Subject) => Work | string;
  /** The parts of the peer's state that `due` reads. Asked after each event, so keep it cheap. */
  readonly watch?: () => readonly unknown[];
  /** The work runs again when one of these values is replaced. */
  readonly inputsOf?: (subject: Subject) => readonly unknown[];
  /** Limits how many subjects run together. */
  readonly atOnce?: number;
  readonly run: (subject: Subject, signal: AbortSignal) => unknown;
};

export type KeptChore = {
  /** Reports a change that `watch` does not show. A single chore runs again; one for each subject asks `due` again. */
  readonly wake: () => void;
  /** Aborts the runs, and resolves once they have ended. Failures stand. */
  readonly stop: () => Promise<void>;
};

/** No limit for the whole run, whose length depends on the user's data. */
export const UNTIL_STUCK = Infinity;
