import { spawn } from 'node:child_process';
import { constants, setPriority } from 'node:os';
import { eachLine } from '../each-line.ts';
import { runInContainer } from './run-in-container.ts';
import { sandboxArgv, type Ended, type OnLine, type Sandbox, type SandboxCommand } from './sandbox.ts';

// A grandchild that keeps the pipe open after the process exits must not block the build.
const PIPE_GRACE_MS = 2_000;

/**
 * Runs a command in its own process group or container, and passes each output line to `onLine`. Kills the whole group
 * when `signal` aborts.
 */
export async function runInSandbox(
  sandbox: Sandbox,
  command: SandboxCommand,
  onLine: OnLine,
  signal: AbortSignal,
): Promise<Ended> {
  if (sandbox.kind === 'docker') {
    return await runInContainer(sandbox.engine, sandbox.uid, command, onLine, signal);
  }
  signal.throwIfAborted();
  const [file = 'bash', ...args] = sandboxArgv(sandbox, command);
  const child = spawn(file, args, {
    cwd: '/',
    env: { ...command.env },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const killGroup = (): void => {
    if (child.pid === undefined) return;
    try {
      process.kill(-child.pid, 'SIGKILL');
    } catch {
      // ESRCH: the group has already exited.
      return;
    }
  };
  signal.addEventListener('abort', killGroup, { once: true });
  const lines = Promise.all([
    eachLine(child.stdout, (line) => onLine(line, 'stdout')),
    eachLine(child.stderr, (line) => onLine(line, 'stderr')),
  ]);
  try {
    const ended = await new Promise<Ended>((resolve, reject) => {
      child.once('error', reject);
      child.once('exit', (status, name) => resolve({ status, signal: name }));
      if (child.pid !== undefined) beNice(child.pid);
    });
    killGroup();
    const late = setTimeout(() => {
      child.stdout.destroy();
      child.stderr.destroy();
    }, PIPE_GRACE_MS);
    await lines;
    clearTimeout(late);
    return ended;
  } finally {
    signal.removeEventListener('abort', killGroup);
  }
}

/** Gives dynos priority over builds. */
function beNice(pid: number): void {
  try {
    setPriority(pid, constants.priority.PRIORITY_BELOW_NORMAL);
  } catch {
    // The process has already exited.
    return;
  }
}
