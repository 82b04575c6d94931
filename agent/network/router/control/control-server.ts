import type { ChildProcess } from 'node:child_process';
import { renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createServer, type Server, type Socket } from 'node:net';
import { accepts } from '../../../lib/processes/accepts.ts';
import { onJsonLines, sendJson } from '../../../lib/processes/json-lines.ts';
import { listenPrivately } from '../../../lib/processes/listen-privately.ts';
import type { AgentMessage, RouterMessage } from './control.ts';
import { DeltaDecoder, type DeltaMessage } from './deltas.ts';
import { isBehind, sendBatch } from './send-batch.ts';
import type { PrimaryLink } from '../workers/primary-link.ts';

/** The router's end of the control socket. Each new agent connection replaces the previous one. */
export class ControlServer {
  /** The agent, or a worker's primary, has asked for packed log lines. */
  takesPacked = false;
  readonly #onMessage: (message: AgentMessage) => void;
  readonly #onAgent: () => void;
  readonly #primary: PrimaryLink | null;
  #server: Server | null = null;
  #agent: Socket | null = null;
  #successor: ChildProcess | null = null;
  #greeting: RouterMessage | null = null;

  /**
   * @param onAgent called after an agent connects and is sent the greeting
   * @param primary carries the messages of a worker, which has no socket
   */
  constructor(onMessage: (message: AgentMessage) => void, onAgent: () => void, primary: PrimaryLink | null) {
    this.#primary = primary;
    this.#onMessage = onMessage;
    this.#onAgent = onAgent;
  }

  /** Replaces a stale socket file. Throws if another router is listening on it. */
  async listen(path: string): Promise<void> {
    if (await accepts({ path })) throw new Error(`Another router is already listening on "${path}"`);
    this.#server = createServer((socket) => this.#accept(socket));
    await listenPrivately(this.#server, path);
    // Accepting fails while the host is out of open files. The agent then connects again.
    this.#server.on('error', console.error);
  }

  /** Takes the path from a running router in one step, so that an agent always finds one of the two. */
  async takeOver(path: string): Promise<void> {
    const next = join(dirname(path), 'next.sock');
    await this.listen(next);
    renameSync(next, path);
  }

  /** Sends further messages through the router that has taken over the path. */
  relayThrough(successor: ChildProcess): void {
    this.#successor = successor;
    // Closing the server would delete the successor's socket file.
    this.#server = null;
  }

  hangUp(): void {
    this.#agent?.end();
    this.#agent = null;
  }

  /** Sets the first message that each agent receives. */
  greet(greeting: RouterMessage): void {
    this.#greeting = greeting;
    if (this.#agent !== null) this.#welcome(this.#agent, greeting);
  }

  /**
   * Returns false if the message was not sent: no agent has been greeted, or it is a log batch and the agent is behind.
   */
  send(message: RouterMessage): boolean {
    if (this.#primary !== null) return this.#primary.send(message);
    if (this.#successor?.connected === true) {
      // Only the successor reports on listeners and tables.
      if (!['ports', 'web-ports', 'served'].includes(message.t)) this.#successor.send(message);
      return true;
    }
    if (this.#agent === null || this.#greeting === null) return false;
    if (message.t === 'logs' && isBehind(this.#agent)) return false;
    sendJson(this.#agent, message);
    return true;
  }

  /** Sends a batch of log lines, which the caller may then overwrite. Returns false if it was not sent. */
  sendPacked(batch: Buffer): boolean {
    if (!this.takesPacked) return false;
    return this.#primary === null
      ? sendBatch(this.#agent, batch)
      : this.#primary.send({ t: 'packed-logs', batch });
  }

  close(): void {
    this.#server?.close();
    this.#agent?.end();
  }

  #accept(socket: Socket): void {
    this.#agent?.end();
    this.#agent = socket;
    this.takesPacked = false;
    socket.on('error', () => {});
    const onGone = (): void => {
      if (this.#agent === socket) this.#agent = null;
    };
    // After the agent's end, Node ends our side too, and a later write would be lost.
    socket.on('end', onGone).on('close', onGone);
    const deltas = new DeltaDecoder();
    // Messages come from our own agent, so the tag is enough to identify their shape.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    onJsonLines(socket, (value) => this.#onMessage(deltas.decode(value as AgentMessage | DeltaMessage)));
    if (this.#greeting !== null) this.#welcome(socket, this.#greeting);
  }

  #welcome(socket: Socket, greeting: RouterMessage): void {
    sendJson(socket, greeting);
    this.#onAgent();
  }
}
