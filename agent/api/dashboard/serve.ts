import type { IncomingMessage, ServerResponse } from 'node:http';
import { isFresh } from '../conditional.ts';
import type { TlsPair } from '../one-port.ts';
import { dashboardFile } from './files.ts';
import type { DashboardFile } from './files.ts';

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  // The browser then refuses to turn any string into markup.
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

/** The dashboard file that a request asks for, or null if the request is for the API. */
export function requestedFile(
  { method, headers }: IncomingMessage,
  path: string,
): Promise<DashboardFile> | null {
  if (method !== 'GET' && method !== 'HEAD') return null;
  // Some HTTP libraries accept `text/html` by default, but only browsers also name XHTML.
  // https://fetch.spec.whatwg.org/#document-accept-header-value
  const isBrowser = (headers.accept ?? '').includes('application/xhtml+xml');
  return path === '/' && !isBrowser ? null : dashboardFile(path);
}

export async function sendFile(
  message: IncomingMessage,
  response: ServerResponse,
  file: DashboardFile,
  tls?: (called: string) => TlsPair | null,
): Promise<void> {
  const location = tls && (await import('./https-location.ts')).httpsLocation(message, tls);
  if (location != null) {
    // Neither permanent nor with HSTS, which would also bind the apps and the trust page under this name.
    response.writeHead(307, { Location: location, 'Cache-Control': 'no-store' }).end();
    return;
  }
  const headers = {
    'Cache-Control': 'no-cache',
    'Content-Security-Policy': POLICY,
    ETag: `W/${file.etag}`,
    'Referrer-Policy': 'no-referrer',
    Vary: 'Accept, Accept-Encoding',
    'X-Content-Type-Options': 'nosniff',
  };
  if (isFresh(message, file.etag)) {
    response.writeHead(304, headers).end();
    return;
  }
  const isGzipped = /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/.test(
    message.headers['accept-encoding'] ?? '',
  );
  const body = isGzipped ? file.gzipped : file.plain;
  response.writeHead(200, {
    ...headers,
    'Content-Type': `${file.type}; charset=utf-8`,
    'Content-Length': body.length,
    ...(isGzipped ? { 'Content-Encoding': 'gzip' } : {}),
  });
  response.end(body);
}
