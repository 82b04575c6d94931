import { valueOf } from './http1/http-syntax.ts';
import type { RequestHead } from './http1/request-head.ts';
import type { ResponseHead } from './http1/response-head.ts';

/** RFC 9110 9.2.2. */
export const IDEMPOTENT: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE']);

/** These schemes sign in the connection, not the request. */
const CONNECTION_SCHEME = /\b(?:ntlm|negotiate) /i;

/** Which requests reuse connections to an app's dynos. */
export type Keepalive = 'safe' | 'all' | 'off';

/** RFC 9110 9.2.1. Sending these again changes nothing. */
export const READ_ONLY: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE']);

/**
 * Whether a request may share a connection to a dyno with other requests. A kept connection can close at any moment, so
 * with `safe` the request must be safe to send again. It must also have no body, because an app that ignores a body
 * would read it as the next request. `all` accepts both risks, except for bodies that hardly any app reads.
 */
export function mayShareConnection(
  { method, body, upgrade, headers }: RequestHead,
  keepalive: Keepalive = 'safe',
): boolean {
  if (keepalive === 'off' || upgrade !== null) return false;
  if (keepalive === 'safe' && !IDEMPOTENT.has(method)) return false;
  if (body !== 0 && (keepalive === 'safe' || READ_ONLY.has(method))) return false;
  const authorization = valueOf(headers, 'authorization');
  return authorization === null || !CONNECTION_SCHEME.test(authorization);
}

/** Whether the sender of this response keeps its connection open. */
export function leavesOpen({ minor, connection }: ResponseHead): boolean {
  return minor === 1 && !connection.includes('close');
}

/** Whether a careless app might send a body that HTTP forbids. It would look like the next response. */
export function risksStrayBody({ status, headers }: ResponseHead, method: string): boolean {
  if (method === 'HEAD') return true;
  if (status !== 204 && status !== 304) return false;
  return (
    (valueOf(headers, 'content-length') ?? '0') !== '0' || valueOf(headers, 'transfer-encoding') !== null
  );
}

/** Whether a forgotten `return` could add a second response. That mistake follows a redirect or an error. */
export function risksSecondResponse(status: number): boolean {
  return status >= 300 && status !== 304;
}

/** Whether input that no request asked for is the app's mistake. Some servers send a 408 as they close a connection. */
export function isStray(unasked: Buffer): boolean {
  return !/^HTTP\/1\.[01] 408/.test(unasked.toString('latin1', 0, 12));
}

const HTTP = Buffer.from('HTTP/');

/** Whether `data` can be the start of a response. */
export function startsResponse(data: Buffer): boolean {
  for (let at = 0; at < HTTP.length && at < data.length; at += 1) if (data[at] !== HTTP[at]) return false;
  return true;
}

/** The message of a `heroku[router]` line. */
export function strayBytesLogLine(dyno: string): string {
  return `at=warning desc="Stray bytes after a response; connection reuse is now off" dyno=${dyno}`;
}
