import { dirname } from 'node:path';
import { Child } from '../../../../outside/run.ts';
import { eachLine } from '../each-line.ts';
import { BuildBrake } from './build-brake.ts';
import { watchRoom } from './build-room.ts';
import { runInContainer } from './run-in-container.ts';
import {
  HOST_FULL_LINE,
  sandboxArgv,
  SLOWED_LINE,
  type Ended,
  type OnLine,
  type Sandbox,
  type SandboxCommand,
} from './sandbox.ts';
import { asBulk, bulkKillsFile } from '../../../lib/processes/as-bulk.ts';
import { watchCount } from '../../../lib/processes/memory-kills.ts';
import { sheddable } from '../../../lib/processes/shed-bulk.ts';

/** Without a memory cgroup, only the host's count is known. */
const SOME_KILL_LINE = ' !     The host killed a process for lack of memory, probably one of this build';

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
    using shed = sheddable();
    const either = AbortSignal.any([signal, shed.signal]);
    const ended = await runInContainer(sandbox.engine, sandbox.uid, command, onLine, either);
    if (shed.signal.aborted && ended.status === null) onLine(HOST_FULL_LINE, 'stderr');
    return ended;
  }
  const killsFile = bulkKillsFile();
  const wasKilled = watchCount('oom_kill', [killsFile ?? '/proc/vmstat']);
  const [program = '', ...args] = sandboxArgv(sandbox, command);
  const child = new Child(program, args, {
    ...asBulk(),
    cwd: '/',
    env: command.env,
    stdio: ['ignore', 'pipe', 'pipe'],
    isGroup: true,
    signal,
  });
  const { pid, stderr } = child.process;
  if (pid === undefined) await child.ended;
  const readRoom = watchRoom(killsFile === null ? null : dirname(killsFile));
  using brake = new BuildBrake(pid!, readRoom, () => onLine(SLOWED_LINE, 'stderr'));
  // Ends what the command left in the background.
  child.process.once('exit', () => child.kill());
  await Promise.all([
    eachLine(child.stdout, (line) => onLine(line, 'stdout')),
    eachLine(stderr!, (line) => onLine(line, 'stderr')),
  ]);
  if (child.process.exitCode !== 0 && !signal.aborted && (brake.hasKilled || wasKilled()))
    onLine(brake.hasKilled || killsFile !== null ? HOST_FULL_LINE : SOME_KILL_LINE, 'stderr');
  return { status: child.process.exitCode, signal: child.process.signalCode };
}
