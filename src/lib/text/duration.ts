const UNIT_SECONDS: Readonly<Record<string, number>> = { d: 86_400, h: 3_600, m: 60, s: 1 };

/** Parses `90`, `90s`, `15m`, `1h` or `2d` into seconds. Returns null for invalid input. */
export function parseDuration(text: string): number | null {
  const match = /^(\d{1,9})([smhd]?)$/.exec(text);
  return match === null ? null : Number(match[1]) * (UNIT_SECONDS[match[2] || 's'] ?? 1);
}

/** Writes seconds in the largest unit that keeps them exact. */
export function exactDuration(seconds: number): string {
  const [unit = 's', size = 1] = Object.entries(UNIT_SECONDS).find(([, each]) => seconds % each === 0) ?? [];
  return `${seconds / size}${unit}`;
}

/** The largest unit that fits: `12s`, `3m`, `5h`, `2d`. */
export function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000));
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 48 * 3_600) return `${Math.floor(seconds / 3_600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

/** The two largest units: `12s`, `3m 5s`, `5h`, `2d 1h`. */
export function preciseDuration(ms: number): string {
  const seconds = Math.max(1, Math.round(ms / 1_000));
  const [[unit, size] = ['s', 1], next] = Object.entries(UNIT_SECONDS).filter(([, each]) => each <= seconds);
  const rest = next === undefined ? 0 : Math.floor((seconds % size) / next[1]);
  return `${Math.floor(seconds / size)}${unit}${rest === 0 ? '' : ` ${rest}${next?.[0]}`}`;
}
