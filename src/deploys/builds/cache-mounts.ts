/*
 * Tools such as make and cargo reuse an output in a cache mount if it is newer than its source. That releases wrong code
 * in three cases, so the build then gets empty mounts:
 *
 * - A file has its earlier content again. Docker's layer cache may then supply it, with its earlier time.
 * - A step was killed while it wrote an output.
 * - The clock was set back after a step wrote an output.
 */
import { z } from 'zod';

/** What one host knows about an app's cache mounts. Each file is a hash of its path and content. */
export const mountRecord = z.object({
  namespace: z.string(),
  /** Wall ms. Null unless the last build's steps ended by themselves. */
  endedMs: z.number().nullable(),
  files: z.array(z.string()),
  /** The files that only earlier builds had, latest first. */
  former: z.array(z.string()),
});
export type MountRecord = z.infer<typeof mountRecord>;

const FORMER_MAX = 50_000;

/**
 * @param files the path of each file of this build, by its hash
 * @returns the record for the time of the build, and the reason if it gives up the last build's mounts
 */
export function planMounts(
  last: MountRecord | null,
  files: ReadonlyMap<string, string>,
  now: number,
  unusedNamespace: string,
): { readonly record: MountRecord; readonly reason: string | null } {
  const reason = last === null ? null : whyStale(last, files, now);
  const namespace = last === null || reason !== null ? unusedNamespace : last.namespace;
  const known = last === null ? [] : [...last.files, ...last.former];
  const former = known.filter((hash) => !files.has(hash)).slice(0, FORMER_MAX);
  return { record: { namespace, endedMs: null, files: [...files.keys()], former }, reason };
}

function whyStale(
  { endedMs, former }: MountRecord,
  files: ReadonlyMap<string, string>,
  now: number,
): string | null {
  if (endedMs === null) return 'the last build was interrupted';
  if (endedMs > now) return "this host's clock was set back";
  const reverted = former.find((hash) => files.has(hash));
  return reverted === undefined ? null : `${files.get(reverted)} was reverted`;
}
