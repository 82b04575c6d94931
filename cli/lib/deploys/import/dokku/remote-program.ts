import type { Writable } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { Child, NO_DEADLINE, type RunError } from '../../../../../outside/run.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Ssh } from '../../../hosts/service/ssh.ts';
import { shellQuote } from '../../../../../src/lib/text/shell-quote.ts';

/** The exit status of ssh itself, as opposed to that of the remote command. */
const SSH_FAILED = 255;
/** Allows for counting the rows of a large database. */
const SILENCE_MINUTES = 30;

/** A command ran on the host, and failed. */
export class RemoteError extends CliError {
  readonly status: number;
  readonly said: string;

  constructor(command: string, status: number, said: string) {
    super(`\`${command}\` failed on the Dokku host: ${said || `exit status ${status}`}`);
    this.status = status;
    this.said = said;
  }
}

/** A command on another host. It has no terminal, so binary output arrives unchanged. */
export class RemoteProgram {
  readonly #ssh: Ssh;
  readonly #command: string;
  #child: Child | null = null;

  constructor(ssh: Ssh, words: readonly string[]) {
    this.#ssh = ssh;
    this.#command = words.map(shellQuote).join(' ');
  }

  /** Null until the output is first read. */
  get stdin(): Writable | null {
    return this.#child?.stdin ?? null;
  }

  /** Starts the command and yields its output, then throws if it failed. Ending the iteration ends ssh. */
  async *send(
    input: string,
    { hasMore = false }: { readonly hasMore?: boolean } = {},
  ): AsyncGenerator<Buffer> {
    const child = new Child('ssh', this.#ssh.argsFor(this.#command), {
      ...NO_DEADLINE,
      killSignal: 'SIGTERM',
    });
    this.#child = child;
    const silent = new CliError(`\`${this.#command}\` sent nothing for ${SILENCE_MINUTES} minutes`);
    const timer = setTimeout(() => child.stdout.destroy(silent), SILENCE_MINUTES * 60_000);
    child.stdin.write(input);
    if (!hasMore) child.stdin.end();
    try {
      for await (const chunk of child.stdout) {
        timer.refresh();
        yield chunk;
      }
      await child.ended.catch((error: RunError) => {
        throw this.#failure(error.status, error.tag === 'failed' ? error.stderr : error.message);
      });
    } finally {
      clearTimeout(timer);
      child.stdin.destroy();
      child.kill();
    }
  }

  #failure(status: number | null, stderr: string): CliError {
    const said = stripVTControlCharacters(stderr)
      .replaceAll(/^ ! +|\r/gm, '')
      .trim();
    if (status !== null && status > 0 && status !== SSH_FAILED)
      return new RemoteError(this.#command, status, said);
    return new CliError(`The connection to the Dokku host failed: ${said || 'it was closed'}`, {
      hint: 'Check that ssh reaches the host. Set its port and key in ~/.ssh/config',
    });
  }
}
