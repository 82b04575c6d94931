import type { Socket } from 'node:net';
import { extname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { isRunning } from '../../../lib/processes/is-running.ts';
import { sendJson } from '../../../lib/processes/json-lines.ts';
import { ensureSideProcess } from '../../../lib/processes/side-process.ts';
import type { AgentMessage, ListenOptions } from '../control/control.ts';
import type { RouterProgram } from './open-options.ts';
import { routerGreeting, type Greeted, type Hello } from './router-greeting.ts';
import { ROUTER_BUILD } from '../router-build.ts';
import { ROUTER_FLAGS } from '../../../lib/processes/compile-ahead.ts';

const OWN_PROGRAM: RouterProgram = {
  // Use this file's extension: .ts in a checkout, .js in the package.
  main: join(import.meta.dirname, '..', `main${extname(import.meta.filename)}`),
  build: ROUTER_BUILD,
};
/** Extra time after the grace period for the process to exit. */
const EXIT_MARGIN_MS = 2_000;
const LEAVE_MS = 2_000;
const REPLACE_MS = 25_000;

type Connected = {
  readonly socket: Socket;
  readonly hello: Hello;
  readonly spawned: boolean;
  /** The router runs another build than this agent. */
  readonly isOther: boolean;
};

/** Adopts or starts the router. With `mayReplace`, tries once to replace one of another build or size. */
export async function connectRouter(
  dir: string,
  listen: ListenOptions,
  mayReplace: boolean,
  handlers: (socket: Socket) => Greeted,
  program: RouterProgram = OWN_PROGRAM,
): Promise<Connected> {
  const args = [dir, JSON.stringify(listen)];
  const { socket, spawned } = await ensureSideProcess(
    program.main,
    args,
    join(dir, 'router', 'router.sock'),
    join(dir, 'router.log'),
    ROUTER_FLAGS,
  );
  const hello = await routerGreeting(socket, handlers(socket));
  const isOther = !spawned && hello.build !== program.build;
  const isResized = hello.processes !== (listen.processes ?? 1);
  if (!mayReplace || !(isOther || isResized)) return { socket, hello, spawned, isOther };
  await askForReplacement(socket, [program.main, ...args]);
  return connectRouter(dir, listen, false, handlers, program);
}

/** Kills the router if it is still running after the grace period. */
export async function stopRouter(socket: Socket, pid: number, graceMs: number, log: Logger): Promise<void> {
  sendJson(socket, { t: 'shutdown', graceMs } satisfies AgentMessage);
  const deadline = performance.now() + graceMs + EXIT_MARGIN_MS;
  while (isRunning(pid) && performance.now() < deadline) await sleep(20);
  socket.destroy();
  if (!isRunning(pid)) return;
  log.warn({ pid }, 'router did not exit in time');
  process.kill(pid, 'SIGKILL');
}

/** Disconnects after reading all that the router has sent. The router keeps later log lines for the next agent. */
export async function leaveRouter(socket: Socket): Promise<void> {
  if (socket.destroyed) return;
  const timer = setTimeout(() => socket.destroy(), LEAVE_MS);
  await new Promise((resolve) => socket.once('close', resolve).end());
  clearTimeout(timer);
}

/** Resolves when the router has handed over to this version's router, or has given up. */
async function askForReplacement(socket: Socket, args: readonly string[]): Promise<void> {
  const timer = setTimeout(() => socket.destroy(), REPLACE_MS);
  sendJson(socket, {
    t: 'replace',
    node: process.execPath,
    args: [...ROUTER_FLAGS, ...args],
  } satisfies AgentMessage);
  await new Promise((resolve) => socket.once('close', resolve));
  clearTimeout(timer);
}
