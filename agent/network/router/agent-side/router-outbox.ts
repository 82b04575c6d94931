import type { Socket } from 'node:net';
import type { Logger } from 'pino';
import { PlatformError } from '../../../../src/errors.ts';
import type { DynoId, PeerId } from '../../../../src/ids.ts';
import { publicKeyOf } from '../../../../src/ledger/signing.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import { sendJson } from '../../../lib/processes/json-lines.ts';
import { unlessAborted } from '../../../lib/waiting/unless-aborted.ts';
import type { AgentMessage, StateMessage } from '../control/control.ts';
import { DeltaEncoder } from '../control/deltas.ts';

type Waiter = { readonly resolve: () => void; readonly reject: (error: unknown) => void };

/** Holds what the agent wants the router to know, and sends it again on each new connection. */
export class RouterOutbox {
  readonly #log: Logger;
  #socket: Socket | null = null;
  #deltas = new DeltaEncoder();
  #isClosed = false;
  #count = 0;
  /** The latest table and its sequence number. Older unsent tables are skipped. */
  #table: { readonly n: number; readonly table: RouteTable } | null = null;
  readonly #others = new Map<string, StateMessage>();
  #isTableUnderway = false;
  readonly #tableWaiters = new Map<number, Waiter>();
  readonly #drains = new Map<number, Waiter & { readonly dyno: DynoId; readonly isUrgent: boolean }>();

  constructor(log: Logger) {
    this.#log = log;
  }

  connect(socket: Socket): void {
    this.#socket = socket;
    this.#deltas = new DeltaEncoder();
    this.send({ t: 'watch', pid: process.pid });
    this.send({ t: 'pack-logs' });
    for (const message of this.#others.values()) this.send(message);
    this.#sendTable();
    for (const [n, { dyno, isUrgent }] of this.#drains) this.send({ t: 'drain', n, dyno, isUrgent });
  }

  disconnect(): void {
    this.#socket = null;
    this.#isTableUnderway = false;
  }

  /** Drops the message while disconnected. */
  send(message: AgentMessage): void {
    if (this.#socket !== null) sendJson(this.#socket, this.#deltas.encode(message));
  }

  set(message: Exclude<StateMessage, { t: 'table' }>): void {
    this.#others.set(message.t, message);
    this.send(message);
  }

  setTable(table: RouteTable): Promise<void> {
    const n = (this.#count += 1);
    this.#table = { n, table };
    const served = new Promise<void>((resolve, reject) => {
      if (this.#isClosed) reject(closedError());
      else this.#tableWaiters.set(n, { resolve, reject });
    });
    if (!this.#isTableUnderway) this.#sendTable();
    return served;
  }

  onServed(served: number): void {
    this.#isTableUnderway = false;
    for (const [n, waiter] of this.#tableWaiters) {
      if (n > served) continue;
      this.#tableWaiters.delete(n);
      waiter.resolve();
    }
    if (this.#table !== null && this.#table.n > served) this.#sendTable();
  }

  async drained(dyno: DynoId, signal: AbortSignal, isUrgent: boolean): Promise<void> {
    signal.throwIfAborted();
    if (this.#isClosed) throw closedError();
    const n = (this.#count += 1);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#drains.set(n, { dyno, isUrgent, resolve, reject });
    this.send({ t: 'drain', n, dyno, isUrgent });
    try {
      await unlessAborted(promise, signal);
    } finally {
      this.#drains.delete(n);
    }
  }

  onDrained(n: number): void {
    this.#drains.get(n)?.resolve();
  }

  close(): void {
    this.#isClosed = true;
    for (const waiter of [...this.#tableWaiters.values(), ...this.#drains.values()])
      waiter.reject(closedError());
    this.#tableWaiters.clear();
    this.#drains.clear();
  }

  #sendTable(): void {
    if (this.#table === null || this.#socket === null) return;
    const { n, table } = this.#table;
    this.#isTableUnderway = true;
    this.send({ t: 'table', n, table, keys: this.#keysOf(table.members) });
  }

  #keysOf(members: readonly PeerId[]): Record<string, PeerId> {
    const keys: Record<string, PeerId> = {};
    for (const peer of members) {
      try {
        keys[Buffer.from(publicKeyOf(peer)).toString('hex')] = peer;
      } catch (err) {
        this.#log.error({ peer, err }, 'member has no valid key and is excluded from routing');
      }
    }
    return keys;
  }
}

function closedError(): PlatformError {
  return new PlatformError('unavailable', 'Cannot reach the router: this agent is shutting down');
}
