import { pageOf } from './page-of.ts';
import { PROXY_MARK, type Outcome } from './tally.ts';
import {
  isBrokenResponse,
  parseRouterLogLine,
  type LoggedRequest,
} from '../../../lib/reports/router-log-line.ts';

export type Visit = {
  readonly page: string;
  /** An address or a network, as the rule `deny` takes it. It follows `PROXY_MARK` if it may be a proxy. */
  readonly client: string | null;
  readonly outcome: Outcome;
  /** Null if the time says nothing about the app. */
  readonly ms: number | null;
};

/** The last address of an `X-Forwarded-For`: the router's key for it, and whether it is a trusted proxy. */
export type Sender = { readonly key: string; readonly isTrusted: boolean };

/** A client that leaves sooner has not waited for the app. */
const PATIENCE_MS = 1_900;
/** The router's default limit for a first byte. What took longer was a stream. */
const STREAM_MS = 30_000;
/** Socket buffers take a smaller response at once, however slow the client is. */
const DOWNLOAD_BYTES = 128 * 1024;

/** Other addresses that wait on purpose are known by their usual times. */
const WAITS =
  /(?:[/_.-]|long)(?:poll(?:ing)?|socket\.io|sockjs|signalr|sse|stream|subscribe|watch)(?:[/?]|$)|[&?](?:timeout=|wait=|watch=|transport=|feed=)/i;
/** The owner has turned the app off, or the request was malformed. */
const INTENDED: ReadonlySet<string> = new Set(['H14', 'H26', 'H80', 'H81']);

/** Null if the request was not for the app to answer. */
export function parseVisit(line: string, senderOf: (fwd: string) => Sender): Visit | null {
  const request = parseRouterLogLine(line);
  if (request === null || INTENDED.has(request.code ?? '')) return null;
  const { code, method, path: target, fwd, status } = request;
  // The router has answered by itself. Only a login service that fails is trouble.
  const isOwn = code === null && request.dyno === null;
  if (isOwn && (status < 500 || !request.isByRule)) return null;
  const [ms, bytes] = [(request.serviceMs ?? 0) + request.queuedMs, request.bytes ?? 0];
  const waits = ms >= 500 && WAITS.test(target);
  // An app's `timeout` may be shorter than anyone's patience.
  const isLate = code === 'H12' || (code === 'H27' && ms >= PATIENCE_MS && !request.wasUploading);
  const hasWaited = isLate && !waits && bytes === 0;
  // Some servers answer a scanner's odd methods with "Not Implemented".
  const isOdd = status === 501 && method !== 'GET' && method !== 'POST';
  const outcome = isOwn ? 'refused' : isOdd ? 'other' : outcomeOf(request, hasWaited);
  const isTimed =
    outcome === 'worked' && status !== 101 && !waits && ms <= STREAM_MS && bytes <= DOWNLOAD_BYTES;
  return {
    page: pageOf(method, target),
    client: clientIn(fwd, senderOf(fwd)),
    outcome,
    ms: isTimed ? ms : null,
  };
}

function outcomeOf(request: LoggedRequest, hasWaited: boolean): Outcome {
  const { code, status } = request;
  if (code === null) return status >= 500 ? 'failed' : status < 400 ? 'worked' : 'other';
  if (code === 'H12' || code === 'H27') return hasWaited ? 'hung' : 'other';
  if (isBrokenResponse(request)) return 'failed';
  return code === 'H15' || code === 'H18' || code === 'H24' || status < 500 ? 'other' : 'refused';
}

function clientIn(fwd: string, { key, isTrusted }: Sender): string | null {
  const network = networkOf(key);
  return network !== null && (isTrusted || fwd.includes(',')) ? PROXY_MARK + network : network;
}

/** A trusted proxy may pass on any text. */
function networkOf(client: string): string | null {
  if (/^\d{1,3}(?:\.\d{1,3}){3}$/.test(client)) return client;
  return /^[\da-f]{1,4}(?::[\da-f]{1,4}){3}$/i.test(client) ? `${client}::/64` : null;
}
