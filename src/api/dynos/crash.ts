import { CRASH_KINDS, type CrashKind, type Failure } from '../../interfaces/endings.ts';
import type { View } from '../../ledger/view.ts';
import { isoTime } from '../time.ts';

const RECENT_MS = 24 * 3_600_000;

/** A crash of one process type with its repeats. It describes the latest. */
export type CrashResource = {
  readonly id: string;
  readonly dyno: string;
  readonly kind: CrashKind;
  /** Such as `exited with status 1`. */
  readonly reason: string;
  readonly peer: { readonly id: string; readonly name: string };
  readonly count: number;
  readonly first_at: string;
  readonly last_at: string;
  /** Empty if the caller may not read the app's output. */
  readonly last_lines: readonly string[];
};

export function recentCrashes(
  { members }: View,
  failures: readonly Failure[],
  now: number,
): readonly CrashResource[] {
  return failures.flatMap((failure) => {
    const kind = CRASH_KINDS.find((each) => each === failure.kind);
    if (kind === undefined || Math.abs(now - failure.lastAt) > RECENT_MS) return [];
    return {
      id: failure.id,
      dyno: failure.process,
      kind,
      reason: failure.text,
      peer: { id: failure.host, name: members.get(failure.host)?.name ?? failure.host },
      count: failure.count,
      first_at: isoTime(failure.firstAt),
      last_at: isoTime(failure.lastAt),
      last_lines: failure.lines,
    };
  });
}
