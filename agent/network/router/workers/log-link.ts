import { connect, type Socket } from 'node:net';
import { join } from 'node:path';

/** The pause between attempts to connect. */
const RETRY_MS = 1_000;

export function logSocketPath(dir: string): string {
  return join(dir, 'router', 'logs.sock');
}

/** A worker's own connection to the agent (log-server.ts), so that the primary need not copy its log lines. */
export class LogLink {
  readonly #path: string;
  #agent: Socket | null = null;
  #mayConnectAt = 0;

  constructor(dir: string) {
    this.#path = logSocketPath(dir);
  }

  /** Returns the connection to the agent. If there is none, starts to connect and returns null. */
  reachAgent(): Socket | null {
    if (this.#agent === null && performance.now() >= this.#mayConnectAt) this.#connect();
    return this.#agent;
  }

  #connect(): void {
    this.#mayConnectAt = Infinity;
    const socket = connect(this.#path, () => (this.#agent = socket));
    // After the agent's end, Node ends our side too, and a later write would be lost.
    for (const event of ['end', 'error']) socket.on(event, () => (this.#agent = null));
    socket.resume().once('close', () => (this.#mayConnectAt = performance.now() + RETRY_MS));
  }
}
