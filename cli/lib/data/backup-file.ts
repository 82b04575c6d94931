import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { HEADER_BYTES_MAX, plainBytes, unsealStream } from '../../../outside/age.ts';
import type { CopyResource } from '../../../src/api/data/copy.ts';
import { PlatformError } from '../../../src/errors.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { fileError } from '../line/file-error.ts';
import { readPassphrase } from './backups.ts';
import { copyInsteadOfFile } from './copies.ts';

/** A local dump or archive. A sealed one is read as its content. */
export type BackupFile = {
  readonly path: string;
  /** As the user typed it. */
  readonly name: string;
  readonly isRegular: boolean;
  readonly bytes: number;
  readonly source: () => Readable;
};

/** Takes a file, or else the id of a copy. Asks for the passphrase of a sealed file, and checks all of it. */
export async function findBackup(
  { api, world }: Pick<Context, 'api' | 'world'>,
  name: string,
): Promise<BackupFile | CopyResource> {
  const path = resolve(world.cwd, name);
  const found = await stat(path).catch((error: unknown) => copyInsteadOfFile(api, name, path, error));
  if ('id' in found) return found;
  if (found.isDirectory())
    throw new CliError(`"${name}" is a folder, not a file`, {
      hint: 'For a restic repository, see `kith help docs/trouble/lost-cluster.md#restore-without-kith`',
    });
  const source = (): Readable => createReadStream(path, { highWaterMark: 2 ** 18 });
  const file = { path, name, isRegular: found.isFile(), bytes: found.size, source };
  try {
    const head = file.isRegular ? await buffer(createReadStream(path, { end: HEADER_BYTES_MAX })) : null;
    const bytes = head === null ? null : plainBytes(head, file.bytes);
    if (bytes === null) return file;
    const passphrase = await readPassphrase(world);
    const unsealed = (): Readable => Readable.from(unsealStream(source(), passphrase), { objectMode: false });
    for await (const _ of unsealed());
    return { ...file, bytes, source: unsealed };
  } catch (error) {
    throw error instanceof CliError ? error : backupError(path, error);
  }
}

/** For what a reader of the file throws. */
export function backupError(path: string, error: unknown): CliError {
  if (!(error instanceof PlatformError)) return fileError(path, error);
  return new CliError(error.message, { hint: `Nothing was changed. ${error.hint ?? ''}`, cause: error });
}
