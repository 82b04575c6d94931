import { z } from 'zod';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { statOf } from '../../lib/volume-files/inodes.ts';
import type { FileIndex } from '../files/file-index.ts';

/** The last complete verification of one side's files, by the wall clock that also sets their ctimes. */
export type Walked = { readonly startedAt: number; readonly endedAt: number };

export function noteWalked(index: FileIndex, tookMs: number): void {
  const endedAt = Date.now();
  const walked: Walked = { startedAt: endedAt - Math.abs(tookMs), endedAt };
  index.setFact('walked', JSON.stringify(walked));
}

/** Null if there was none, or if the clock has gone back since. */
export function walkedIn(index: FileIndex): Walked | null {
  const shape = z.object({ startedAt: z.number(), endedAt: z.number() });
  const walked = shape.safeParse(jsonOrNull(index.fact('walked'))).data;
  return walked !== undefined && walked.endedAt <= Date.now() ? walked : null;
}

/** Whether that verification has read the file as it is now. */
export function isWalked(walked: Walked | null, handle: number): boolean {
  return walked !== null && Number(statOf(handle).ctimeMs) < walked.startedAt;
}
