import type { PeerId } from '../../ids.ts';
import type { AlarmRule, HostEffect, Notice } from './alarm-rules.ts';
import type { Remedy } from './remedy.ts';

export type Severity = 'error' | 'warning' | 'info';

/** Where the log and the plots show a problem or an incident. */
export type Clue = {
  /** The name of an app. */
  readonly app?: string | undefined;
  /** The id of a host. */
  readonly host?: string | undefined;
  /** ISO times. Without them, it is happening now. */
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  /** A process type or a dyno. */
  readonly process?: string | undefined;
  readonly grep?: string | undefined;
};

/** A problem as the API shows it. A newer agent may report an `id` that this one does not know. */
export type ProblemResource = {
  readonly id: string;
  readonly severity: Severity;
  readonly message: string;
  readonly hint: string;
  /** The name of the app that it is about, if any. */
  readonly app?: string | undefined;
  /** The hint's step as data, if the API can take it. */
  readonly remedy?: Remedy | undefined;
  /** Problems with the same value are one finding, such as a dead host and its effects. The first has the next step. */
  readonly group?: string | undefined;
  /** Present if visitors suffer from it now. */
  readonly hurts_visitors?: true | undefined;
  readonly clue?: Clue | undefined;
};

/** What a kind says about one case. The message is "what: why. detail", and `what` is the title of a notification. */
export type Description = Pick<ProblemResource, 'hint' | 'remedy' | 'group' | 'clue'> & {
  readonly what: string;
  readonly why?: string | null;
  readonly detail?: string | null;
  /**
   * Identifies the alarm: a key, or the names that tell this case from others of its kind. The channels' records
   * depend on it, so a change would end the open alarms and send them again.
   */
  readonly about?: string | readonly string[];
  /** One of several failures that share an alarm, and that each get a message. A minor one gets none while the alarm is open. */
  readonly occasion?: Given<'id' | 'name', { isMinor?: boolean }>;
  /** Replaces the kind's severity. */
  readonly severity?: Severity;
  /** Visitors suffer from this case now. `markHarm` adds the problems that cause it. */
  readonly hurtsVisitors?: boolean;
  /** Replaces the hold of the kind's alarm. */
  readonly holdMs?: number;
  /** Replaces parts of the notification. */
  readonly notice?: Partial<Notice>;
  /** What its incident keeps, in Kith's own words. By default, the title is the start of `what`. See `Occurrence`. */
  readonly record?: Partial<Given<'title' | 'fault' | 'reason' | 'hint' | 'process', { from: number }>>;
  /** Only notifications tell of it, because it is over or `doctor` lists its cause. */
  readonly isUnlisted?: boolean;
  /** It is expected for now, so it neither starts nor ends an alarm. */
  readonly isMuted?: boolean;
  /** The alarms that this one's message stands for. */
  readonly effects?: readonly HostEffect[];
  /** Its message stands for the server errors of these apps, by name. With `isChange`, only for those after a change. */
  readonly tellsOf?: { readonly apps: readonly string[]; readonly isChange?: true };
  /** It began soon after a change to its app. */
  readonly isAfterChange?: boolean;
  /** This case causes none of the problems that its kind can. */
  readonly explainsNothing?: boolean;
  /** This case has none of the causes that its kind can have. */
  readonly hasOwnCause?: boolean;
};

/** Something that is wrong now. */
export type Problem = ProblemResource &
  Omit<Description, 'about' | 'hurtsVisitors'> & {
    readonly about?: string;
    /** The host without which nobody can tell whether the problem lasts. */
    readonly host?: PeerId;
    /** While one of these hosts is down, the problem is part of that host's finding. */
    readonly awaits?: readonly PeerId[];
    /** The names that link causes and effects. The problem's own host comes first. */
    readonly involves?: { readonly hosts: readonly string[]; readonly app?: string | undefined };
  };

export type Kind<Id extends string = string> = {
  /** What it is about. It explains only problems that involve the same one. */
  readonly subject: 'cluster' | 'host' | 'app' | 'process';
  readonly severity: Severity;
  /** A kind without an alarm is advice. */
  readonly alarm?: AlarmRule;
  /** The kinds that can cause this one. */
  readonly explainedBy?: readonly Id[];
  /** Takes what a check found. Its fields `host`, `hosts` and `app` name what the problem involves. */
  readonly describe: (given: never) => Description;
};

/** By id. Ids are promises to scripts, and texts may improve. */
export type Kinds = Readonly<Record<string, Kind>>;

/** What a check found: a string for each of `Names`, and `More`. */
export type Given<Names extends string, More = unknown> = Readonly<Record<Names, string> & More>;

/** The result of a host's self-check, and how far its clock is ahead of the requesting peer's. */
export type Examination = {
  readonly peer: PeerId;
  readonly aheadMs: number;
  readonly problems: readonly Problem[];
};

export type Focus = {
  /** Limits an examination to one published range, by its `rangeKey`. Each host first waits for its router to try it. */
  readonly published?: string | undefined;
  /** Leaves out the checks that write to the disk or start a program. */
  readonly isRoutine?: boolean | undefined;
};
