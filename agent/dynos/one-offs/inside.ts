import { pipeline, Transform, type Duplex, type Readable } from 'node:stream';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import type { DynoPlace } from '../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { DynoPort, ExecSession, ExecSpec, Runtime } from '../../../src/interfaces/runtime.ts';
import { splitsOutput } from '../lib/splits-output.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { AttachStream } from './attach-stream.ts';
import { within } from '../../lib/waiting/within.ts';

/** Time limit for the runtime to start a command or a copy. */
const BEGIN_MS = 20_000;
/** How long to wait for a command's exit status after its output has closed. */
const STATUS_MS = 10_000;
/** A reader that reads nothing for this long counts as disconnected. */
const COPY_IDLE_MS = 120_000;
/** Limited because each command occupies a process on this host, and each copy an open archive. */
const EXECS_MAX = 100;
const COPIES_MAX = 10;

export type InsideParts = {
  readonly runtime: Pick<Runtime, 'exec' | 'copyOut' | 'connect'>;
  readonly logs: Pick<Logs, 'append'>;
  readonly tasks: Tasks;
  readonly log: Logger;
};

/** Commands, copies and connections inside the dynos of this peer, for `ps:exec`, `ps:copy` and `ps:forward`. */
export class Inside {
  readonly #parts: InsideParts;
  #execs = 0;
  #copies = 0;

  constructor(parts: InsideParts) {
    this.#parts = parts;
  }

  /** Runs a command alongside the dyno's main process. Destroying the returned stream stops the command. */
  async exec(place: DynoPlace, spec: ExecSpec, user: UserEmail): Promise<AttachStream> {
    if (this.#execs >= EXECS_MAX) throw tooMany(place, `${EXECS_MAX} commands`);
    this.#execs += 1;
    try {
      const asked = this.#parts.runtime.exec(place.dyno, spec);
      const session = await within(
        asked,
        BEGIN_MS,
        () => tooSlow(place),
        (late) => late.stdio.destroy(),
      );
      // Do not log the command, which may contain secrets.
      this.#say(place, `Command started in dyno by user ${user}`);
      const stream = this.#attach(place, session, splitsOutput(spec));
      stream.once('close', () => (this.#execs -= 1));
      return stream;
    } catch (error) {
      this.#execs -= 1;
      throw byName(error, place, null);
    }
  }

  #attach(place: DynoPlace, session: ExecSession, isSplit: boolean): AttachStream {
    const { tasks, log } = this.#parts;
    const control = {
      resize: (columns: number, rows: number) =>
        tasks.run('resize', () =>
          session.resize(columns, rows).catch((err: unknown) => log.debug({ err }, 'failed to resize')),
        ),
      hangUp: () => session.stdio.destroy(),
    };
    const stream = new AttachStream(session.stdio, control, undefined, isSplit);
    const lost = (cause?: unknown): void => stream.fail(lostHold(place, cause));
    session.ended.then(
      (exit) => stream.exit(exit),
      (err: unknown) => {
        log.warn({ app: place.app, dyno: place.name, err }, 'lost track of command in dyno');
        lost(err);
      },
    );
    session.stdio.once('close', () => setTimeout(lost, STATUS_MS).unref());
    return stream;
  }

  /** Streams a file or folder as a tar archive. Rejects with `not_found` if it or the dyno is missing. */
  async copyOut(place: DynoPlace, path: string, user: UserEmail): Promise<Readable> {
    if (this.#copies >= COPIES_MAX) throw tooMany(place, `${COPIES_MAX} file transfers`);
    this.#copies += 1;
    try {
      const asked = this.#parts.runtime.copyOut(place.dyno, path);
      const archive = await within(
        asked,
        BEGIN_MS,
        () => tooSlow(place),
        (late) => late.destroy(),
      );
      this.#say(place, `Copy of ${JSON.stringify(path)} started by user ${user}`);
      const stream = watched(archive, COPY_IDLE_MS);
      stream.once('close', () => (this.#copies -= 1));
      return stream;
    } catch (error) {
      this.#copies -= 1;
      throw byName(error, place, path);
    }
  }

  /** Rejects with `not_found` if the dyno is missing, or does not listen on the port. */
  async connect(place: DynoPlace, port: DynoPort): Promise<Duplex> {
    const socket = await within(
      this.#parts.runtime.connect?.(place.dyno, port) ?? Promise.resolve(null),
      BEGIN_MS,
      () => tooSlow(place),
      (late) => late?.destroy(),
    ).catch((error: unknown) => {
      throw byName(error, place, null);
    });
    if (socket !== null) return socket;
    const where = port === 'PORT' ? '$PORT' : `port ${port}`;
    throw new PlatformError('not_found', `"${place.name}" does not listen on ${where}`, { resource: 'port' });
  }

  #say({ app, name }: DynoPlace, text: string): void {
    this.#parts.logs.append({ app, source: 'heroku', process: name, text });
  }
}

/** Passes `source` through, but fails if no bytes flow for `idleMs`. */
export function watched(source: Readable, idleMs: number): Readable {
  const stream = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      timer.refresh();
      done(null, chunk);
    },
  });
  const timer = setTimeout(() => stream.destroy(new Error('The transfer stalled')), idleMs).unref();
  // The stream may fail before it has a reader. A later reader still gets the error.
  stream.on('error', () => undefined);
  pipeline(source, stream, () => clearTimeout(timer));
  return stream;
}

/** Rewrites a runtime's `not_found` error to show the dyno's name instead of its id. */
function byName(error: unknown, { name }: DynoPlace, path: string | null): unknown {
  if (!(error instanceof PlatformError) || error.code !== 'not_found') return error;
  if (error.resource === 'file') {
    return new PlatformError('not_found', `Cannot copy "${path}" from "${name}": there is no such file`, {
      resource: 'file',
      hint: `List files with \`kith ps:exec -a APP --dyno ${name} ls\``,
      cause: error,
    });
  }
  return new PlatformError('not_found', `Cannot access "${name}": it is not running`, {
    resource: 'dyno',
    hint: 'See `kith ps -a APP`',
    cause: error,
  });
}

function tooMany({ name }: DynoPlace, found: string): PlatformError {
  return new PlatformError('rate_limit', `Cannot access "${name}": its host is already running ${found}`, {
    hint: 'Try again when some have finished',
  });
}

function tooSlow({ name }: DynoPlace): PlatformError {
  return new PlatformError('timeout', `Cannot access "${name}": its runtime did not respond in time`, {
    hint: 'See `kith peers` and `kith doctor`',
  });
}

function lostHold({ name }: DynoPlace, cause: unknown): PlatformError {
  return new PlatformError(
    'unavailable',
    `Lost contact with the command in "${name}". Its exit status is unknown`,
    {
      hint: 'The dyno may have been stopped: see `kith ps -a APP`',
      cause,
    },
  );
}
