import { decodeText } from '../../../../src/text/decode-text.ts';
import { readWhole } from '../../line/read-whole.ts';
import { mustBeVisible } from './confinement.ts';

const BYTES_MAX = 1_024 * 1_024;

/** Reads a Compose file, or a small file that it names. */
export function readLocal(path: string): Buffer {
  mustBeVisible(path);
  return readWhole(path, BYTES_MAX);
}

export function readLocalText(path: string): string {
  return decodeText(readLocal(path));
}
