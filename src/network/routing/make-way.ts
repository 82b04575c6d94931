/*
 * While a dyno's replacement waits for it to exit, all visitors wait too. The router then ends the traffic that would
 * never end by itself, and lets the rest finish. HTTP does not label streams, so these rules go by type and pace.
 *
 * Even a GET may have effects, such as a link that confirms an order. So only a request that says that it waits for news
 * is taken from its dyno. Any other long poll looks like a slow page, and holds up the restart until it ends.
 */
import { valueOf, type Header } from './http1/http-syntax.ts';
import type { RequestHead } from './http1/request-head.ts';
import type { ResponseHead } from './http1/response-head.ts';
import { READ_ONLY } from './reuse.ts';

const EVENTS = /^(text\/event-stream|multipart\/x-mixed-replace)/i;
const MEDIA = /^(video|audio)\//i;
/** These types carry both single answers and endless streams. */
const CALLS = /^application\/(grpc|connect\+)/i;
const JSON_LINES = /^application\/((x-)?ndjson|json-seq|stream\+json)/i;
/** As in Odoo, Socket.IO, Nextcloud Talk, Kubernetes and CouchDB. A folder named `poll` is about votes. */
const POLL_PATH = /\/(poll(ing)?\/?$|long[-_]?poll(ing)?(\/|$))/i;
const POLL_QUERY = /(^|&)(transport=(long)?polling|lookIntoFuture=1|watch=(1|true)|feed=longpoll)(&|$)/i;
/** Matrix, Syncthing, Consul and others ask for news with a position or a time limit. */
const NEWS_PATH = /\/(sync|events?|updates|_?changes)\/?$/i;
const POSITION = /(^|&)(since|index|offset|cursor|last_?event_?id)=/i;
const TIME_LIMIT = /(^|&)(timeout|wait)=/i;
/** A TCP connection that is silent for this long counts as idle. */
const QUIET_MS = 500;
/** After this long, a long poll is repeated, and a slow call or paused video is closed. */
const STALLED_MS = 2_000;
/** A response without a length is a stream if it stays this slow for this long. */
const TRICKLE = { bytesPerMs: 4, readMs: 10_000, writeMs: 30_000 } as const;
/** Replaces `QUIET_MS` if the client spoke last. */
const ANSWER_MS = 5_000;

type Head = { readonly headers: readonly Header[] };

export type OpenRequest = {
  readonly request: Head & Pick<RequestHead, 'method' | 'target' | 'body'>;
  /** The client has sent its whole body. */
  readonly isSent: boolean;
  readonly response: (Head & Pick<ResponseHead, 'status' | 'body'>) | null;
  /** Of both bodies. */
  readonly bytes: number;
  /** One side reads more slowly than the other writes. */
  readonly isBlocked: boolean;
  readonly ageMs: number;
  readonly quietMs: number;
};

/** `repeat`: hold the request and send it to the next dyno. */
export function makeWay(open: OpenRequest): 'wait' | 'repeat' | 'end' {
  const { request, response, isSent, ageMs } = open;
  if (response !== null) return isStream(open, response) ? 'end' : 'wait';
  if (ageMs < STALLED_MS) return 'wait';
  if (isLongPoll(request)) return 'repeat';
  const isCallOpen = !isSent && request.body === 'chunked' && CALLS.test(typeOf(request));
  return isCallOpen && hasTrickled(open, STALLED_MS) ? 'end' : 'wait';
}

/** Whether to close a TCP connection. If the client spoke last, it may be waiting for an answer. */
export function isIdleConnection(quietMs: number, hasClientSpokenLast: boolean): boolean {
  return quietMs >= (hasClientSpokenLast ? ANSWER_MS : QUIET_MS);
}

function isLongPoll({ method, target, body, headers }: OpenRequest['request']): boolean {
  const accepted = valueOf(headers, 'accept') ?? '';
  // A browser asks for HTML first when someone follows a link.
  if (!READ_ONLY.has(method) || body !== 0 || accepted.startsWith('text/html')) return false;
  const [path = '', query = ''] = target.split('?', 2);
  if (EVENTS.test(accepted) || POLL_PATH.test(path) || POLL_QUERY.test(query)) return true;
  return [NEWS_PATH.test(path), POSITION.test(query), TIME_LIMIT.test(query)].filter(Boolean).length >= 2;
}

function isStream(open: OpenRequest, response: NonNullable<OpenRequest['response']>): boolean {
  const { request, isBlocked, quietMs } = open;
  const type = typeOf(response);
  // A player stops reading once its buffer is full, and asks for the rest if the connection breaks.
  if (response.status === 206) return MEDIA.test(type) && isBlocked && quietMs >= STALLED_MS;
  if (typeof response.body === 'number') return false;
  if (CALLS.test(type)) return hasTrickled(open, STALLED_MS);
  // Chat replies and progress reports end by themselves, and no browser asks for them again.
  if (!READ_ONLY.has(request.method)) return hasTrickled(open, TRICKLE.writeMs);
  return EVENTS.test(type) || hasTrickled(open, JSON_LINES.test(type) ? STALLED_MS : TRICKLE.readMs);
}

function hasTrickled({ bytes, isBlocked, ageMs, quietMs }: OpenRequest, limitMs: number): boolean {
  return !isBlocked && (bytes < ageMs * TRICKLE.bytesPerMs ? ageMs : quietMs) >= limitMs;
}

function typeOf({ headers }: Head): string {
  return valueOf(headers, 'content-type') ?? '';
}
