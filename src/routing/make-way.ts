/*
 * While a dyno's replacement waits for it to exit, all visitors wait too. The router then ends the traffic that would
 * never end by itself, and lets the rest finish. HTTP does not label streams, so these rules go by type and pace.
 */
import { valueOf, type Header } from './http-syntax.ts';
import type { RequestHead } from './request-head.ts';
import type { ResponseHead } from './response-head.ts';
import { READ_ONLY } from './reuse.ts';

const EVENTS = /^(text\/event-stream|multipart\/x-mixed-replace)/i;
/** These types carry both single answers and endless streams. */
const MESSAGES = /^application\/(grpc|connect\+|(x-)?ndjson|json-seq|stream\+json)/i;
const QUIET_MS = 500;
const STALLED_MS = 2_000;
/** A response without a length is a stream if it stays this slow for this long. */
const TRICKLE = { bytesPerMs: 4, readMs: 10_000, writeMs: 30_000 } as const;
const ANSWER_MS = 5_000;

type Head = { readonly headers: readonly Header[] };

export type OpenRequest = {
  readonly request: Head & Pick<RequestHead, 'method' | 'body'>;
  /** The client has sent its whole body. */
  readonly isSent: boolean;
  readonly response: (Head & Pick<ResponseHead, 'status' | 'body'>) | null;
  readonly responseBytes: number;
  /** The client reads more slowly than the dyno writes. */
  readonly isBlocked: boolean;
  readonly ageMs: number;
  readonly quietMs: number;
};

/** `repeat`: hold the request and send it to the next dyno. */
export function makeWay(open: OpenRequest): 'wait' | 'repeat' | 'end' {
  const { request, response, isSent, ageMs } = open;
  if (response !== null) return isStream(open, response) ? 'end' : 'wait';
  if (ageMs < STALLED_MS) return 'wait';
  // A long poll looks like a slow page. Both get their answer this way.
  if (READ_ONLY.has(request.method) && request.body === 0) return 'repeat';
  return !isSent && request.body === 'chunked' && /^application\/grpc/i.test(typeOf(request))
    ? 'end'
    : 'wait';
}

/** Whether to close a TCP connection. If the client spoke last, it may be waiting for an answer. */
export function isIdleConnection(quietMs: number, hasClientSpokenLast: boolean): boolean {
  return quietMs >= (hasClientSpokenLast ? ANSWER_MS : QUIET_MS);
}

function isStream(open: OpenRequest, response: NonNullable<OpenRequest['response']>): boolean {
  const { request, responseBytes, isBlocked, ageMs, quietMs } = open;
  // A video player stops reading once its buffer is full, and asks for the rest if the connection breaks.
  if (response.status === 206) return isBlocked && quietMs >= STALLED_MS;
  if (typeof response.body === 'number') return false;
  if (EVENTS.test(typeOf(response))) return true;
  if (isBlocked) return false;
  const isSlow = responseBytes < ageMs * TRICKLE.bytesPerMs;
  if (MESSAGES.test(typeOf(response))) return ageMs >= STALLED_MS && (isSlow || quietMs >= QUIET_MS);
  const limitMs = READ_ONLY.has(request.method) ? TRICKLE.readMs : TRICKLE.writeMs;
  return (isSlow ? ageMs : quietMs) >= limitMs;
}

function typeOf({ headers }: Head): string {
  return valueOf(headers, 'content-type') ?? '';
}
