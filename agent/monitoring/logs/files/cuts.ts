/* `cuts.json` notes the reason for the latest deletion in each lane, so that a search can say why it sees no further back. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../../../../outside/replace.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import type { Cut } from '../../../../src/monitoring/logs/segment.ts';
import type { AppFiles } from './app-files.ts';

const NAME = 'cuts.json';
const shape = z.record(z.string(), z.enum(['age', 'space'])).catch({});
/** A full disk may refuse the file just when it matters. */
const loaded = new WeakMap<AppFiles, Promise<Map<string, Cut>>>();

export function cutsOf(files: AppFiles): Promise<Map<string, Cut>> {
  const cuts = loaded.get(files) ?? load(files);
  loaded.set(files, cuts);
  return cuts;
}

export async function noteCut(files: AppFiles, lane: string, cut: Cut): Promise<void> {
  const cuts = await cutsOf(files);
  if (cuts.get(lane) === cut) return;
  const text = JSON.stringify(Object.fromEntries(cuts.set(lane, cut)));
  await replaceFile(join(files.dir, NAME), text, { isExpendable: true }).catch(() => undefined);
}

async function load({ dir }: AppFiles): Promise<Map<string, Cut>> {
  const text = await readFile(join(dir, NAME), 'utf8').catch(() => '');
  return new Map(Object.entries(shape.parse(jsonOrNull(text))));
}
