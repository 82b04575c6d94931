import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Writable } from 'node:stream';

/** One `ip` that keeps running, because starting a process for each renewal would cost far more than the renewal. */
export class Renewer {
  readonly #onFailure: () => void;
  #child: ChildProcessByStdio<Writable, null, null> | null = null;

  /** @param onFailure called when a command has failed, which ends the process */
  constructor(onFailure: () => void) {
    this.#onFailure = onFailure;
  }

  send(commands: readonly string[]): void {
    (this.#child ??= this.#start()).stdin.write(`${commands.join('\n')}\n`);
  }

  /** Waits for the commands sent so far, so that none of them brings back an address that is removed next. */
  async finish(): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    this.#child = null;
    await new Promise((resolve) => child.once('close', resolve).stdin.end());
  }

  #start(): ChildProcessByStdio<Writable, null, null> {
    const child = spawn('ip', ['-batch', '-'], { stdio: ['pipe', 'ignore', 'inherit'] });
    child.stdin.on('error', () => {});
    child.on('error', console.error).on('close', () => {
      if (this.#child !== child) return;
      this.#child = null;
      this.#onFailure();
    });
    return child;
  }
}
