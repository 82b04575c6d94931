import { open as openFile, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { messageOf } from '../../../../src/errors.ts';
import type { RequestExtras } from '../../api/client.ts';
import { CliError } from '../../line/cli-error.ts';
import { fileReason } from '../../line/file-error.ts';
import type { UpdateProgress } from '../../print/screen.ts';
import { scratchFolder, TEMP_VARIABLE } from '../../scratch-folder.ts';
import type { OpenBytes } from './source.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

export type Spooled = AsyncDisposable & NonNullable<RequestExtras['upload']>;

const READ_BYTES = 256 * 1024;

/** Downloads to a temporary file, so that a broken download never reaches the cluster. */
export async function spool(open: OpenBytes, update: UpdateProgress): Promise<Spooled> {
  const file = await namelessFile();
  let bytes = 0;
  try {
    for await (const chunk of await open()) {
      await file.writeFile(chunk).catch(failToWrite);
      bytes += chunk.length;
      update(`${formatSize(bytes)} read`, { isLogged: true });
    }
  } catch (cause) {
    await file.close();
    if (cause instanceof CliError) throw cause;
    const reason =
      (cause as NodeJS.ErrnoException).code === 'ECONNRESET' ? 'lost the connection' : messageOf(cause);
    throw new CliError(`The download failed after ${formatSize(bytes)}: ${reason}`, {
      hint: "Run the command again. If that fails too, see the source's log",
      cause,
    });
  }
  update(`loading ${formatSize(bytes)}`, { isLogged: true });
  return {
    bytes,
    source: () => Readable.from(contentOf(file), { objectMode: false }),
    [Symbol.asyncDispose]: () => file.close(),
  };
}

/** The file holds a whole database. Without a name, it does not outlive even a killed command. */
async function namelessFile(): Promise<FileHandle> {
  using folder = scratchFolder();
  return await openFile(join(folder.path, 'download'), 'wx+', 0o600).catch(failToWrite);
}

/** Unlike `createReadStream`, this never closes the file, so that an upload can be repeated. */
async function* contentOf(file: FileHandle): AsyncGenerator<Buffer> {
  for (let position = 0; ;) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(READ_BYTES), { position });
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

function failToWrite(cause: unknown): never {
  throw new CliError(`Cannot write to "${tmpdir()}": ${fileReason(cause)}`, {
    hint: `Set ${TEMP_VARIABLE} to a folder with room for the data, and run the command again`,
    cause,
  });
}
