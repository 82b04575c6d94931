import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { builtLauncher } from './built-kith.ts';

/** A running `kith ps:forward`. Disposing ends it. */
export class ForwardProcess implements Disposable {
  stdout = '';
  stderr = '';
  /** Resolves with its exit status. */
  readonly ended: Promise<number | null>;
  readonly #child: ChildProcess;

  private constructor(args: readonly string[], env: Readonly<Record<string, string>>) {
    const child = spawn(builtLauncher(), ['ps:forward', ...args], {
      cwd: '/',
      env: { ...process.env, NO_COLOR: '1', ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    child.stdout.on('data', (data: Buffer) => (this.stdout += data.toString()));
    child.stderr.on('data', (data: Buffer) => (this.stderr += data.toString()));
    this.ended = once(child, 'close').then(([status]) => status as number | null);
    this.#child = child;
  }

  /** Resolves at its first output, and rejects if it exits before. */
  static async start(
    args: readonly string[],
    env: Readonly<Record<string, string>>,
  ): Promise<ForwardProcess> {
    const forward = new ForwardProcess(args, env);
    const printed = new Promise((resolve) => forward.#child.stdout?.once('data', resolve));
    await Promise.race([printed, forward.ended]);
    if (forward.stdout === '') throw new Error(`ps:forward has exited: ${forward.stderr}`);
    return forward;
  }

  /** The URL that it prints for a database. */
  get url(): string {
    return this.stdout.trim();
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGINT');
  }
}
