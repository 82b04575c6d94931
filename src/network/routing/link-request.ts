import type { RequestHead } from './http1/request-head.ts';
import type { ResponseHead } from './http1/response-head.ts';
import { valueOf } from './http1/http-syntax.ts';

/**
 * Marks an inquiry: a router-to-router request for the status of earlier requests. Like all `kith-` headers, it is
 * stripped from client requests.
 */
const LINKS_HEADER = 'kith-links';
const HOST = 'kith';

/** Identifies an unanswered request by its link and its position on that link, starting at 1. */
export type SentRequest = { readonly link: string; readonly count: number };

/**
 * A request's status at the far router.
 * `passed`: the request arrived.
 * `missed`: it did not arrive and never will, because the far router now ignores the link.
 * `gone`: the link no longer exists, so no response will come, but the request may have arrived.
 */
export type Fate = 'passed' | 'missed' | 'gone';

/** Each entry takes about 30 bytes of a header line. */
export const SENT_REQUESTS_MAX = 100;

export function writeLinkRequest(sent: readonly SentRequest[]): string {
  const list = sent.map(({ link, count }) => `${link}.${count}`).join(',');
  return `GET / HTTP/1.1\r\nHost: ${HOST}\r\n${LINKS_HEADER}: ${list}\r\n\r\n`;
}

/** Returns null for any other kind of request. */
export function parseLinkRequest({
  host,
  headers,
}: Pick<RequestHead, 'host' | 'headers'>): readonly SentRequest[] | null {
  const list = host === HOST ? valueOf(headers, LINKS_HEADER) : null;
  if (list === null) return null;
  return list
    .split(',')
    .slice(0, SENT_REQUESTS_MAX)
    .map((each) => {
      const [link = '', count = ''] = each.split('.');
      return { link, count: Number(count) };
    });
}

export function writeFates(fates: readonly Fate[]): string {
  return `HTTP/1.1 200 OK\r\n${LINKS_HEADER}: ${fates.join(',')}\r\nContent-Length: 0\r\n\r\n`;
}

/**
 * Returns the statuses in inquiry order. A status that another router version omits counts as `passed`, since the
 * request may have arrived.
 */
export function parseFates({ headers }: Pick<ResponseHead, 'headers'>, count: number): readonly Fate[] {
  const words = valueOf(headers, LINKS_HEADER)?.split(',') ?? [];
  return Array.from({ length: count }, (_, at) => {
    const word = words[at];
    return word === 'missed' || word === 'gone' ? word : 'passed';
  });
}
