import { PlatformError } from '../errors.ts';
import type { Work } from '../interfaces/setbacks.ts';
import { hideUrlSecrets } from '../names/secret-url.ts';
import { plainLine } from '../text/plain-text.ts';

/** A run of failures of one piece of work. `firstAt` and `lastAt` are in monotonic ms. */
export type FailureStreak = Work & {
  readonly cause: string;
  readonly firstAt: number;
  readonly lastAt: number;
  readonly isLasting: boolean;
};

type Patience = {
  /** The failures count once the first and the latest are this far apart. */
  readonly afterMs: number;
  /** Without a further failure, they are over after this long. It exceeds the longest pause between attempts. */
  readonly forgetMs: number;
};

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
const CAUSE_CHARS_MAX = 300;
const USUAL: Patience = { afterMs: 5 * MINUTE_MS, forgetMs: 30 * MINUTE_MS };
const PATIENCE: Partial<Record<Work['kind'], Partial<Patience>>> = {
  addon: { afterMs: 2 * MINUTE_MS },
  channel: { afterMs: MINUTE_MS },
  drain: { afterMs: MINUTE_MS, forgetMs: Infinity },
  image: { afterMs: MINUTE_MS / 2, forgetMs: 2 * DAY_MS },
  page: { afterMs: MINUTE_MS },
  port: { forgetMs: Infinity },
  provision: { forgetMs: DAY_MS },
  prune: { forgetMs: Infinity },
  restore: { forgetMs: Infinity },
  router: { afterMs: MINUTE_MS },
  stack: { forgetMs: 90 * MINUTE_MS },
  task: { forgetMs: 90 * MINUTE_MS },
};

export function withFailure(
  before: FailureStreak | undefined,
  { kind, key }: Work,
  cause: unknown,
  isFinal: boolean,
  now: number,
): FailureStreak {
  const run = before === undefined || isForgotten(before, now) ? undefined : before;
  const firstAt = run?.firstAt ?? now;
  const isLasting =
    isFinal || run?.isLasting === true || now - firstAt >= (PATIENCE[kind]?.afterMs ?? USUAL.afterMs);
  return {
    kind,
    key,
    cause: plainLine(withoutUrlPaths(causeText(cause)), CAUSE_CHARS_MAX),
    firstAt,
    lastAt: now,
    isLasting,
  };
}

export function isForgotten({ kind, lastAt }: FailureStreak, now: number): boolean {
  return now - lastAt > (PATIENCE[kind]?.forgetMs ?? USUAL.forgetMs);
}

/** An unexpected error may quote anything, such as a query with a password, so its text stays in the log. */
function causeText(cause: unknown): string {
  if (typeof cause === 'string') return cause;
  if (cause instanceof AggregateError) return causeText(cause.errors[0]);
  if (cause instanceof PlatformError) return [cause.message, cause.hint ?? []].flat().join('. ');
  if (cause instanceof Error && ('syscall' in cause || cause.name === 'TimeoutError')) return cause.message;
  return "An unexpected error, which is in the agent's log";
}

/** Receivers often have their token in the path. */
function withoutUrlPaths(text: string): string {
  return hideUrlSecrets(text).replaceAll(/(:\/\/[^\s/"]+)\/[^\s"]*/g, '$1');
}
