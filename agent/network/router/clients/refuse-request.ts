import { randomUUID } from 'node:crypto';
import type { Caller } from '../../../../src/network/routing/client-story.ts';
import type { Rejection } from '../../../../src/network/routing/http1/http-syntax.ts';
import { routerLogLine } from '../../../../src/lib/reports/router-log-line.ts';
import { matchHostname } from '../../../../src/network/routing/match-hostname.ts';
import { readRefused } from '../../../../src/network/routing/http1/refused-request.ts';
import { isPublicName } from '../../../../src/network/routing/sni-routing/public-name.ts';
import { rejectionReply } from './reply.ts';
import type { RouterCore } from '../router-core.ts';

/** An oversized head is rejected before it ends. Read up to this much of it to find the Host header. */
const HEAD_BYTES_MAX = 64 * 1024;

/**
 * Builds the response to an invalid request head, and logs it if the app can be identified.
 * @param received the bytes of the head received so far
 * @param mayWait whether more input can still arrive
 * @returns null if the caller should call again with more input
 */
export function refuseRequest(
  core: RouterCore,
  caller: Caller & { readonly tlsVersion: string | null; readonly serverName: string | null },
  rejection: Rejection,
  received: Buffer,
  mayWait: boolean,
): string | null {
  const { status, reason } = rejection;
  const { method, path, host: named, isWhole } = readRefused(received);
  const host = named ?? caller.serverName;
  const isCutShort = (status === 414 || status === 431) && !isWhole && received.length < HEAD_BYTES_MAX;
  if (host === null && isCutShort && mayWait) return null;
  const { table } = core.routes;
  const app = table === null || host === null ? null : matchHostname(table, host);
  if (host !== null && app !== null && (!caller.isOutsider || isPublicName(table, host))) {
    const text = routerLogLine({
      code: 'H26',
      cause: reason,
      method,
      path,
      host,
      requestId: randomUUID(),
      fwd: caller.address,
      dyno: null,
      connectMs: null,
      serviceMs: null,
      status,
      bytes: null,
      protocol: caller.protocol,
      tlsVersion: caller.tlsVersion,
    });
    core.requests.count(app, status, null);
    core.logs.write(app, Date.now(), text);
  }
  return rejectionReply(rejection, method);
}
