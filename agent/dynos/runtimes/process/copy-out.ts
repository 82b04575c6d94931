import { Readable } from 'node:stream';
import { readScript } from '../../../../outside/read-script.ts';
import { notFound, PlatformError } from '../../../../src/errors.ts';
import type { ExecSession } from '../../../../src/interfaces/runtime.ts';

/** The path is passed in this environment variable, so the shell never parses it as code. */
export const COPY_PATH = 'KITH_COPY_PATH';

const MISSING = 66;
/** tar's exit status when a file changed while being read. */
const CHANGED = 1;

export const COPY_COMMAND: string = readScript(import.meta.dirname, 'copy-out.sh', { MISSING });

/**
 * The tar stream from a `COPY_COMMAND` session. Rejects with `not_found` if the path is missing. Failures after the
 * first byte are stream errors.
 */
export async function tarStream(session: ExecSession, dyno: string, path: string): Promise<Readable> {
  const { stdio, ended } = session;
  stdio.end();
  const chunks = stdio[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  const first = await chunks.next();
  if (first.done === true) throw await failure(ended, dyno, path);
  async function* bytes(): AsyncGenerator<Buffer> {
    try {
      for (let chunk = first; chunk.done !== true; chunk = await chunks.next()) yield chunk.value;
      const { status } = await ended;
      if (status !== 0 && status !== CHANGED) throw await failure(ended, dyno, path);
    } finally {
      stdio.destroy();
    }
  }
  return Readable.from(bytes(), { objectMode: false });
}

async function failure(ended: ExecSession['ended'], dyno: string, path: string): Promise<PlatformError> {
  const { status, signal } = await ended;
  if (status === MISSING) {
    return notFound('file', `Cannot copy "${path}" from dyno "${dyno}": there is no such file`);
  }
  const how = signal ?? `status ${status}`;
  return new PlatformError('internal', `Cannot copy "${path}" from dyno "${dyno}": tar exited with ${how}`);
}
