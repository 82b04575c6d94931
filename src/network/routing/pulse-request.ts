/* How an agent asks another host's router whether that host still works. See `src/hosts/membership/router-watch.ts`. */
import { valueOf } from './http1/http-syntax.ts';
import type { RequestHead } from './http1/request-head.ts';
import type { ResponseHead } from './http1/response-head.ts';

/** Like all `kith-` headers, it is stripped from clients' requests. */
const HEADER = 'kith-pulse';
const HOST = 'kith';

export const PULSE_REQUEST = `GET / HTTP/1.1\r\nHost: ${HOST}\r\n${HEADER}: ?\r\n\r\n`;

export function isPulseRequest({ host, headers }: Pick<RequestHead, 'host' | 'headers'>): boolean {
  return host === HOST && valueOf(headers, HEADER) !== null;
}

export function writePulse(isBlocked: boolean): string {
  return `HTTP/1.1 200 OK\r\n${HEADER}: ${isBlocked ? 'blocked' : 'serving'}\r\nContent-Length: 0\r\n\r\n`;
}

export function saysServing({ headers }: Pick<ResponseHead, 'headers'>): boolean {
  return valueOf(headers, HEADER) === 'serving';
}
