/*
 * Usage: node reaper.ts PROGRAM ARGUMENT...
 *
 * Runs a program, and then ends every process that it has left behind, also after Ctrl-C. Agents and dynos leave their
 * process group, so a signal to the group would miss them. As a subreaper, this process inherits them instead of init.
 */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import koffi from 'koffi';
import { killProcesses } from '../lib/host-processes.ts';
import { argsOf, processTrees } from '../lib/process-trees.ts';

const PR_SET_PDEATHSIG = 1;
const PR_SET_CHILD_SUBREAPER = 36;
const WNOHANG = 1;
const COMMAND_CHARS_MAX = 160;

const libc = koffi.load('libc.so.6');
const prctl = libc.func('int prctl(int, unsigned long, unsigned long, unsigned long, unsigned long)');
const waitpid = libc.func('int waitpid(int, void *, int)') as (
  pid: number,
  status: Int32Array,
  flags: number,
) => number;

prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
prctl(PR_SET_PDEATHSIG, constants.signals.SIGTERM, 0, 0, 0);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => end(false));

const [program = '', ...args] = process.argv.slice(2);
const child = spawn(program, args, { stdio: 'inherit' });
// Either Node or `reap` collects the program's status, depending on which of them asks first.
child.on('exit', finish);
process.on('SIGCHLD', () => {
  const status = reap();
  if (status !== null) finish(status);
});

/** Collects all children that have exited. @returns the program's status, if it was among them */
function reap(): number | null {
  const status = new Int32Array(1);
  let own: number | null = null;
  for (let pid = waitpid(-1, status, WNOHANG); pid > 0; pid = waitpid(-1, status, WNOHANG))
    if (pid === child.pid) own = status[0] ?? null;
  return own;
}

function finish(status: number | null): void {
  for (const pid of descendants()) {
    const command = argsOf(pid).join(' ').trim().slice(0, COMMAND_CHARS_MAX);
    if (command !== '') process.stdout.write(`Ending a process that a test left behind: ${command}\n`);
  }
  end(status === 0);
}

function end(isOk: boolean): never {
  killProcesses(descendants);
  reap();
  process.exit(isOk ? 0 : 1);
}

function descendants(): readonly number[] {
  return processTrees((pid) => pid === process.pid)
    .map(({ pid }) => pid)
    .filter((pid) => pid !== process.pid);
}
