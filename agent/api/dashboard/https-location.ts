import { X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { bareHost } from '../../../src/lib/outside/ip-address.ts';
import { calledAddress } from '../../../src/network/routing/choose-certificate.ts';
import { plainAddress } from '../../../src/network/routing/client-of.ts';
import { asksForHttps } from '../../../src/network/routing/dashboard-redirect.ts';
import { isLoopback } from '../../../src/place.ts';
import type { TlsPair } from '../one-port.ts';

/** Browsers send `Sec-Fetch-*` only to HTTPS and loopback, so it reveals a proxy or tunnel that adds no header. */
const INDIRECT = /^(?:forwarded|via|x-real-ip|x-forwarded-.+|sec-fetch-.+)$/;

/**
 * Where to send a browser that asks for the dashboard over plain HTTP. Null unless it surely came straight to this
 * port: behind a proxy or forwarded port, a redirect could loop or lead nowhere. The page then offers HTTPS itself.
 */
export function httpsLocation(
  { socket, headers, httpVersion, url = '/' }: IncomingMessage,
  tls: (called: string) => TlsPair | null,
): string | null {
  if ('encrypted' in socket || !asksForHttps(url) || isLoopback(plainAddress(socket.remoteAddress ?? '')))
    return null;
  // By default, nginx adds no header and puts our address into Host, but speaks HTTP/1.0.
  if (httpVersion === '1.0' || Object.keys(headers).some((name) => INDIRECT.test(name))) return null;
  const target = URL.parse(`https://${headers.host ?? ''}`);
  if (target === null || target.port !== String(socket.localPort)) return null;
  const name = bareHost(target.hostname);
  const pair = isLoopback(name) ? null : tls(name);
  if (pair === null) return null;
  const isOwn =
    isIP(name) === 0
      ? new X509Certificate(pair.cert).checkHost(name) !== undefined
      : name === calledAddress(socket);
  return isOwn ? `${target.origin}${url}` : null;
}
