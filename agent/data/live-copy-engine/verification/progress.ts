import { dequal } from 'dequal';
import { z } from 'zod';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import type { SideName } from './pair.ts';
import { type Spot, WALK_START } from './spots.ts';

function progressShape() {
  const next = z.object({ id: z.int(), chunk: z.int() }).nullable();
  const file = z.object({ host: z.string(), path: z.string() });
  return z.object({
    copies: z.object({ writer: z.string(), holder: z.string() }),
    /** The start and the size of the last complete walk. */
    verifiedAt: z.number().nullable(),
    bytes: z.number(),
    /** Writer and holder have changed places since that walk ended. */
    hasMoved: z.boolean().optional(),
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

/**
 * A note travels with its side's files. So if both sides have a note of the same pair under another writer, they have
 * only changed places, and all that was verified still is. Any other pair starts anew.
 */
export function readProgress(
  notes: Readonly<Record<SideName, string>>,
  copies: Readonly<Record<SideName, string>>,
): Progress {
  const [own, other] = [notes.writer, notes.holder].map(
    (text) => progressShape().safeParse(jsonOrNull(text)).data,
  );
  const stored = own ?? other;
  if (stored !== undefined && dequal(stored.copies, copies)) return stored;
  if (own === undefined || own.copies.writer === copies.writer || !dequal(own.copies, other?.copies))
    return {
      copies,
      verifiedAt: null,
      bytes: 0,
      walk: newWalk(false),
      mended: stored?.mended ?? [],
      damaged: [],
    };
  const { walk } = own;
  // The note may have missed a handover, so it cannot tell which side is which.
  const next = walk && behind(walk.writer, walk.holder);
  return { ...own, copies, hasMoved: true, walk: walk && { ...walk, writer: next, holder: next } };
}

/** Null is the end of a walk. */
function behind(a: Spot | null, b: Spot | null): Spot | null {
  if (a === null || b === null) return a ?? b;
  return a.id > b.id || (a.id === b.id && a.chunk < b.chunk) ? a : b;
}
