/**
 * Writes HTTP/2 heads as HTTP/1.1 text (latin1). The router's one parser then validates that text, so both protocols
 * have the same rules. Fields are alternating names and values, as Node reports them.
 */
import { COMMON_KEYS } from '../http1/header-names.ts';
import { REQUEST_LIMITS, RESPONSE_LIMITS } from '../http1/http-syntax.ts';

export type Http1Head = { readonly text: string; readonly isChunked: boolean };

const LINE_BREAK = /[\r\n]/;

/** Some servers answer 411 to these methods without a length. */
const BODY_METHODS = new Set(['POST', 'PUT', 'PATCH']);

/** Spares the usual names a regular expression. */
const CAPITALISED = new Map<string, string>();
for (const key of COMMON_KEYS) CAPITALISED.set(key, capitalised(key));

export function fieldOf(fields: readonly string[], name: string): string | null {
  for (let at = 0; at < fields.length; at += 2) if (fields[at] === name) return fields[at + 1] ?? '';
  return null;
}

export function authorityOf(fields: readonly string[]): string {
  return fieldOf(fields, ':authority') ?? fieldOf(fields, 'host') ?? '';
}

/**
 * The head always asks to close, so that no byte of a stream can be read as a second request.
 * @param webSocketKey set for an extended CONNECT (RFC 8441), which becomes an upgrade
 */
export function requestToHttp1(
  fields: readonly string[],
  hasBody: boolean,
  webSocketKey: string | null,
): Http1Head {
  const host = authorityOf(fields);
  const method = webSocketKey === null ? (fieldOf(fields, ':method') ?? '') : 'GET';
  const start =
    line(`${method} ${fieldOf(fields, ':path') ?? host} HTTP/1.1`) +
    line(`Host: ${host}`) +
    // A Host that contradicts :authority stays, and the parser rejects the pair.
    fieldLines(fields, REQUEST_LIMITS.headBytesMax, (name, value) =>
      name === 'host'
        ? value.toLowerCase() === host.toLowerCase()
        : webSocketKey !== null && (name === 'content-length' || name === 'sec-websocket-key'),
    );
  if (webSocketKey !== null) {
    const upgrade = `Connection: upgrade, close\r\nUpgrade: websocket\r\nSec-WebSocket-Key: ${webSocketKey}\r\n`;
    return { text: `${start}${upgrade}\r\n`, isChunked: false };
  }
  const isFramed = fieldOf(fields, 'content-length') !== null || (!hasBody && !BODY_METHODS.has(method));
  return {
    text: `${start}${isFramed ? '' : framing(hasBody)}Connection: close\r\n\r\n`,
    isChunked: hasBody && !isFramed,
  };
}

/**
 * @param body `ended` if the head ends the stream; `never` if status or method rule out a body
 * @param reason the phrase for the status, which HTTP/2 does not carry
 */
export function responseToHttp1(
  fields: readonly string[],
  body: 'follows' | 'ended' | 'never',
  reason: string,
): Http1Head {
  // In HTTP/1.1, only a chunked body can have trailers.
  const hasTrailers =
    body === 'follows' &&
    (fieldOf(fields, 'trailer') !== null ||
      fieldOf(fields, 'content-type')?.startsWith('application/grpc') === true);
  const isFramed = body === 'never' || (!hasTrailers && fieldOf(fields, 'content-length') !== null);
  const text =
    line(`HTTP/1.1 ${fieldOf(fields, ':status') ?? ''} ${reason}`) +
    fieldLines(fields, RESPONSE_LIMITS.headBytesMax, (name) => hasTrailers && name === 'content-length') +
    `${isFramed ? '' : framing(body === 'follows')}Connection: close\r\n\r\n`;
  return { text, isChunked: body === 'follows' && !isFramed };
}

export function lastChunk(trailers: readonly string[]): string {
  return `0\r\n${fieldLines(trailers, REQUEST_LIMITS.headBytesMax, () => false)}\r\n`;
}

function framing(hasBody: boolean): string {
  return hasBody ? 'Transfer-Encoding: chunked\r\n' : 'Content-Length: 0\r\n';
}

/** Stops just beyond `bytesMax`, where the parser rejects the text. A few compressed bytes can stand for megabytes. */
function fieldLines(
  fields: readonly string[],
  bytesMax: number,
  isLeftOut: (name: string, value: string) => boolean,
): string {
  let text = '';
  let cookies = '';
  for (let at = 0; at < fields.length && text.length + cookies.length <= bytesMax; at += 2) {
    const name = fields[at] ?? '';
    const value = fields[at + 1] ?? '';
    // Browsers send each cookie as a separate field (RFC 9113 8.2.3).
    if (name === 'cookie') cookies += cookies === '' ? value : `; ${value}`;
    else if (!name.startsWith(':') && !isLeftOut(name, value))
      text += `${capitalised(name)}: ${oneLine(value)}\r\n`;
  }
  return cookies === '' ? text : text + line(`Cookie: ${cookies}`);
}

/** HTTP/2 has only lower-case names, but some apps look for the usual spelling, such as `Authorization`. */
function capitalised(name: string): string {
  return (
    CAPITALISED.get(name) ??
    oneLine(name)
      .replace(/(?:^|-)[a-z]/g, (start) => start.toUpperCase())
      .replace('-Websocket-', '-WebSocket-')
  );
}

function line(text: string): string {
  return `${oneLine(text)}\r\n`;
}

/** nghttp2 lets no line break through. If one did pass, it would become a NUL, which the parser rejects. */
function oneLine(text: string): string {
  return LINE_BREAK.test(text) ? text.replace(/[\r\n]/g, '\0') : text;
}
