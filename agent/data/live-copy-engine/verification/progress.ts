import { z } from 'zod';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import type { SideName } from './pair.ts';
import { WALK_START } from './spots.ts';

function progressShape() {
  const next = z.object({ id: z.int(), chunk: z.int() }).nullable();
  const file = z.object({ host: z.string(), path: z.string() });
  return z.object({
    copies: z.object({ writer: z.string(), holder: z.string() }),
    /** The start and the size of the last complete walk. */
    verifiedAt: z.number().nullable(),
    bytes: z.number(),
    walk: z
      .object({ startedAt: z.number(), isUrgent: z.boolean(), bytes: z.number(), writer: next, holder: next })
      .nullable(),
    mended: z.array(file.extend({ at: z.number() })),
    damaged: z.array(file),
  });
}

/** What a verifier keeps in both indexes. */
export type Progress = z.infer<ReturnType<typeof progressShape>>;

export function newWalk(isUrgent: boolean): NonNullable<Progress['walk']> {
  return { startedAt: Date.now(), isUrgent, bytes: 0, writer: WALK_START, holder: WALK_START };
}

/** Other copies start anew. After a handover that is urgent, because the former writer's host may be about to leave. */
export function readProgress(text: string, copies: Readonly<Record<SideName, string>>): Progress {
  const stored = progressShape().safeParse(jsonOrNull(text)).data;
  if (stored?.copies.writer === copies.writer && stored.copies.holder === copies.holder) return stored;
  const walk = newWalk(stored !== undefined && stored.copies.writer !== copies.writer);
  return { copies, verifiedAt: null, bytes: 0, walk, mended: stored?.mended ?? [], damaged: [] };
}
