import { peek } from '../../../../src/lib/collections/peek.ts';
import { CliError } from '../../line/cli-error.ts';
import { fileError } from '../../line/file-error.ts';
import type { BackupFile } from '../backup-file.ts';

type DumpFormat = 'custom' | 'compressed' | 'tar' | 'sql';

const HEAD_BYTES = 8;
/** The first bytes of gzip, zstd, xz, bzip2 and zip, in hex. */
const COMPRESSED = /^(?:1f8b|28b52ffd|fd377a58|425a683|504b0304)/;
const HINTS: Readonly<Record<DumpFormat, string>> = {
  custom: 'Restore this dump with `kith pg:backups:restore FILE -a APP`',
  compressed: 'The file is compressed. Unpack it first',
  tar: 'Convert it to SQL with `pg_restore --no-owner -f FILE`, or create a dump with `pg_dump -Fc`',
  sql: 'Create one with `pg_dump -Fc`. To run a file of SQL in an empty database, use `kith pg:psql -f FILE -a APP`',
};

/** Rejects a file that is meant for another command. `psql` would run nothing of a compressed file, and exit with 0. */
export async function mustHaveFormat(
  { path, name, source }: Pick<BackupFile, 'path' | 'name' | 'source'>,
  wanted: 'custom' | 'sql',
  exit = 1,
): Promise<void> {
  const stream = source();
  const { head } = await peek(stream, HEAD_BYTES).catch((error: unknown) => {
    throw error instanceof CliError ? error : fileError(path, error);
  });
  stream.destroy();
  const found = formatOf(head.subarray(0, HEAD_BYTES));
  if (found === wanted) return;
  const expected = wanted === 'sql' ? 'a file of SQL' : "a dump in PostgreSQL's custom format";
  throw new CliError(`"${name}" is not ${expected}`, { hint: HINTS[found], exit });
}

function formatOf(head: Buffer): DumpFormat {
  if (head.toString('latin1').startsWith('PGDMP')) return 'custom';
  if (head.toString('latin1') === 'toc.dat\0') return 'tar';
  return COMPRESSED.test(head.toString('hex')) ? 'compressed' : 'sql';
}
