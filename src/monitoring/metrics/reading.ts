import { z } from 'zod';

export const rowsShape = z.record(z.string(), z.array(z.number()).readonly());

export const hostShape = z.object({
  load: z.number(),
  memoryUsedMiB: z.number(),
  memoryTotalMiB: z.number(),
  diskUsedMiB: z.number().nullable(),
  diskTotalMiB: z.number().nullable(),
  celsius: z.number().nullable(),
});
export type HostReading = z.infer<typeof hostShape>;

export const readingShape = z.object({
  host: hostShape,
  /** Null if the router did not answer. */
  router: z.object({ run: z.string(), apps: rowsShape }).nullable(),
  /** The sum over each app's dynos on this host, by app id. */
  usage: z.record(z.string(), z.object({ memoryMiB: z.number(), cpu: z.number() })),
  ledger: z.object({ known: z.number(), waiting: z.number(), quarantined: z.number() }),
  agent: z.object({ rssBytes: z.number(), busySeconds: z.number(), delaySecondsMax: z.number() }),
});

/** Everything that one peer measures at one moment. */
export type Reading = z.infer<typeof readingShape>;
