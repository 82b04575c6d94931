import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import type { AppId, ReleaseId } from '../../../../src/ids.ts';
import type { TrashableDyno } from '../../../../src/interfaces/unkept-files.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';

const recordShape = z.object({
  app: z.string().transform((id) => id as AppId),
  release: z.string().transform((id) => id as ReleaseId),
  type: z.string(),
  index: z.int(),
  isOneOff: z.boolean(),
  format: z.enum(['slug', 'image']),
  mounts: z.array(z.string()),
  since: z.number(),
  hidden: z.array(z.string()).exactOptional(),
  isListed: z.literal(true).exactOptional(),
});

export type DynoRecord = TrashableDyno & {
  /** The folders that a new mount is about to hide. */
  readonly hidden?: readonly string[];
  /** The trash has had a note for this left dyno. */
  readonly isListed?: true;
};

/** Undefined if it is damaged. */
export async function readDynoRecord(path: string): Promise<DynoRecord | undefined> {
  return recordShape.safeParse(jsonOrNull(await readFile(path, 'utf8').catch(() => ''))).data;
}
