import { accessSync, constants, existsSync, mkdirSync } from 'node:fs';
import { type Socket } from 'node:net';
import { extname, join } from 'node:path';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import { NETWORK_HELPER_SOCKET } from '../../../../src/lib/settings/network-helper.ts';
import { accepts } from '../../../lib/processes/accepts.ts';
import { mayChangeNetwork } from '../../../lib/processes/capabilities.ts';
import { onJsonLines, sendJson } from '../../../lib/processes/json-lines.ts';
import { ensureSideProcess } from '../../../lib/processes/side-process.ts';
import { tryConnect } from '../../../lib/processes/try-connect.ts';
import type { HelperMessage, RequestBody, RequestName, Results } from './requests.ts';

const MAIN = join(import.meta.dirname, '..', '..', 'network-helper', `main${extname(import.meta.filename)}`);
/** Includes the helper's start on a small, busy host. */
const ANSWER_MS = 20_000;

export type HelperProblem = 'no-helper' | 'old-helper' | 'helper-failed';

export class HelperError extends PlatformError {
  readonly problem: HelperProblem;

  constructor(problem: HelperProblem, message: string) {
    super('unavailable', message, {
      hint:
        problem === 'helper-failed'
          ? 'See `sudo journalctl -u kith-network` on that host, or network/helper.log in the data directory of a root agent'
          : 'Install this version of Kith on that host: its Debian package, or `sudo kith service:install` from its npm package',
    });
    this.problem = problem;
  }
}

type Waiter = PromiseWithResolvers<unknown>;

/**
 * The agent's connection to the network helper, opened at the first request. A root agent starts its own helper.
 * Others use the service's, or the socket that `KITH_NETWORK_HELPER` names.
 */
export class NetworkHelper implements Disposable {
  /** The folder of a helper that this agent starts itself. */
  readonly #ownDir: string | null;
  readonly #path: string;
  readonly #waiters = new Map<number, Waiter>();
  readonly #onDropped: ((held: readonly string[]) => void)[] = [];
  readonly #onLost: (() => void)[] = [];
  #socket: Promise<Socket> | null = null;
  #count = 0;
  #isDisposed = false;

  constructor(dataDir: string, path = process.env['KITH_NETWORK_HELPER']) {
    this.#ownDir = path === undefined && process.getuid?.() === 0 ? join(dataDir, 'network') : null;
    this.#path = path ?? (this.#ownDir === null ? NETWORK_HELPER_SOCKET : join(this.#ownDir, 'helper.sock'));
  }

  /** Whether the service has a helper that this agent may use. */
  get isInstalled(): boolean {
    if (this.#ownDir !== null) return false;
    try {
      accessSync(this.#path, constants.W_OK);
      return true;
    } catch {
      return false;
    }
  }

  /** Whether this agent can start a helper that may change the network. */
  get canStart(): boolean {
    return this.#ownDir !== null && mayChangeNetwork();
  }

  /** @throws HelperError */
  async ask<Name extends RequestName>(name: Name, body: RequestBody<Name>): Promise<Results[Name]> {
    try {
      return await this.#send(name, body);
    } catch (error) {
      if (this.#ownDir === null || !(error instanceof HelperError) || error.problem !== 'old-helper')
        throw error;
      // An earlier version of this agent started it.
      await this.#send('exit', {}).catch(() => undefined);
      return this.#send(name, body);
    }
  }

  async #send<Name extends RequestName>(name: Name, body: RequestBody<Name>): Promise<Results[Name]> {
    if (this.#isDisposed) throw new HelperError('helper-failed', 'The agent is stopping');
    const socket = await (this.#socket ??= this.#open());
    const n = (this.#count += 1);
    const waiter: Waiter = Promise.withResolvers();
    const timer = setTimeout(() => socket.destroy(), socket.destroyed ? 0 : ANSWER_MS);
    this.#waiters.set(n, waiter);
    sendJson(socket, { n, name, body });
    try {
      return (await waiter.promise) as Results[Name];
    } finally {
      clearTimeout(timer);
      this.#waiters.delete(n);
    }
  }

  /** Whether a helper listens. Unlike a request, this never starts a root agent's helper. */
  async isListening(): Promise<boolean> {
    return accepts({ path: this.#path });
  }

  /** Whether a helper may have left rules. One that was killed has also left its socket. */
  async mayHaveRules(): Promise<boolean> {
    return (this.#ownDir !== null && existsSync(this.#path)) || this.isListening();
  }

  onDropped(handler: (held: readonly string[]) => void): void {
    this.#onDropped.push(handler);
  }

  /** The connection has ended. The next request opens another, perhaps to a helper that remembers nothing. */
  onLost(handler: () => void): void {
    this.#onLost.push(handler);
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    void this.#socket?.then(
      (socket) => socket.destroy(),
      () => undefined,
    );
  }

  async #open(): Promise<Socket> {
    const socket = await this.#connect().catch((error: unknown) => {
      this.#socket = null;
      throw new HelperError('helper-failed', `The network helper did not start: ${messageOf(error)}`);
    });
    if (socket === null) {
      this.#socket = null;
      throw new HelperError('no-helper', `The network helper is not installed: cannot open "${this.#path}"`);
    }
    onJsonLines(socket, (value) => this.#onMessage(value as HelperMessage));
    socket.on('error', () => {});
    socket.on('close', () => {
      this.#socket = null;
      for (const { reject } of this.#waiters.values())
        reject(new HelperError('helper-failed', 'The network helper did not answer'));
      if (!this.#isDisposed) for (const handler of this.#onLost) handler();
    });
    return socket;
  }

  async #connect(): Promise<Socket | null> {
    const dir = this.#ownDir;
    if (dir === null) return tryConnect(this.#path);
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    return (await ensureSideProcess(MAIN, [dir, this.#path], this.#path, join(dir, 'helper.log'))).socket;
  }

  #onMessage(message: HelperMessage): void {
    if (message.t === 'dropped') for (const handler of this.#onDropped) handler(message.held);
    else if (message.t === 'result') this.#waiters.get(message.n)?.resolve(message.result);
    else if (message.t === 'failed') this.#waiters.get(message.n)?.reject(errorOf(message));
  }
}

function errorOf({ message, isUnknown }: Extract<HelperMessage, { t: 'failed' }>): HelperError {
  return isUnknown
    ? new HelperError('old-helper', `The network helper is older than the agent: ${message}`)
    : new HelperError('helper-failed', `The network helper failed: ${message}`);
}
