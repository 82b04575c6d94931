import { setTimeout as sleep } from 'node:timers/promises';
import { backOffMs } from '../../../src/back-off.ts';
import { DRAIN_RETRY } from '../../../src/monitoring/logs/drain-back-off.ts';
import type { LogDrainBatch } from '../../../src/monitoring/logs/drain-buffer.ts';
import { syslogFrame } from '../../../src/monitoring/logs/drain-frame.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { FINISH_MS, type SenderParts } from './sender.ts';
import { SyslogConnection, type SyslogTarget } from './syslog-connection.ts';

const BATCH_MESSAGES_MAX = 128;
const BATCH_BYTES_MAX = 64 * 1024;
/**
 * A batch counts as delivered if the connection stays open this long after the write, because a receiver that crashes
 * resets its connections immediately.
 */
const SETTLE_MS = 1_000;
const UNSETTLED_MESSAGES_MAX = 16_384;
/** Close an idle connection before a NAT or firewall silently drops it. */
const IDLE_MS = 240_000;

/** Sends a log drain's messages over TCP or TLS until `signal` aborts. Reconnects after any error. */
export async function sendBySyslog(
  target: SyslogTarget,
  parts: SenderParts,
  signal: AbortSignal,
): Promise<void> {
  const { queue, log } = parts;
  for (let failures = 0; !signal.aborted;) {
    // Connect only when there is something to send.
    await queue.filled(signal);
    if (signal.aborted) return;
    const stream = new Stream(target, parts);
    try {
      await stream.run(signal);
      failures = 0;
    } catch (err) {
      if (signal.aborted) return;
      failures = stream.hasSettled ? 1 : failures + 1;
      queue.setReceiverUp(false);
      parts.onFailure(err);
      const retryMs = backOffMs(DRAIN_RETRY, failures, Math.random());
      log.info(
        { host: target.host, port: target.port, failures, retryMs, err },
        'log drain receiver unreachable',
      );
      await pause(retryMs, signal);
    }
  }
}

/** Manages one connection and tracks the written batches that do not count as delivered yet. */
class Stream {
  hasSettled = false;
  readonly #target: SyslogTarget;
  readonly #parts: SenderParts;
  readonly #unsettled: { readonly batch: LogDrainBatch; readonly at: number }[] = [];

  constructor(target: SyslogTarget, parts: SenderParts) {
    this.#target = target;
    this.#parts = parts;
  }

  /**
   * Resolves when the connection is no longer needed, and rejects if it breaks. Unconfirmed batches return to the
   * queue.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { queue, rules, finishMs = FINISH_MS } = this.#parts;
    using connection = await SyslogConnection.open(this.#target, rules, () => queue.wake(), signal);
    try {
      while (!signal.aborted && !connection.isOver) {
        this.#settle(performance.now() - SETTLE_MS);
        if (queue.isEmpty || this.#doubtful() > UNSETTLED_MESSAGES_MAX) {
          if (!(await this.#rest(connection, signal))) break;
        } else {
          await this.#send(connection);
        }
      }
      // Throwing triggers the backoff, which avoids a reconnect loop if the receiver closes every connection.
      if (connection.isOver && (this.#unsettled.length > 0 || !this.hasSettled)) throw connection.gone();
      if (await connection.end(finishMs)) this.#settle(Infinity);
    } finally {
      for (const { batch } of this.#unsettled.splice(0).reverse()) queue.putBack(batch);
    }
  }

  async #send(connection: SyslogConnection): Promise<void> {
    const { queue, token } = this.#parts;
    const batch = queue.take(BATCH_MESSAGES_MAX, BATCH_BYTES_MAX);
    this.#unsettled.push({ batch, at: performance.now() });
    await connection.write(batch.messages.map((message) => syslogFrame(message, token)).join(''));
    queue.setReceiverUp(true);
  }

  /** Waits for new messages or for written ones to settle. Returns whether the connection is still needed. */
  async #rest(connection: SyslogConnection, signal: AbortSignal): Promise<boolean> {
    const { queue } = this.#parts;
    if (this.#unsettled.length === 0) {
      await queue.filled(signal, IDLE_MS, () => connection.isOver);
      return !queue.isEmpty;
    }
    if (queue.isEmpty) await queue.filled(signal, SETTLE_MS, () => connection.isOver);
    else await sleep(SETTLE_MS / 10);
    return true;
  }

  #settle(until: number): void {
    for (let [first] = this.#unsettled; first !== undefined && first.at <= until; [first] = this.#unsettled) {
      this.#unsettled.shift();
      this.#parts.queue.settle(first.batch);
      this.hasSettled = true;
      this.#parts.onResult(null);
    }
  }

  #doubtful(): number {
    return this.#unsettled.reduce((sum, { batch }) => sum + batch.messages.length, 0);
  }
}
