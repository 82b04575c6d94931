import type { AppAction } from '../../src/api/monitoring/overview.ts';

/** A remedy that is one call of the API. */
export type Step = {
  readonly label: string;
  /** What will happen, and what is lost. */
  readonly effect: string;
  /** By default, the role `admin`. */
  readonly needs?: AppAction;
  /** The name to type, if the step loses data. */
  readonly confirm?: string;
  /** The label of a field, whose text goes to `run`. */
  readonly asks?: string;
  /** What to say after a success that does not end the finding at once. */
  readonly outcome?: string;
  readonly run: (answer: string) => Promise<unknown>;
};

export const STARTED = 'Started. If it fails, the problem stays or returns.';
