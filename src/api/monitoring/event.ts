import type { EventLevel, EventType } from '../../ledger/events/event-types.ts';
import type { PeerRef } from '../peer-names.ts';
import type { Clue } from '../../monitoring/problems/problem-types.ts';

/** One line of the timeline. Newer agents may add types, and messages may improve. */
export type EventResource = {
  /** An outage's id can change while hosts are still reporting it. */
  readonly id: string;
  /** For an outage or an incident, its beginning. */
  readonly at: string;
  readonly type: EventType;
  readonly level: EventLevel;
  readonly message: string;
  readonly app: { readonly id: string; readonly name: string } | null;
  /** Null if Kith acted by itself, or if the user was not recorded. */
  readonly user: string | null;
  /** For a deploy from git, the first line of the commit's message. */
  readonly commit_description?: string;
  readonly outage?: {
    readonly hosts: readonly PeerRef[];
    /** `ongoing`, `restart`, `shutdown`, `crash`, `power`, `down`, `cut` or `removed`. */
    readonly cause: string;
    /** The total length. Null if a wrong clock hides it. */
    readonly seconds: number | null;
    readonly times: number;
  };
  readonly incident?: {
    /** A problem's id, or `dyno_crashed`, `out_of_memory`, `lock_wait`, `deadlock`, `slow_statement` or `refused_connection`. */
    readonly problem: string;
    /** Null while it lasts. */
    readonly ended_at: string | null;
    readonly times: number;
    /** Why it happened, if the message does not say so. */
    readonly reason?: string;
    /** What ends it. Present only while it lasts. */
    readonly hint?: string;
    /** The page that had most of the trouble, such as `/orders/*`. */
    readonly page?: string;
    /** A text that finds that page's lines in the router's log, as `grep`. */
    readonly log_search?: string;
    /** The address of the client that stood out. */
    readonly client?: string;
    /** A sentence about the change that came just before. */
    readonly change?: string;
    /** The last output before the latest failure, for those who may read the app's log. */
    readonly lines?: readonly string[];
    /** The same for the first of several failures, if it differs. */
    readonly first_lines?: readonly string[];
  };
  readonly clue?: Clue;
  /** After a volume's failover, writes later than this are missing. */
  readonly data_as_of?: string;
};

/** With `fold=true`, one thing that a person did or suffered. If `message` names the apps, `app` is null. */
export type EventRow = EventResource & {
  /** The events that the row stands for, oldest first. Its `level` is at least as bad as theirs. */
  readonly steps?: readonly EventResource[];
};
