import { closeSync, constants, openSync, readSync, statSync } from 'node:fs';
import { CliError } from './cli-error.ts';
import { fileError } from './file-error.ts';
import { formatSize } from '../../../src/lib/text/format-size.ts';

/** For text that the CLI holds in memory. A bundle of all public CAs, the largest usual case, has about 250 KB. */
export const WHOLE_BYTES_MAX = 4 * 1024 ** 2;
const CHUNK_BYTES = 64 * 1024;
/** How long a named pipe may lack a writer. A writer may then take its time, for example to ask for a password. */
const WRITER_WAIT_MS = 5_000;
const POLL_MS = 10;

/** A pipe can be read only once, but a command may need its text again. */
const pipes = new Map<string, Buffer>();

/** Reads a file, device or pipe that the user names. Stops at the limit, because a device or pipe may never end. */
export function readWhole(path: string, bytesMax = WHOLE_BYTES_MAX, waitMs = WRITER_WAIT_MS): Buffer {
  try {
    if (!statSync(path).isFIFO()) return readAtMost(path, bytesMax, null);
    // `<(…)` and /dev/stdin have had their writer from the start.
    const bytes =
      pipes.get(path) ??
      readAtMost(path, bytesMax, /^\/(?:dev\/(?:fd|stdin)|proc)\b/.test(path) ? null : waitMs);
    pipes.set(path, bytes);
    return bytes;
  } catch (cause) {
    throw cause instanceof CliError ? cause : fileError(path, cause);
  }
}

/** @param what `stdin`, or `the file "…"` */
export function tooLarge(what: string, bytesMax: number): CliError {
  return new CliError(`Cannot use ${what}: it is larger than ${formatSize(bytesMax)}, which is the limit`, {
    hint: 'Check that this is the right input. Large data belongs on a volume or in the image',
  });
}

/** @param waitMs how long to wait for a writer; null unless the path is a named pipe */
function readAtMost(path: string, bytesMax: number, waitMs: number | null): Buffer {
  // Opening a named pipe would otherwise block until it has a writer.
  const fd = openSync(path, constants.O_RDONLY | (waitMs === null ? 0 : constants.O_NONBLOCK));
  using _ = { [Symbol.dispose]: (): void => closeSync(fd) };
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  const chunks: Buffer[] = [];
  let writerDeadline = waitMs === null ? null : performance.now() + waitMs;
  for (let bytes = 0; bytes <= bytesMax;) {
    const count = readSome(fd, chunk);
    if (count !== 0) writerDeadline = null;
    else if (writerDeadline === null) return Buffer.concat(chunks);
    else if (performance.now() > writerDeadline) throw noWriter(path);
    if (count === null || count === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
    else {
      chunks.push(Buffer.from(chunk.subarray(0, count)));
      bytes += count;
    }
  }
  throw tooLarge(`the file "${path}"`, bytesMax);
}

/** Returns null if a pipe has a writer but no data yet, and 0 if it has neither. */
function readSome(fd: number, chunk: Buffer): number | null {
  try {
    return readSync(fd, chunk);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return null;
    throw error;
  }
}

function noWriter(path: string): CliError {
  return new CliError(`Cannot use the file "${path}": it is a named pipe, and no program writes to it`, {
    hint: `Start the program that fills the pipe first. The limit for waiting is ${WRITER_WAIT_MS / 1_000} s`,
  });
}
