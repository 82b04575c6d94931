import { closeSync, openSync, readFileSync } from 'node:fs';
import { type Socket } from 'node:net';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../../outside/run.ts';
import { PlatformError } from '../../../src/errors.ts';
import { compileAhead, SIDE_FLAGS, sideEnv } from './compile-ahead.ts';
import { isRunning } from './is-running.ts';
import { tryConnect } from './try-connect.ts';

export type SideProcess = {
  readonly socket: Socket;
  /** False if the process was already running, started by an earlier agent. */ readonly spawned: boolean;
};

/** Generous, because a start can take many seconds on a small, busy host. An exit is detected immediately. */
const ANSWERS_WITHIN_MS = 45_000;

/** The scripts of the side processes that this agent started, by pid. */
const spawned = new Map<number, string>();

/** Kills the side processes that this agent started. Used if startup fails before they run anything. */
export function endSpawned(): void {
  for (const [pid, entry] of spawned) {
    try {
      // The pid may belong to another program by now.
      if (readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(entry)) process.kill(pid, 'SIGKILL');
    } catch {
      // The process has exited.
    }
  }
}

/**
 * Connects to a side process (the keeper or the router), which outlives the agent. If nothing listens on its socket,
 * starts the process in a new session.
 * @param entry the script to run. It must listen on `socketPath`, replacing a stale socket file, and exit immediately
 * when given `--compile`.
 * @param logPath the file for its stdout and stderr
 */
export async function ensureSideProcess(
  entry: string,
  args: readonly string[],
  socketPath: string,
  logPath: string,
  flags: readonly string[] = SIDE_FLAGS,
): Promise<SideProcess> {
  const found = await tryConnect(socketPath);
  if (found !== null) return { socket: found, spawned: false };
  const env = sideEnv(dirname(logPath));
  await compileAhead(entry, env, flags);
  const pid = await spawnOrphan([process.execPath, ...flags, entry, ...args], env, logPath);
  spawned.set(pid, entry);
  const deadline = performance.now() + ANSWERS_WITHIN_MS;
  while (performance.now() < deadline) {
    const socket = await tryConnect(socketPath);
    if (socket !== null) return { socket, spawned: true };
    if (!isRunning(pid)) break;
    await sleep(20);
  }
  throw new PlatformError(
    'internal',
    `"${entry}" did not start listening on "${socketPath}" within ${ANSWERS_WITHIN_MS} ms`,
    {
      hint: `See "${logPath}"`,
    },
  );
}

/**
 * Starts a program as a child of init, and returns its pid. A child of the agent would end as a zombie after an upgrade,
 * because Node forgets its children when the agent becomes the supervisor.
 */
async function spawnOrphan(
  command: readonly string[],
  env: NodeJS.ProcessEnv,
  logPath: string,
): Promise<number> {
  const log = openSync(logPath, 'a', 0o600);
  try {
    const args = ['-c', '"$@" >&2 & echo $!', 'sh', ...command];
    const options = { env, isGroup: true, withinMs: ANSWERS_WITHIN_MS };
    return Number(await run('/bin/sh', args, { ...options, stdio: ['ignore', 'pipe', log] }));
  } finally {
    closeSync(log);
  }
}
