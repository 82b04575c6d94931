import { CODES } from '../../../../src/lib/reports/router-codes.ts';
import {
  errorPageHtml,
  NO_SUCH_APP,
  pageForCode,
  pageForRejection,
} from '../../../../src/network/routing/error-page.ts';
import type { HCode } from '../../../../src/lib/reports/router-codes.ts';
import type { ErrorPage } from '../../../../src/network/routing/error-page.ts';
import type { Rejection } from '../../../../src/network/routing/http1/http-syntax.ts';
import { ERROR_HEADER } from '../../../../src/network/routing/http1/rewrite.ts';
import { farFailureText, type Failure } from '../requests/failures.ts';
import { httpDate } from './http-date.ts';
import type { CustomPage } from '../../../../src/network/routing/custom-pages.ts';
import type { Redirect } from '../../../../src/network/routing/https-redirect.ts';

/** The router rejects only CONNECT. The app decides on all other methods. */
const METHODS = 'GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS, TRACE';

export const REASONS: Readonly<Record<number, string>> = {
  200: 'OK',
  301: 'Moved Permanently',
  302: 'Found',
  303: 'See Other',
  307: 'Temporary Redirect',
  308: 'Permanent Redirect',
  400: 'Bad Request',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not Found',
  405: 'Method Not Allowed',
  414: 'URI Too Long',
  417: 'Expectation Failed',
  429: 'Too Many Requests',
  431: 'Request Header Fields Too Large',
  502: 'Bad Gateway',
  503: 'Service Unavailable',
  505: 'HTTP Version Not Supported',
  507: 'Insufficient Storage',
};

export function codeReply(code: HCode, method: string, keepsAlive: boolean, custom?: CustomPage): string {
  if (custom !== undefined) return reply(CODES[code].status, custom.type, custom.body, method, keepsAlive);
  return pageReply(CODES[code].status, pageForCode(code), method, keepsAlive);
}

export function noSuchAppReply(method: string, keepsAlive: boolean): string {
  return pageReply(404, NO_SUCH_APP, method, keepsAlive);
}

export function redirectReply({ status, location }: Redirect, method: string, keepsAlive: boolean): string {
  return reply(
    status,
    'text/plain',
    'This app requires HTTPS.\n',
    method,
    keepsAlive,
    `Location: ${location}\r\n`,
  );
}

export function dashboardReply(location: string, method: string, keepsAlive: boolean): string {
  const body = 'The dashboard has its own port.\n';
  return reply(307, 'text/plain', body, method, keepsAlive, `Location: ${location}\r\n`);
}

export function noRoomReply(method: string): string {
  const body = 'There is no room to store this upload. Send it with a Content-Length, or try again later.\n';
  return reply(507, 'text/plain', body, method, false);
}

export function notStoredReply(method: string): string {
  const body =
    'The router failed to store this upload. Send it with a Content-Length, or ask an admin to check router.log.\n';
  return reply(503, 'text/plain', body, method, false);
}

/** RFC 8555 8.3. */
export function challengeReply(authorization: string, method: string, keepsAlive: boolean): string {
  return reply(200, 'application/octet-stream', authorization, method, keepsAlive);
}

/** Always closes the connection, because the start of the next request is unknown. */
export function rejectionReply(rejection: Rejection, method: string): string {
  return pageReply(rejection.status, pageForRejection(rejection), method, false);
}

/** The far router's error response to the near router. */
export function farReply(failure: Failure, keepsAlive: boolean): string {
  const status = failure === 'no-such-dyno' ? '421 Misdirected Request' : '502 Bad Gateway';
  return (
    `HTTP/1.1 ${status}\r\n${ERROR_HEADER}: ${farFailureText(failure)}\r\nContent-Length: 0\r\n` +
    `Connection: ${keepsAlive ? 'keep-alive' : 'close'}\r\n\r\n`
  );
}

function pageReply(status: number, page: ErrorPage, method: string, keepsAlive: boolean): string {
  return reply(status, 'text/html; charset=utf-8', errorPageHtml(page), method, keepsAlive);
}

function reply(
  status: number,
  type: string,
  body: string,
  method: string,
  keepsAlive: boolean,
  headerLines: string = '',
): string {
  return (
    `HTTP/1.1 ${status} ${REASONS[status] ?? 'Error'}\r\n` +
    headerLines +
    `Content-Type: ${type}\r\n` +
    'Cache-Control: no-cache, no-store\r\n' +
    `Date: ${httpDate()}\r\n` +
    (status === 405 ? `Allow: ${METHODS}\r\n` : '') +
    `Content-Length: ${body.length}\r\n` +
    `Connection: ${keepsAlive ? 'keep-alive' : 'close'}\r\n\r\n` +
    (method === 'HEAD' ? '' : body)
  );
}
