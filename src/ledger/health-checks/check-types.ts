import type { AppId, ProcessType } from '../../ids.ts';

/** Passes with a status from 200 to 399, if the body contains `content`. */
export type HttpProbe = {
  readonly tag: 'http';
  readonly path: string;
  readonly content: string;
  readonly headers: readonly (readonly [string, string])[];
};

/** Passes with exit status 0. A string runs in a shell; a list is a program and its arguments. */
export type CommandProbe = { readonly tag: 'command'; readonly command: string | readonly string[] };

/** What a health check tests. `uptime` passes once the dyno has run that long. */
export type Probe = HttpProbe | CommandProbe | { readonly tag: 'uptime'; readonly ms: number };

/** `unknown`: the probe could not run, which says nothing about the dyno. `hasAnswered`: the dyno is not silent. */
export type Outcome =
  | { readonly tag: 'passed' }
  | {
      readonly tag: 'failed' | 'unknown';
      readonly why: string;
      readonly isTimeout?: true;
      readonly hasAnswered?: true;
    };

export type HealthCheck = {
  readonly probe: Probe;
  /** From the end of one probe to the start of the next. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** This many failures in a row make the dyno unhealthy. */
  readonly retries: number;
  /** How long failures do not count, unless the dyno is already up. */
  readonly startPeriodMs: number;
  /** The check ends with its first pass. */
  readonly isStartOnly?: true;
};

/** A user's choice for a process type. Without a probe, it changes the timing of the release's checks. */
export type CheckSetting = 'off' | Partial<Omit<HealthCheck, 'isStartOnly'>>;

/** A null setting returns to the release's checks. */
export type CheckBody = {
  readonly kind: 'check.set';
  readonly app: AppId;
  readonly type: ProcessType;
  readonly setting: CheckSetting | null;
};

export type CheckCommand = {
  readonly type: 'check.set';
  readonly app: AppId;
  readonly process: string;
  readonly setting: CheckSetting | null;
};
