import { CRASH_KINDS, type CrashKind, type Failure } from '../../interfaces/endings.ts';
import type { View } from '../../ledger/view.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { nameApp } from '../../lib/text/name-app.ts';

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
  /** Present while the process type fails, if Kith has seen the cause: that cause and its cure, for people. */
  readonly hint?: string;
};

/** @param isOpen whether a process type still fails. Otherwise its hint is out of date */
export function recentCrashes(
  { members, apps }: View,
  failures: readonly Failure[],
  now: number,
  isOpen: (type: string) => boolean,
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
      ...(failure.hint !== undefined &&
        isOpen(failure.process.replace(/\.\d+$/, '')) && {
          hint: nameApp(failure.hint, apps.get(failure.app)?.name),
        }),
    };
  });
}
