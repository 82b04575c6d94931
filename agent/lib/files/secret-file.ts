import { readFileSync } from 'node:fs';
import { unless } from './system-calls.ts';

/** Returns null if the file does not exist. */
export function readSecretFile(path: string): string | null {
  return unless(['ENOENT'], () => readFileSync(path, 'utf8'));
}
