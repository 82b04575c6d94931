import { jsonOrNull } from './json-or-null.ts';

/** Null unless the command is a JSON array of strings. */
export function listedWords(command: string): string[] | null {
  const words = jsonOrNull(command);
  return Array.isArray(words) && words.every((word) => typeof word === 'string') ? words : null;
}
