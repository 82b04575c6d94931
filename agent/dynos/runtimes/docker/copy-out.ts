import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { readScript } from '../../../../outside/read-script.ts';
import { notFound, PlatformError } from '../../../../src/errors.ts';
import type { Tasks } from '../../../lib/waiting/tasks.ts';
import { engineError, statusOf, within } from '../../../lib/docker/engine.ts';
import { runIn, type EnteredDyno } from './exec.ts';

const BEGIN_MS_MAX = 30_000;
const MISSING = 44;

const SCRIPT = readScript(import.meta.dirname, 'copy-out.sh', { MISSING });

/** Streams a file or directory of a running dyno as a tar. Relative paths start at `/app`. */
export async function copyOutOf(dyno: EnteredDyno, path: string, tasks: Tasks): Promise<Readable> {
  return dyno.isSlug ? await throughTar(dyno, path, tasks) : await throughEngine(dyno, path);
}

async function throughTar(dyno: EnteredDyno, path: string, tasks: Tasks): Promise<Readable> {
  const program = { Cmd: ['/bin/bash', '-c', SCRIPT], Env: [`KITH_PATH=${path}`], WorkingDir: '/app' };
  const session = await runIn(dyno, program, { isTty: false, isSplit: false }, tasks);
  const { stdio } = session;
  stdio.end();
  await Promise.race([once(stdio, 'readable'), session.ended]);
  if (stdio.readableLength > 0) return stdio;
  const { status } = await session.ended;
  stdio.destroy();
  throw status === MISSING
    ? missing(dyno, path)
    : new PlatformError(
        'internal',
        `Cannot copy "${path}" from "${dyno.name}": tar exited with status ${status}`,
      );
}

/** An image may lack `tar`, so the Engine reads the files. It resolves links within the container's root. */
async function throughEngine(dyno: EnteredDyno, path: string): Promise<Readable> {
  try {
    const archive = dyno.container.getArchive({ path });
    return (await within(BEGIN_MS_MAX, 'a request to copy files', archive)) as Readable;
  } catch (cause) {
    if (statusOf(cause) === 404) throw missing(dyno, path);
    throw engineError(`Cannot copy "${path}" from "${dyno.name}"`, cause);
  }
}

function missing(dyno: EnteredDyno, path: string): PlatformError {
  return notFound('file', `Cannot copy "${path}" from "${dyno.name}": there is no such file`);
}
