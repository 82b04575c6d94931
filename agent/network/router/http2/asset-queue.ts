import type { EventEmitter } from 'node:events';
import { fieldOf } from '../../../../src/network/routing/http2/to-http1.ts';

/** As many as a browser has connections in HTTP/1.1. */
const UNANSWERED_MAX = 6;
/** A slow response holds up the queue for no longer than this. */
const TURN_MS = 250;
const ASSETS = new Set(['image', 'script', 'style', 'font']);

/** Whether a browser asks for part of a page. A proxy's connection serves many browsers, so it does not count. */
export function isAsset(fields: readonly string[]): boolean {
  return ASSETS.has(fieldOf(fields, 'sec-fetch-dest') ?? '') && fieldOf(fields, 'x-forwarded-for') === null;
}

/**
 * Paces one browser's requests for assets. In HTTP/2 it asks for all of them at once, and each needs a connection to
 * the dyno. That overflows a short listen backlog (5 in Python's http.server), and TCP then backs off for many seconds.
 * The connection's stream limit bounds the queue.
 */
export class AssetQueue {
  readonly #waiting = new Map<EventEmitter, () => void>();
  #unanswered = 0;

  /** @param request emits `response` when its response starts, and `close` */
  add(request: EventEmitter, start: () => void): void {
    this.#waiting.set(request, start);
    request.once('close', () => this.#waiting.delete(request));
    this.#advance();
  }

  #advance(): void {
    for (const [request, start] of this.#waiting) {
      if (this.#unanswered >= UNANSWERED_MAX) return;
      this.#waiting.delete(request);
      this.#countUntilAnswered(request);
      start();
    }
  }

  #countUntilAnswered(request: EventEmitter): void {
    const leave = (): void => {
      clearTimeout(timer);
      request.off('response', leave).off('close', leave);
      this.#unanswered -= 1;
      // The router is still handling this response, and may be about to free its connection.
      setImmediate(() => this.#advance());
    };
    const timer = setTimeout(leave, TURN_MS);
    this.#unanswered += 1;
    request.on('response', leave).on('close', leave);
  }
}
