import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { replaceFileSync } from '../../../../outside/replace.ts';

/** Replaces a file atomically, and never writes through a symlink. Returns whether the text changed. */
export function putFile(path: string, text: string, mode = 0o644): boolean {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return false;
  mkdirSync(dirname(path), { recursive: true });
  replaceFileSync(path, text, { mode });
  return true;
}
