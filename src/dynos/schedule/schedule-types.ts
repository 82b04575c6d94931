/** A cron expression, and the IANA time zone that it is read in. The zone of the host never matters. */
export type Schedule = { readonly cron: string; readonly zone: string };

/** Consecutive ticks. A tick is a moment that a schedule names, in ms since the Unix epoch. */
export type TickRange = { readonly first: number; readonly last: number };
