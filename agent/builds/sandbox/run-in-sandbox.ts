import { constants, setPriority } from 'node:os';
import { Child } from '../../../outside/run.ts';
import { eachLine } from '../each-line.ts';
import { runInContainer } from './run-in-container.ts';
import { sandboxArgv, type Ended, type OnLine, type Sandbox, type SandboxCommand } from './sandbox.ts';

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
  const [file = 'bash', ...args] = sandboxArgv(sandbox, command);
  const child = new Child(file, args, {
    cwd: '/',
    env: command.env,
    stdio: ['ignore', 'pipe', 'pipe'],
    isGroup: true,
    signal,
  });
  const { pid, stderr } = child.process;
  if (pid === undefined) await child.ended;
  else beNice(pid);
  // Ends what the command left in the background.
  child.process.once('exit', () => child.kill());
  await Promise.all([
    eachLine(child.stdout, (line) => onLine(line, 'stdout')),
    eachLine(stderr!, (line) => onLine(line, 'stderr')),
  ]);
  return { status: child.process.exitCode, signal: child.process.signalCode };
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
