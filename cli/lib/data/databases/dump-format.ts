import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { PlatformError } from '../../../../src/errors.ts';
import { CliError } from '../../line/cli-error.ts';
import { fileError } from '../../line/file-error.ts';

type DumpFormat = 'custom' | 'compressed' | 'tar' | 'sql';

/** The first bytes of gzip, zstd, xz, bzip2 and zip, in hex. */
const COMPRESSED = /^(?:1f8b|28b52ffd|fd377a58|425a683|504b0304)/;
const HINTS: Readonly<Record<DumpFormat, string>> = {
  custom: 'Restore this dump with `kith pg:backups:restore FILE -a APP`',
  compressed: 'The file is compressed. Unpack it first',
  tar: 'Convert it to SQL with `pg_restore --no-owner -f FILE`, or create a dump with `pg_dump -Fc`',
  sql: 'Create one with `pg_dump -Fc`. To run a file of SQL, use `kith pg:psql -f FILE -a APP`',
};

/** Rejects a file that is meant for another command. `psql` would run nothing of a compressed file, and exit with 0. */
export async function mustHaveFormat(
  path: string,
  name: string,
  wanted: 'custom' | 'sql',
  exit = 1,
): Promise<void> {
  const head = await buffer(createReadStream(path, { end: 7 })).catch((error: unknown) => {
    throw fileError(path, error);
  });
  const found = formatOf(head);
  if (found === wanted) return;
  const expected = wanted === 'sql' ? 'a file of SQL' : "a dump in PostgreSQL's custom format";
  throw new CliError(`"${name}" is not ${expected}`, { hint: HINTS[found], exit });
}

/** For what the reader of MySQL's dumps throws. */
export function dumpError(path: string, error: unknown): CliError {
  if (!(error instanceof PlatformError)) return fileError(path, error);
  return new CliError(error.message, { hint: `Nothing was changed. ${error.hint ?? ''}`, cause: error });
}

function formatOf(head: Buffer): DumpFormat {
  if (head.toString('latin1').startsWith('PGDMP')) return 'custom';
  if (head.toString('latin1') === 'toc.dat\0') return 'tar';
  return COMPRESSED.test(head.toString('hex')) ? 'compressed' : 'sql';
}
