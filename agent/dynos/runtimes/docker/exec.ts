import { randomUUID } from 'node:crypto';
import { duplexPair, type Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Container, Exec } from 'dockerode';
import { listedWords } from '../../../../src/lib/text/listed-words.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { ExecSession, ExecSpec } from '../../../../src/interfaces/runtime.ts';
import { isGone } from '../../../lib/docker/docker.ts';
import { splitsOutput } from '../../lib/splits-output.ts';
import type { Tasks } from '../../../lib/waiting/tasks.ts';
import { familyOf, listProcesses, signalAll } from '../../../lib/processes/process-tree.ts';
import { holdStdio, type HeldStdio } from './output/container-stdio.ts';
import { engineError, statusOf, unlessGone, within } from '../../../lib/docker/engine.ts';
import { onlyInside } from './inside.ts';
import { execEnv, wrapperArgv } from './wrapper.ts';

const BEGIN_MS_MAX = 30_000;
const HANG_UP_MS = 2_000;
const RESCUE_MS = 400;
/** The Engine learns a command's exit status shortly after its connection closes. */
const STATUS_TRIES = 100;
const STATUS_EVERY_MS = 50;
/** Environment variable that marks a command's processes, so a non-root agent can find them from inside. */
const MARK = 'KITH_EXEC_ID';

export type EnteredDyno = {
  readonly container: Container;
  readonly name: string;
  readonly isSlug: boolean;
  /** The Engine cannot start a command in a paused container. */
  readonly whileThawed: <T>(work: () => Promise<T>) => Promise<T>;
};

/** A program and its environment, in the Engine's format. */
export type Program = { readonly Cmd: string[]; readonly Env: string[]; readonly WorkingDir?: string };

type StdioKind = { readonly isTty: boolean; /** See `SplitOutput`. */ readonly isSplit: boolean };

/** Runs an additional command in a running dyno. */
export async function execIn(dyno: EnteredDyno, spec: ExecSpec, tasks: Tasks): Promise<ExecSession> {
  const { tty, command } = spec;
  const isSplit = splitsOutput(spec);
  const term = tty === null ? {} : { TERM: tty.term };
  const env = { ...spec.env, ...term };
  const program = dyno.isSlug
    ? { Cmd: wrapperArgv({ tty, ending: 'exec', isSplit }), Env: execEnv(env, command) }
    : {
        Cmd: [...(spec.argv ?? listedWords(command) ?? ['/bin/sh', '-c', command])],
        Env: Object.entries(env).map((pair) => pair.join('=')),
      };
  return await runIn(dyno, program, { isTty: tty !== null, isSplit }, tasks);
}

/** Runs a program in a dyno's container, as the dyno's user. */
export function runIn(
  dyno: EnteredDyno,
  program: Program,
  kind: StdioKind,
  tasks: Tasks,
): Promise<ExecSession> {
  return new Promise((resolve, reject) => {
    const enter = async (): Promise<void> => {
      const { exec, session } = await begin(dyno, program, kind, tasks);
      resolve(session);
      await within(
        BEGIN_MS_MAX,
        'a request to run a command',
        Promise.race([untilEntered(exec), session.ended]),
      );
    };
    dyno.whileThawed(enter).catch(reject);
  });
}

/** The Engine answers before it has started the command. */
async function untilEntered(exec: Exec): Promise<void> {
  for (let round = 0; round < STATUS_TRIES; round += 1) {
    await sleep(STATUS_EVERY_MS);
    const { Pid, ExitCode } = await exec.inspect();
    if (Pid > 0 || ExitCode !== null) return;
  }
}

async function begin(
  dyno: EnteredDyno,
  program: Program,
  { isTty, isSplit }: StdioKind,
  tasks: Tasks,
): Promise<{ exec: Exec; session: ExecSession }> {
  const mark = randomUUID();
  const marks = isRoot() ? [] : [`${MARK}=${mark}`];
  try {
    const exec = await within(
      BEGIN_MS_MAX,
      'a request to run a command',
      dyno.container.exec({
        AttachStdin: true,
        AttachStdout: true,
        AttachStderr: true,
        Tty: isTty,
        ...program,
        Env: [...program.Env, ...marks],
      }),
    );
    const started = exec.start({ hijack: true, stdin: true, Tty: isTty });
    const connection: Duplex = await within(BEGIN_MS_MAX, 'a request to run a command', started);
    const session = sessionOf(exec, holdStdio(connection, isTty, isSplit), connection, () =>
      tasks.run('stop a command', () => unlessGone(endCommand(dyno, exec, mark))),
    );
    return { exec, session };
  } catch (cause) {
    if (isGone(cause)) {
      const message = `Cannot run a command in "${dyno.name}": the dyno is no longer running`;
      throw new PlatformError('not_found', message, { resource: 'dyno', cause });
    }
    throw engineError(`Cannot run a command in "${dyno.name}"`, cause);
  }
}

function sessionOf(exec: Exec, held: HeldStdio, connection: Duplex, end: () => void): ExecSession {
  const [inner, stdio] = duplexPair();
  let hasEnded = false;
  held.attachment.connect(inner);
  void rescueOutput(exec, held, connection);
  const ended = (async () => {
    await new Promise((resolve) => connection.once('close', resolve));
    hasEnded = true;
    return await exitOf(exec);
  })();
  // Avoids an unhandled rejection if the caller never awaits `ended`.
  ended.catch(() => {});
  stdio.on('error', () => {});
  stdio.once('close', () => {
    inner.destroy();
    if (!hasEnded) end();
  });
  const resize = async (columns: number, rows: number): Promise<void> => {
    await within(BEGIN_MS_MAX, 'a request to resize a terminal', exec.resize({ w: columns, h: rows }));
  };
  const isRunning = async (): Promise<boolean> => !hasEnded && (await pidOf(exec)) !== null;
  return { stdio, resize, isRunning, ended };
}

/** Two seconds after a command's exit, the Engine drops the output that a slow client has not taken. */
async function rescueOutput(exec: Exec, held: HeldStdio, connection: Duplex): Promise<void> {
  while (!connection.destroyed) {
    await sleep(RESCUE_MS, undefined, { ref: false });
    if (!connection.isPaused()) continue;
    // A newer Engine does not answer during those seconds.
    const state = await within(RESCUE_MS, "a request for a command's state", exec.inspect()).catch(
      () => null,
    );
    if (state?.Running !== true && connection.isPaused()) held.hurry();
  }
}

async function exitOf(exec: Exec): Promise<{ status: number | null; signal: string | null }> {
  for (let round = 0; round < STATUS_TRIES; round += 1) {
    try {
      const { Running, ExitCode } = await exec.inspect();
      if (!Running) return { status: ExitCode, signal: null };
    } catch (error) {
      // The container was removed, and its exec records with it.
      if (statusOf(error) !== null) break;
    }
    await sleep(STATUS_EVERY_MS);
  }
  return { status: null, signal: 'SIGKILL' };
}

/** Sends SIGHUP, as closing a terminal does, then kills what remains. A non-root agent kills immediately. */
async function endCommand({ container, whileThawed }: EnteredDyno, exec: Exec, mark: string): Promise<void> {
  const pid = await pidOf(exec);
  if (pid === null) return;
  if (!isRoot()) {
    const find = `for p in /proc/[0-9]*; do grep -qsa ${MARK}=${mark} $p/environ && kill -KILL \${p#/proc/}; done`;
    await whileThawed(async () => {
      const killer = await container.exec({ Cmd: ['/bin/sh', '-c', find] });
      await killer.start({ Detach: true });
    });
    return;
  }
  const pids = await onlyInside(container, familyOf(pid, listProcesses()));
  signalAll(pids, 'SIGHUP');
  for (let waited = 0; waited < HANG_UP_MS; waited += STATUS_EVERY_MS) {
    await sleep(STATUS_EVERY_MS);
    if (!(await exec.inspect()).Running) break;
  }
  signalAll(await onlyInside(container, pids), 'SIGKILL');
}

/**
 * Returns the host pid of the command's first process, or null if it has exited. The Engine reports 0 until it knows
 * the pid, even if the command has already printed output. Never return 0: every process descends from it.
 */
async function pidOf(exec: Exec): Promise<number | null> {
  for (let round = 0; round < STATUS_TRIES; round += 1) {
    const { Running, Pid } = await exec.inspect();
    if (!Running) return null;
    if (Pid > 0) return Pid;
    await sleep(STATUS_EVERY_MS);
  }
  throw new PlatformError('timeout', "The Docker Engine did not report the command's process id in time");
}

function isRoot(): boolean {
  return process.getuid?.() === 0;
}
