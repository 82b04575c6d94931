import type { Header } from '../http1/http-syntax.ts';
import type { RequestHead } from '../http1/request-head.ts';
import type { ResponseHead } from '../http1/response-head.ts';

export type Fields = Record<string, string | string[]>;

/** Fields that HTTP/2 forbids (RFC 9113 8.2.2) or replaces. */
const HTTP1_ONLY = new Set([
  'connection',
  'host',
  'http2-settings',
  'keep-alive',
  'proxy-connection',
  'sec-websocket-accept',
  'te',
  'transfer-encoding',
  'upgrade',
]);

export function requestToHttp2({ method, target, host, headers }: RequestHead): Fields {
  return {
    ':method': method,
    ':scheme': 'http',
    ':authority': host,
    ':path': target,
    ...fieldsToHttp2(headers),
    // gRPC servers require this as proof that the proxy forwards trailers.
    te: 'trailers',
  };
}

export function responseToHttp2({ status, headers }: ResponseHead, isWebSocket: boolean): Fields {
  const fields = fieldsToHttp2(headers);
  // gRPC clients would report the length of a trailers-only response as metadata.
  if ('grpc-status' in fields) delete fields['content-length'];
  // Node sends no body with a 205, and clients reject a length that promises one.
  if (status === 205) delete fields['content-length'];
  // Any 2xx opens a WebSocket in HTTP/2, so an app that ignored the upgrade must not seem to accept it.
  const isMisleading = isWebSocket && status >= 200 && status < 300;
  fields[':status'] = String(status === 101 ? 200 : isMisleading || status > 599 ? 502 : status);
  return fields;
}

export function fieldsToHttp2(headers: readonly Header[]): Fields {
  const fields: Fields = {};
  for (const { key, value } of headers) {
    if (HTTP1_ONLY.has(key)) continue;
    const earlier = Object.hasOwn(fields, key) ? fields[key] : undefined;
    if (Array.isArray(earlier)) earlier.push(value);
    else if (earlier !== undefined) fields[key] = [earlier, value];
    else if (key === '__proto__')
      Object.defineProperty(fields, key, { value, enumerable: true, writable: true });
    else fields[key] = value;
  }
  return fields;
}

/** Joins repeated fields with commas, which keeps their meaning (RFC 9110 5.3). */
export function joinRepeated(fields: Fields): Fields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      Array.isArray(value) && name !== 'set-cookie' ? [...new Set(value)].join(', ') : value,
    ]),
  );
}
