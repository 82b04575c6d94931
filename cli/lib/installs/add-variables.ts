import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readLocalText } from '../deploys/compose/file/read-local.ts';
import { fileError } from '../line/file-error.ts';

/** Adds lines to the end of a project's `.env`, where they win. Rewrites the file, because it may be in UTF-16. */
export function addVariables(dir: string, lines: string): void {
  const path = join(dir, '.env');
  const before = existsSync(path) ? `${readLocalText(path)}\n` : '';
  try {
    writeFileSync(path, before + lines);
  } catch (cause) {
    throw fileError(path, cause);
  }
}
