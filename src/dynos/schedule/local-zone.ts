/** This computer's time zone. ICU finds no name for an empty or POSIX-style `TZ`. */
export function localZone(): string {
  const zone: string | undefined = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return !zone || zone === 'Etc/Unknown' ? 'UTC' : zone;
}
