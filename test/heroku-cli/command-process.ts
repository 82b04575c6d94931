import { fork, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import type { Ran } from '../../scripts/lib/kith.ts';
import type { Command } from './run-commands.ts';

const SCRIPT = join(import.meta.dirname, 'run-commands.ts');

/** A child process that runs many Heroku CLI commands. It starts on first use and exits with this process. */
export class CommandProcess {
  readonly #program: string;
  #child: ChildProcess | null = null;
  #last: Promise<unknown> = Promise.resolve();

  /** @param program the path of the CLI's entry point */
  constructor(program: string) {
    this.#program = program;
  }

  /** Runs a command after all earlier commands have finished. */
  run(command: Command, withinMs: number): Promise<Ran> {
    const ran = this.#last.then(() => this.#run(command, withinMs));
    this.#last = ran.catch(() => undefined);
    return ran;
  }

  /** The next command starts a new process. */
  end(): void {
    this.#child?.kill('SIGKILL');
    this.#child = null;
  }

  async #run(command: Command, withinMs: number): Promise<Ran> {
    const child = this.#running(command.env);
    const { promise, resolve, reject } = Promise.withResolvers<Ran>();
    const onExit = (): void =>
      reject(new Error(`"heroku ${command.args.join(' ')}" exited without a result`));
    child.once('message', resolve).once('exit', onExit);
    const timer = setTimeout(() => child.kill('SIGKILL'), withinMs);
    child.send(command);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      child.off('message', resolve).off('exit', onExit);
    }
  }

  #running(env: Command['env']): ChildProcess {
    if (this.#child?.connected === true) return this.#child;
    const child = fork(SCRIPT, [this.#program], {
      // Reloaded modules get a new URL each time, so the cache would only grow.
      env: { ...env, NODE_DISABLE_COMPILE_CACHE: '1' },
      execArgv: ['--no-deprecation'],
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    this.#child = child;
    return child;
  }
}
