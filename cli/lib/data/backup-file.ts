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
  readonly isSealed: boolean;
  readonly bytes: number;
  readonly source: () => Readable;
};

/** Takes a file, or else the id of a copy. Asks for the passphrase of a sealed file, and checks it. Damage shows only while reading. */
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
  const file = { path, name, isRegular: found.isFile(), isSealed: false, bytes: found.size, source };
  try {
    const head = file.isRegular ? await buffer(createReadStream(path, { end: HEADER_BYTES_MAX })) : null;
    const bytes = head === null ? null : plainBytes(head, file.bytes);
    if (bytes === null) return file;
    const passphrase = await readPassphrase(world);
    const unsealed = (): Readable =>
      Readable.from(unsealedFile(path, source(), passphrase), { objectMode: false });
    for await (const _ of unsealed()) break;
    return { ...file, isSealed: true, bytes, source: unsealed };
  } catch (error) {
    throw backupError(path, error);
  }
}

/**
 * Holds back each chunk until the next one, or the end, has proved authentic. The upload of a damaged file thus never
 * reaches its announced length, which a cut just after a chunk would otherwise allow.
 */
async function* unsealedFile(path: string, sealed: Readable, passphrase: string): AsyncGenerator<Uint8Array> {
  let held: Uint8Array | null = null;
  try {
    for await (const chunk of unsealStream(sealed, passphrase)) {
      if (held !== null) yield held;
      held = chunk;
    }
  } catch (error) {
    throw backupError(path, error);
  }
  if (held !== null) yield held;
}

/** For what a reader of the file throws. */
export function backupError(path: string, error: unknown): CliError {
  if (error instanceof CliError) return error;
  if (!(error instanceof PlatformError)) return fileError(path, error);
  return new CliError(error.message, { hint: `Nothing was changed. ${error.hint ?? ''}`, cause: error });
}
