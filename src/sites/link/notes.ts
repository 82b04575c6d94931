import { z } from 'zod';

/** A write takes the writer's time as its version, but always more than the version that it replaces. */
const versioned = z.object({ version: z.number() });

/** What a cluster remembers about a link outside its ledger. */
export const noteShape = z.object({
  site: z.string(),
  seen: versioned
    .extend({
      lastAt: z.number(),
      knownKey: z.string().exactOptional(),
      aheadAt: z.number().exactOptional(),
      cluster: z.string().exactOptional(),
      hasTwin: z.boolean().exactOptional(),
      hasLeft: z.boolean().exactOptional(),
    })
    .nullable(),
  attempt: versioned
    .extend({ failure: z.string().exactOptional(), isRefused: z.boolean().exactOptional() })
    .nullable(),
  report: versioned.extend({ packed: z.string() }).nullable(),
  /** By `MONTH PEER`. Each host counts only its own connections. */
  bytes: z.record(z.string(), z.number()),
});
export type Note = z.infer<typeof noteShape>;

export function emptyNote(site: string): Note {
  return { site, seen: null, attempt: null, report: null, bytes: {} };
}

/** The result does not depend on the order or repetition of merges. */
export function mergeNotes(a: Note, b: Note): Note {
  const bytes = { ...a.bytes };
  for (const [key, count] of Object.entries(b.bytes)) bytes[key] = Math.max(count, bytes[key] ?? 0);
  return {
    site: a.site,
    seen: newer(a.seen, b.seen),
    attempt: newer(a.attempt, b.attempt),
    report: newer(a.report, b.report),
    bytes,
  };
}

function newer<Value extends { readonly version: number }>(a: Value | null, b: Value | null): Value | null {
  if (a === null || b === null) return a ?? b;
  if (a.version !== b.version) return a.version > b.version ? a : b;
  const textOf = (value: Value): string => JSON.stringify(value, Object.keys(value).sort());
  return textOf(a) >= textOf(b) ? a : b;
}
