/* `cuts.json` notes the latest deletion in each lane, so that a search can say how far back it sees, and why. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../../../../outside/replace.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import type { Cut } from '../../../../src/monitoring/logs/segment.ts';
import type { AppFiles } from './app-files.ts';

const NAME = 'cuts.json';
const shape = z.record(z.string(), z.object({ by: z.enum(['age', 'space']), untilUs: z.number() })).catch({});
/** A full disk may refuse the file just when it matters. */
const loaded = new WeakMap<AppFiles, Promise<Map<string, Cut>>>();

export function cutsOf(files: AppFiles): Promise<Map<string, Cut>> {
  const cuts = loaded.get(files) ?? load(files);
  loaded.set(files, cuts);
  return cuts;
}

export async function saveCuts(files: AppFiles): Promise<void> {
  const text = JSON.stringify(Object.fromEntries(await cutsOf(files)));
  await replaceFile(join(files.dir, NAME), text, { isExpendable: true }).catch(() => undefined);
}

async function load({ dir }: AppFiles): Promise<Map<string, Cut>> {
  const text = await readFile(join(dir, NAME), 'utf8').catch(() => '');
  return new Map(Object.entries(shape.parse(jsonOrNull(text))));
}
