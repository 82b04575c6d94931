import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isInManual } from '../src/lib/text/manual-links.ts';

/** Where this installation has a page or picture of the manual, or null if it has none at that path. */
export function manualFile(path: string): string | null {
  const file = join(import.meta.dirname, '..', path);
  return isInManual(path) && existsSync(file) ? file : null;
}
