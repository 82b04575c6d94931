import { hostName } from './match-hostname.ts';
import type { RequestHead } from './http1/request-head.ts';
import type { RouteTable } from './table.ts';

export const CHALLENGE_PATH = '/.well-known/acme-challenge/';

/**
 * Returns the key authorization for a pending ACME HTTP challenge (RFC 8555 8.3). Any peer can answer it.
 * @param now wall-clock ms
 * @returns null if the request should go to the app
 */
export function answerChallenge(
  table: RouteTable,
  { method, host, target, body }: Pick<RequestHead, 'method' | 'host' | 'target' | 'body'>,
  now: number,
): string | null {
  if (!target.startsWith(CHALLENGE_PATH) || (method !== 'GET' && method !== 'HEAD') || body !== 0)
    return null;
  const { challenges = {} } = table;
  const name = hostName(host);
  if (!Object.hasOwn(challenges, name)) return null;
  const token = target.slice(CHALLENGE_PATH.length);
  const found = challenges[name]?.find((each) => each.token === token && each.expiresAt > now);
  return found?.authorization ?? null;
}
