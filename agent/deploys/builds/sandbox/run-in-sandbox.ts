import { Child } from '../../../../outside/run.ts';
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
  // Dynos come before builds. A priority set after the start would miss the processes forked by then.
  const child = new Child('nice', sandboxArgv(sandbox, command), {
    cwd: '/',
    env: command.env,
    stdio: ['ignore', 'pipe', 'pipe'],
    isGroup: true,
    signal,
  });
  const { pid, stderr } = child.process;
  if (pid === undefined) await child.ended;
  // Ends what the command left in the background.
  child.process.once('exit', () => child.kill());
  await Promise.all([
    eachLine(child.stdout, (line) => onLine(line, 'stdout')),
    eachLine(stderr!, (line) => onLine(line, 'stderr')),
  ]);
  return { status: child.process.exitCode, signal: child.process.signalCode };
}
