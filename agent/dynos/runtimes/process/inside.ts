import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Duplex, Readable } from 'node:stream';
import { messageOf, notFound, PlatformError } from '../../../../src/errors.ts';
import type { ExecSession, ExecSpec } from '../../../../src/interfaces/runtime.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { splitsOutput } from '../../lib/splits-output.ts';
import type { Tasks } from '../../../lib/waiting/tasks.ts';
import { familyOf, listProcesses } from '../../../lib/processes/process-tree.ts';
import { NOT_RUNNING, type DynoRecord, type Launch } from '../keeper/protocol.ts';
import { launchText } from '../lib/launch-text.ts';
import type { Cgroups } from './cgroups.ts';
import { COPY_COMMAND, COPY_PATH, tarStream } from './copy-out.ts';
import { makeFifos, type DynoFiles } from './dyno-files.ts';
import { enterDyno } from './enter.ts';
import type { KeeperEvent } from './keeper-client.ts';
import type { KeeperLink } from './keeper-link.ts';
import { DEFAULT_PATH } from './launch.ts';

type Profiles = 'profiles' | 'bare';
type Ended = Awaited<ExecSession['ended']>;

/** Runs additional commands inside running dynos. Like dynos, they are children of the keeper. */
export class Inside {
  readonly #link: KeeperLink;
  readonly #cgroups: Cgroups | null;
  readonly #tasks: Tasks;
  /** The commands whose exit the keeper has yet to report. */
  readonly #running = new Map<string, (ended: Ended) => void>();

  constructor(link: KeeperLink, cgroups: Cgroups | null, tasks: Tasks) {
    this.#link = link;
    this.#cgroups = cgroups;
    this.#tasks = tasks;
  }

  onEvent(event: KeeperEvent): void {
    if (event.tag !== 'exited') return;
    this.#running.get(event.dyno)?.({ status: event.status, signal: event.signal });
    this.#running.delete(event.dyno);
  }

  /** Ends all commands with an unknown status, after the connection to the keeper is lost. */
  onLost(): void {
    for (const end of this.#running.values()) end({ status: null, signal: null });
    this.#running.clear();
  }

  async exec(
    record: DynoRecord,
    files: DynoFiles,
    spec: ExecSpec,
    profiles: Profiles = 'profiles',
  ): Promise<ExecSession> {
    const id = `exec-${randomUUID()}`;
    const isSplit = splitsOutput(spec);
    const at = (name: string): string => join(files.dir, `${id}.${name}`);
    const fifos = {
      outPath: at('out'),
      inPath: at('in'),
      ...(isSplit ? { errPath: at('err') } : {}),
    };
    const { promise: ended, resolve } = Promise.withResolvers<Ended>();
    // Before the request, because the keeper may report the exit immediately.
    this.#running.set(id, resolve);
    try {
      const launch = this.#launchOf(id, { record, files, spec, fifos, profiles });
      if (spec.tty === null) await makeFifos(Object.values(fifos), record.ownUid);
      await this.#link.request({ tag: 'exec', dyno: record.dyno, launch });
      const stdio = await this.#link.attach(id, isSplit);
      stdio.on('error', () => {});
      this.#endWith(stdio, id);
      return {
        stdio,
        ended,
        isRunning: async () => {
          // A keeper that has stalled gets to report the exit first.
          await this.#link.list();
          return this.#running.has(id);
        },
        resize: async (columns, rows) => {
          await this.#link.request({ tag: 'resize', dyno: id, columns, rows });
        },
      };
    } catch (cause) {
      this.#running.delete(id);
      if (cause instanceof PlatformError) throw cause;
      const reason = messageOf(cause);
      if (reason === NOT_RUNNING) throw notRunning(record.dyno);
      throw new PlatformError('internal', `Cannot run a command in dyno "${record.dyno}": ${reason}`, {
        cause,
      });
    } finally {
      // Both ends are open by now, or never will be.
      for (const path of Object.values(fifos)) await rm(path, { force: true });
    }
  }

  async copyOut(record: DynoRecord, files: DynoFiles, path: string): Promise<Readable> {
    if (path === '' || path.includes('\0')) {
      throw new PlatformError(
        'bad_request',
        `Cannot copy "${path}" from dyno "${record.dyno}": it is not a valid path`,
      );
    }
    // Skip profiles, which may print output, and reset PATH, which could select a different tar.
    const env = { [COPY_PATH]: path, PATH: DEFAULT_PATH };
    const session = await this.exec(record, files, { command: COPY_COMMAND, env, tty: null }, 'bare');
    return await tarStream(session, record.dyno, path);
  }

  /** Kills the command when its client disconnects. The keeper would not notice until its next write. */
  #endWith(stdio: Duplex, id: string): void {
    stdio.once('close', () => {
      if (!this.#running.has(id) || stdio.readableEnded) return;
      // A keeper that has lost the link ends its commands itself.
      this.#tasks.run('stop a command', () =>
        this.#link.request({ tag: 'signal', dyno: id, signal: 'SIGKILL' }).catch(() => {}),
      );
    });
  }

  #launchOf(
    id: string,
    options: {
      readonly record: DynoRecord;
      readonly files: DynoFiles;
      readonly spec: ExecSpec;
      readonly fifos: Omit<Extract<Launch['stdio'], { tag: 'pipes' }>, 'tag'>;
      readonly profiles: Profiles;
    },
  ): Launch {
    const { record, files, spec, fifos, profiles } = options;
    const { command, env, tty } = spec;
    const cgroup = this.#cgroups?.find(record.dyno) ?? null;
    const processesMax = processesMaxOf(record.pid);
    const way = enterDyno({ record, files, cgroup, tty: tty !== null, processesMax, profiles });
    if (way === null) throw notRunning(record.dyno);
    return {
      ...way,
      dyno: id,
      labels: {},
      secrets: launchText({ ...env, ...(tty === null ? {} : { TERM: tty.term }) }, command),
      stdio: tty === null ? { tag: 'pipes', ...fifos } : { tag: 'tty', columns: tty.columns, rows: tty.rows },
      ownUid: record.ownUid,
      containment: { tag: 'family' },
      port: null,
    };
  }
}

export function notRunning(dyno: string): PlatformError {
  return notFound('dyno', `Dyno "${dyno}" is not running on this host`);
}

/** The process limit that the dyno was started with, or null for none. */
function processesMaxOf(leader: number): number | null {
  const last = familyOf(leader, listProcesses()).at(-1) ?? leader;
  const soft = /^Max processes +(\d+)/m.exec(textOrEmpty(`/proc/${last}/limits`))?.[1];
  return soft === undefined ? null : Number(soft);
}
