import { readFileSync, statSync } from 'node:fs';
import { decodeText } from '../../../../src/text/decode-text.ts';
import { fileError } from '../../line/file-error.ts';
import { formatBytes } from '../../print/bytes.ts';

const BYTES_MAX = 1_024 * 1_024;

/** Reads a Compose file, or a small file that it names. */
export function readLocal(path: string): Buffer {
  try {
    if (statSync(path).size > BYTES_MAX) throw new Error(`it is larger than ${formatBytes(BYTES_MAX)}`);
    return readFileSync(path);
  } catch (cause) {
    throw fileError(path, cause);
  }
}

export function readLocalText(path: string): string {
  return decodeText(readLocal(path));
}
