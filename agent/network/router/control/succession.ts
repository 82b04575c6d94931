/*
 * Replaces a router process without closing a port.
 *
 * 1. An agent that adopts a router of another version sends `replace`.
 * 2. The old router starts its successor, and sends it the tables and then the listening sockets over Node's IPC
 *    channel. Both now accept from the same queues, so no connection is refused or reset.
 * 3. The successor takes over the control socket. The old router stops accepting, and the agent reconnects.
 * 4. The old router serves its open connections until they end. The successor relays between it and the agent.
 *
 * Different versions exchange these messages, so only add optional fields.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import type { Socket as UdpSocket } from 'node:dgram';
import type { Server } from 'node:net';
import type { AgentMessage, RouterMessage } from './control.ts';
import { DeltaDecoder, DeltaEncoder, type DeltaMessage } from './deltas.ts';
import { ROUTER_CAPABILITIES } from '../../../../src/previous-release.ts';

export const SUCCESSOR_FLAG = '--successor';
const TAKE_OVER_MS = 20_000;

/** `number` is that of an internal port, or the key of a service. */
export type PortListenerName = { readonly host: string; readonly number: number | string };
export type ListenerName = 'near' | 'secure' | 'far' | (PortListenerName & { readonly isForApps?: true });
export type NamedListener = readonly [ListenerName, Server];
/** `key` is written by `writePortKey`. */
export type PublishedName = { readonly key: string; readonly address: string };
export type PublishedSocket = Server | UdpSocket;

type ToSuccessor =
  | { readonly t: 'state'; readonly message: AgentMessage }
  | { readonly t: 'listener'; readonly name: ListenerName }
  | { readonly t: 'published-socket'; readonly name: PublishedName }
  | { readonly t: 'complete' }
  | RouterMessage;
type ToPredecessor = { readonly t: 'waiting' } | { readonly t: 'serving' } | AgentMessage | DeltaMessage;

type Handover = {
  readonly state: () => Iterable<AgentMessage>;
  readonly listeners: () => readonly NamedListener[];
  readonly published: () => readonly (readonly [PublishedName, PublishedSocket])[];
  readonly onMessage: (message: AgentMessage) => void;
};

/** Resolves once the successor serves. If it rejects, this router still has all its sockets. */
export function startSuccessor(
  node: string,
  args: readonly string[],
  handover: Handover,
): Promise<ChildProcess> {
  return new Promise((resolve, reject) => {
    const child = spawn(node, [...args, SUCCESSOR_FLAG], {
      detached: true,
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    const timer = setTimeout(() => child.kill('SIGKILL'), TAKE_OVER_MS);
    const send = (message: ToSuccessor, server?: PublishedSocket): boolean => child.send(message, server);
    const deltas = new DeltaDecoder();
    child.on('error', reject);
    child.once('exit', (status, signal) =>
      reject(new Error(`The new router exited with ${status ?? signal}`)),
    );
    child.on('message', (message: ToPredecessor) => {
      if (message.t === 'waiting') {
        for (const each of handover.state()) send({ t: 'state', message: each });
        for (const [name, server] of handover.listeners()) send({ t: 'listener', name }, server);
        for (const [name, socket] of handover.published()) send({ t: 'published-socket', name }, socket);
        send({ t: 'complete', ...ROUTER_CAPABILITIES });
      } else if (message.t === 'serving') {
        clearTimeout(timer);
        resolve(child);
      } else handover.onMessage(deltas.decode(message));
    });
  });
}

type Heir = {
  readonly onState: (message: AgentMessage) => void;
  /** Must adopt the socket synchronously, because it is already accepting connections. */
  readonly onListener: (name: ListenerName, server: Server) => void;
  readonly onPublished: (name: PublishedName, socket: PublishedSocket) => void;
  readonly onMessage: (message: RouterMessage) => void;
};

/** The router that this process replaced. */
export class Predecessor {
  readonly #drains = new Map<number, () => void>();
  #count = 0;
  readonly #deltas = new DeltaEncoder();

  get isRunning(): boolean {
    return process.connected;
  }

  /** Resolves once all state and listeners have arrived. */
  inherit(heir: Heir): Promise<void> {
    return new Promise((resolve, reject) => {
      process.once('disconnect', () => {
        reject(new Error('The old router exited during the handover'));
        for (const n of this.#drains.keys()) this.#onDrained(n);
      });
      process.on('message', (message: ToSuccessor, server: unknown) => {
        if (message.t === 'state') heir.onState(message.message);
        else if (message.t === 'listener') heir.onListener(message.name, server as Server);
        else if (message.t === 'published-socket') heir.onPublished(message.name, server as PublishedSocket);
        else if (message.t === 'complete') resolve();
        else if (message.t === 'drained') this.#onDrained(message.n);
        else heir.onMessage(message);
      });
      this.send({ t: 'waiting', ...ROUTER_CAPABILITIES });
    });
  }

  send(message: ToPredecessor): void {
    // Sending fails only if the old router has just exited.
    if (this.isRunning) process.send?.(message, undefined, {}, () => undefined);
  }

  sendState(message: AgentMessage): void {
    if (this.isRunning) this.send(this.#deltas.encode(message));
  }

  whenDrained(message: Extract<AgentMessage, { t: 'drain' }>, done: () => void): void {
    if (!this.isRunning) return done();
    this.#count += 1;
    this.#drains.set(this.#count, done);
    this.send({ ...message, n: this.#count });
  }

  #onDrained(n: number): void {
    this.#drains.get(n)?.();
    this.#drains.delete(n);
  }
}
