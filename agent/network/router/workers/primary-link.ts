import { Server } from 'node:net';
import type { LoadSpread } from '../../../../src/network/routing/load-spread.ts';
import { sendJson } from '../../../lib/processes/json-lines.ts';
import type { AgentMessage, RouterMessage } from '../control/control.ts';
import { DeltaDecoder, type DeltaMessage } from '../control/deltas.ts';
import type { AppListenerName, AppListeners } from '../clients/app-listeners.ts';
import { isBehind, sendBatch } from '../control/send-batch.ts';
import { LoadMeter } from './load-meter.ts';
import { LogLink } from './log-link.ts';
import { ROUTER_CAPABILITIES } from '../../../../src/previous-release.ts';

export const WORKER_FLAG = '--worker';

/** A worker may start from files that were upgraded under its primary, so only add optional fields. */
export type ToWorker =
  | AgentMessage
  | DeltaMessage
  | { readonly t: 'listener'; readonly name: AppListenerName }
  | { readonly t: 'measure-load' }
  | { readonly t: 'mean-load'; readonly mean: number };
export type FromWorker =
  | RouterMessage
  | { readonly t: 'waiting' }
  | { readonly t: 'load'; readonly load: number }
  /** See packed-lines.ts. The primary only copies the bytes. */
  | { readonly t: 'packed-logs'; readonly batch: Buffer };

/** Log batches are held back while the primary has this many messages left to read. */
const UNREAD_MAX = 32;
const ORPHAN_GRACE_MS = 30_000;

/** A worker's channel to the primary, which takes the place of the agent. */
export class PrimaryLink {
  readonly #logs: LogLink;
  #unread = 0;

  constructor(dir: string) {
    this.#logs = new LogLink(dir);
  }

  open(apps: AppListeners, spread: LoadSpread, onMessage: (message: AgentMessage) => void): void {
    if (!process.connected) process.exit(0);
    // Free the ports for the router that the agent starts next.
    process.once('disconnect', () => onMessage({ t: 'shutdown', graceMs: ORPHAN_GRACE_MS }));
    const deltas = new DeltaDecoder();
    const meter = new LoadMeter();
    process.on('message', (message: ToWorker, server: unknown) => {
      if (message.t === 'measure-load') this.send({ t: 'load', load: meter.measure() });
      else if (message.t === 'mean-load') spread.compare(meter.load, message.mean);
      else if (message.t !== 'listener') onMessage(deltas.decode(message));
      else if (server instanceof Server) apps.adopt(message.name, server);
    });
    this.send({ t: 'waiting', ...ROUTER_CAPABILITIES });
  }

  /** Returns false if the message was not sent. Log lines use one channel at a time, so that they stay in order. */
  send(message: FromWorker): boolean {
    if (message.t !== 'logs' && message.t !== 'packed-logs') return this.#tellPrimary(message);
    const agent = this.#logs.reachAgent();
    if (agent === null) return this.#unread < UNREAD_MAX && this.#tellPrimary(message);
    if (message.t === 'packed-logs') return sendBatch(agent, message.batch);
    if (isBehind(agent)) return false;
    sendJson(agent, message);
    return true;
  }

  #tellPrimary(message: FromWorker): boolean {
    if (!process.connected) return false;
    this.#unread += 1;
    // Node copies the message before this returns.
    process.send?.(message, undefined, {}, () => (this.#unread -= 1));
    return true;
  }
}
