import type { Incident } from '../ledger/events/event-types.ts';

export type Incidents = {
  /** What the recording host knows, and the ledger may not yet. Empty if that host does not answer soon. */
  drafts(): Promise<readonly Incident[]>;
};
