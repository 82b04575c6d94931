import { z } from 'zod';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import type { ListedFile } from '../storage.ts';

const ENTRY_BYTES_MAX = 1_024;
const entry = z.object({ name: z.string(), size: z.int().min(0) });

/**
 * Reads a site's compact JSON array of files, and returns null at the first invalid one. Parsing it whole would let a
 * site exhaust the agent's memory: an array of `{}` takes hundreds of times its length to parse and reject.
 */
export function parseListing(json: Buffer, name: RegExp): readonly ListedFile[] | null {
  const files: ListedFile[] = [];
  for (let at = 0; ;) {
    const next = json.toString('latin1', at, at + ENTRY_BYTES_MAX);
    if (next === (at === 0 ? '[]' : ']')) return files;
    const length = next.indexOf('}') + 1;
    const file = entry.safeParse(jsonOrNull(next.slice(1, length))).data;
    if (!next.startsWith(at === 0 ? '[' : ',') || file === undefined || !name.test(file.name)) return null;
    files.push(file);
    at += length;
  }
}
