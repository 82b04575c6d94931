import { types } from 'mime-types';

/** The table of the bundled web servers, in the form of Apache's `mime.types`: a type and an extension on each line. */
export function mediaTypes(): string {
  return Object.entries(types)
    .map(([extension, type]) => `${type} ${extension}\n`)
    .join('');
}
