/* The note in a dyno's copy in the trash, which says where its files belong. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { LOSSES } from '../../../src/lib/reports/unkept-data.ts';
import { jsonOrNull } from '../../../src/lib/text/json-or-null.ts';
import { unkeptShape } from '../../../src/peer/parsing/parse-facts.ts';

export const COPY_NOTE = 'note.json';

export const trashedShape = z.object({
  kept: z.array(z.intersection(unkeptShape, z.object({ part: z.string().regex(/^\w[\w-]*$/) }))).readonly(),
  lost: z.array(z.object({ data: unkeptShape, why: z.enum(LOSSES).catch('unreadable') })).readonly(),
  isLeft: z.boolean().optional(),
});
const noteShape = trashedShape.extend({
  /** The bytes of its files. */
  weight: z.number(),
  /** These two are explained in `SizedCopy`. */
  isTight: z.boolean().optional(),
  sum: z.string().optional(),
});

/** With `isLeft`, `lost` names the files, so that an older agent never restores an empty copy. */
export type CopyNote = Readonly<z.infer<typeof noteShape>>;

/** Null if it is missing or damaged. The files can then still be browsed and downloaded. */
export async function readCopyNote(folder: string): Promise<CopyNote | null> {
  const text = await readFile(join(folder, COPY_NOTE), 'utf8').catch(() => '');
  return noteShape.safeParse(jsonOrNull(text)).data ?? null;
}
