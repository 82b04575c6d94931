import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { z } from 'zod';

const ENTRIES = [
  '../../../src/ledger/ledger',
  '../../../src/ledger/snapshots/snapshot',
  './snapshot-records',
  './packed-records',
];
const IMPORT = /^(?:import|export) (?!type )[^;]*?from ['"](\.[^'"]+)['"]/gm;

/** A hash of all code that decides what a snapshot holds. Unlike a number, nobody can forget to change it. */
export function foldVersion(): string {
  const hash = createHash('sha256').update(JSON.stringify(z.core.version));
  const files = new Set(
    ENTRIES.map((entry) => join(import.meta.dirname, entry + extname(import.meta.filename))),
  );
  for (const file of files) {
    const code = readFileSync(file, 'utf8');
    hash.update(code);
    for (const [, path = ''] of code.matchAll(IMPORT)) files.add(join(dirname(file), path));
  }
  return hash.digest('hex');
}
