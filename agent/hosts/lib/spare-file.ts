/* Second copies of small values that no peer can give back. Each has a checksum, so it also tells which copy is right. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { replaceFileSync, syncFolderSync } from '../../../outside/replace.ts';
import { unlessUnreadable } from '../../lib/files/unreadable.ts';

export function sparePath(dataDir: string, name: string): string {
  return join(dataDir, 'spare', name);
}

export function withChecksum(text: string): string {
  return `${crc32(text)}\n${text}`;
}

/** Null if the file is missing or damaged. */
export function readSpare(path: string): string | null {
  const found = unlessUnreadable(() => readFileSync(path, 'utf8')) ?? '';
  const text = found.slice(found.indexOf('\n') + 1);
  return found === withChecksum(text) ? text : null;
}

export function keepSpare(path: string, text: string): void {
  if (readSpare(path) === text) return;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    replaceFileSync(path, withChecksum(text));
    syncFolderSync(dirname(dirname(path)));
  } catch {
    // A full disk must not prevent the start. The next start tries again.
    rmSync(path, { force: true });
  }
}
