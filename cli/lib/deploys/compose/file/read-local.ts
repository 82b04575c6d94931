import { isUtf8 } from 'node:buffer';
import { decodeText } from '../../../../../src/lib/text/decode-text.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { readWhole } from '../../../line/read-whole.ts';
import { accessOf, mustBeVisible } from './confinement.ts';
import { currentReading, keptFiles, type KeptFiles } from './reading.ts';

const BYTES_MAX = 1_024 * 1_024;

/** Reads a Compose file, or a small file that it names. */
export function readLocal(path: string): Buffer {
  mustBeVisible(path);
  const kept = keptFiles();
  const bytes = kept === null ? readWhole(path, BYTES_MAX) : readKept(kept, path);
  const files = currentReading()?.files;
  if (files?.has(path) === false) {
    const encoding = isUtf8(bytes) && !bytes.includes(0) ? 'utf8' : 'base64';
    files.set(path, { content: bytes.toString(encoding), encoding, ...accessOf(path) });
  }
  return bytes;
}

export function readLocalText(path: string): string {
  return decodeText(readLocal(path));
}

function readKept({ files }: KeptFiles, path: string): Buffer {
  const file = files[path];
  if (file !== undefined) return Buffer.from(file.content, file.encoding);
  throw new UsageError(
    `Cannot use "${path}": it is not among the files that Kith keeps for the project`,
    "Run `kith compose:up` in the project's folder, or upload that folder",
  );
}
