/** Length of `2026-01-31T12:00:00.123456789Z`. */
const UTC_CHARS = 30;
/** The same with `+02:00` in place of the `Z`. */
const LOCAL_CHARS = 35;
const SECONDS_CHARS = 19;
const Z = 0x5a;

export type Stamped = {
  /** Fixed-width UTC, so string order equals time order. */ readonly time: string;
  readonly textAt: number;
};

let lastLocal = '';
let lastUtc = '';

/**
 * Parses the timestamp that prefixes a line in the Engine's log. Before Engine 25.0 the `local` log driver uses the
 * daemon's time zone, whose offset can change within a log.
 */
export function readStamp(frame: Buffer): Stamped {
  if (frame[UTC_CHARS - 1] === Z) {
    return { time: frame.toString('latin1', 0, UTC_CHARS), textAt: UTC_CHARS + 1 };
  }
  const local = frame.toString('latin1', 0, LOCAL_CHARS);
  const second = local.slice(0, SECONDS_CHARS) + local.slice(UTC_CHARS - 1);
  if (second !== lastLocal) {
    lastUtc = new Date(second).toISOString().slice(0, SECONDS_CHARS);
    lastLocal = second;
  }
  return { time: `${lastUtc}${local.slice(SECONDS_CHARS, UTC_CHARS - 1)}Z`, textAt: LOCAL_CHARS + 1 };
}
