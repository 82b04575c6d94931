/**
 * A reader's position in one peer's log of an app. `boot` identifies a run of that peer's agent (wall ms, so it can
 * fall). A crash may lose the latest sequence numbers, so they are comparable only within a boot.
 */
export type LogPosition = { readonly boot: number; readonly seq: number };

export type Advance = {
  readonly position: LogPosition;
  /** False for a line that was seen before, or that comes late from an earlier boot. */
  readonly isFresh: boolean;
  /** Lines between the last one seen and this one. */
  readonly missed: number;
};

/** Advances to line `seq` of `boot`. A reader with no position yet accepts any line and reports no gap. */
export function advance(position: LogPosition | undefined, boot: number, seq: number): Advance {
  if (position === undefined) return { position: { boot, seq }, isFresh: true, missed: 0 };
  const isOld = boot < position.boot || (boot === position.boot && seq <= position.seq);
  if (isOld) return { position, isFresh: false, missed: 0 };
  return { position: { boot, seq }, isFresh: true, missed: Math.max(0, seq - position.seq - 1) };
}

/** Whether `a` comes after `b`. */
export function isLater(a: LogPosition, b: LogPosition): boolean {
  return a.boot > b.boot || (a.boot === b.boot && a.seq > b.seq);
}
