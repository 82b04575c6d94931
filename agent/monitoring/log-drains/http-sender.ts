import { randomUUID } from 'node:crypto';
import { finished } from 'node:stream/promises';
import { KeptLinks } from '../../../outside/kept-links.ts';
import { send } from '../../../outside/send.ts';
import { backOffMs } from '../../../src/back-off.ts';
import type { LogDrainTarget } from '../../../src/lib/names/log-drain-url.ts';
import { DRAIN_RETRY } from '../../../src/monitoring/logs/drain-back-off.ts';
import type { LogDrainBatch } from '../../../src/monitoring/logs/drain-buffer.ts';
import { DRAIN_CONTENT_TYPE, batchFrame } from '../../../src/monitoring/logs/drain-frame.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { VERSION } from '../../lib/version.ts';
import { FINISH_MS, type SenderParts, type Patience } from './sender.ts';

export type HttpTarget = Extract<LogDrainTarget, { readonly via: 'http' }>;

const BATCH_MESSAGES_MAX = 1_024;
// Logplex's target batch size.
const BATCH_BYTES_MAX = 100 * 1024;
/** Delay before sending, so that a burst of lines shares one batch. */
const LINGER_MS = 200;
const ANSWER_MS = 10_000;
/** About two minutes in total, with exponential backoff. */
const ATTEMPTS_MAX = 8;

type Outcome = 'done' | 'refused' | 'again';

/** Sends a drain's messages in batches over HTTP until `signal` aborts. */
export async function sendByHttp(target: HttpTarget, parts: SenderParts, signal: AbortSignal): Promise<void> {
  using kept = new KeptLinks();
  const { queue } = parts;
  const sender = new HttpSender(target, parts, kept);
  while (!signal.aborted) {
    await queue.filled(signal);
    // A receiver that rejects everything would otherwise get the same L10 for ever.
    if (sender.wasRefused) await queue.nextLine(signal);
    if (sender.wasRefused || !queue.isFull) await pause(LINGER_MS, signal);
    if (!signal.aborted) await sender.deliver(queue.take(BATCH_MESSAGES_MAX, BATCH_BYTES_MAX), signal);
  }
}

class HttpSender {
  /** Whether the receiver rejected the last batch. */
  wasRefused = false;
  readonly #target: HttpTarget;
  readonly #parts: SenderParts;
  readonly #kept: KeptLinks;
  /** Consecutive failures across batches, so that a new batch does not reset the backoff. */
  #failures = 0;

  constructor(target: HttpTarget, parts: SenderParts, kept: KeptLinks) {
    this.#target = target;
    this.#parts = parts;
    this.#kept = kept;
  }

  /** Retries until the batch is delivered or rejected, up to `ATTEMPTS_MAX` attempts. */
  async deliver(batch: LogDrainBatch, signal: AbortSignal): Promise<void> {
    const { queue } = this.#parts;
    // Lets the next batch fill while this one is in flight.
    queue.wake();
    // Retries reuse the frame id, so that the receiver can detect duplicates.
    const frame = randomUUID();
    for (let attempt = 1; ; attempt += 1) {
      const outcome = await this.#try(batch, frame, signal);
      queue.setReceiverUp(outcome !== 'again');
      this.wasRefused = outcome === 'refused';
      if (this.wasRefused) queue.abandon(batch);
      if (outcome !== 'again') break;
      this.#failures += 1;
      if (attempt === ATTEMPTS_MAX) {
        queue.abandon(batch);
        break;
      }
      const waitMs = backOffMs(DRAIN_RETRY, this.#failures, Math.random());
      await pause(waitMs, signal);
      // The next carrier sends it.
      if (signal.aborted) return queue.putBack(batch);
    }
    queue.settle(batch);
  }

  async #try(batch: LogDrainBatch, frame: string, signal: AbortSignal): Promise<Outcome> {
    const { token, rules, log, onFailure, onResult } = this.#parts;
    const { url, authorization } = this.#target;
    const { hostname: host } = new URL(url);
    const body = batch.messages.map(batchFrame).join('');
    const headers = {
      'Content-Type': DRAIN_CONTENT_TYPE,
      'Logplex-Msg-Count': batch.messages.length,
      'Logplex-Frame-Id': frame,
      'Logplex-Drain-Token': token,
      'User-Agent': `Logplex/kith-${VERSION}`,
      ...(authorization === null ? {} : { Authorization: authorization }),
    };
    using within = deadline(signal, this.#parts);
    try {
      const asked = { rules, method: 'POST', headers, body, signal: within.signal, kept: this.#kept };
      const { status, body: answer } = await send(new URL(url), asked);
      // The connection can be reused only after the response has been read to the end.
      await finished(answer.resume());
      const outcome = outcomeOf(status);
      onResult(outcome === 'done' ? null : `${host} answered with status ${status}`, outcome === 'refused');
      if (outcome !== 'again') this.#failures = 0;
      if (outcome !== 'done')
        log.info({ host, status, messages: batch.messages.length }, 'log drain receiver rejected a batch');
      return outcome;
    } catch (err) {
      onFailure(err);
      log.info({ host, failures: this.#failures, err }, 'log drain receiver unreachable');
      return 'again';
    }
  }
}

function outcomeOf(status: number): Outcome {
  if (status >= 200 && status < 300) return 'done';
  return status >= 400 && status < 500 && status !== 429 ? 'refused' : 'again';
}

/** Times a request out after `answerMs`. Once `signal` aborts, the request gets `finishMs` to complete. */
function deadline(
  signal: AbortSignal,
  { answerMs = ANSWER_MS, finishMs = FINISH_MS }: Patience,
): Disposable & { readonly signal: AbortSignal } {
  const over = new AbortController();
  const end = (): void => over.abort(new Error('The receiver did not respond in time'));
  let timer = setTimeout(end, answerMs).unref();
  const hurry = (): void => {
    clearTimeout(timer);
    timer = setTimeout(end, finishMs).unref();
  };
  signal.addEventListener('abort', hurry, { once: true });
  if (signal.aborted) hurry();
  return {
    signal: over.signal,
    [Symbol.dispose]() {
      clearTimeout(timer);
      signal.removeEventListener('abort', hurry);
    },
  };
}
