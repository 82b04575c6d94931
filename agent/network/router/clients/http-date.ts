let text = '';
let endsAt = 0;

/** Returns the current time in HTTP format (RFC 9110 5.6.7), cached per second. */
export function httpDate(): string {
  const now = Date.now();
  // Also refresh if the clock was set back.
  if (now >= endsAt || now < endsAt - 1_000) {
    text = new Date(now).toUTCString();
    endsAt = now - (now % 1_000) + 1_000;
  }
  return text;
}
