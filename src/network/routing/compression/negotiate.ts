/* Decides from the two heads whether a response may be compressed, and which headers it then has. */
import { withHeaders } from '../http1/edit-head.ts';
import { valueOf, type Header } from '../http1/http-syntax.ts';
import type { RequestHead } from '../http1/request-head.ts';
import type { ResponseHead } from '../http1/response-head.ts';
import { acceptsGzip } from './accepts-gzip.ts';
import { markedTag } from './entity-tags.ts';
import { isCompressible, isPagePart } from './media-types.ts';

/** The two heads that a response can have. `gzip` is null if the body must stay as it is. */
export type Choices = { readonly plain: ResponseHead; readonly gzip: ResponseHead | null };

/** A smaller body fits in one packet anyway. */
export const COMPRESSED_BYTES_MIN = 1024;
/** A larger body is a download, which needs its length and must be able to resume. */
const COMPRESSED_BYTES_MAX = 32 * 1024 * 1024;

/** These describe the body's exact bytes. */
const EXACT = /^(?:content-(?:range|md5|digest)|(?:repr-)?digest|signature)$/;
const CREDENTIALS = /^(?:cookie|authorization|remote-user)$/;

/** @param received the response before the header rules, which cannot undo the app's wish to leave a body alone */
export function negotiate(
  request: RequestHead,
  response: ResponseHead,
  received: ResponseHead = response,
): Choices {
  const { status, headers } = response;
  const type = valueOf(headers, 'content-type');
  const length = valueOf(headers, 'content-length');
  const isEncoded = valueOf(headers, 'content-encoding') !== null;
  if (isEncoded || !mayVary(status, type, length === null ? null : Number(length)))
    return { plain: response, gzip: null };
  const vary = valueOf(headers, 'vary');
  // A 304's Vary replaces the one that a cache has stored (RFC 9111 3.2), which may name more, such as Cookie.
  const plain =
    namesEncoding(vary) || (status === 304 && vary === null)
      ? response
      : withHeaders(response, [['Vary', vary ? `${vary}, Accept-Encoding` : 'Accept-Encoding']]);
  if (status === 304) return { plain: withClientsTag(request, plain), gzip: null };
  const isAllowed =
    wantsGzip(request) && mayChange(response) && (received === response || mayChange(received));
  return { plain, gzip: isAllowed ? gzipHead(request, plain, type ?? '') : null };
}

/**
 * Whether another request could get this content compressed, so that the response needs `Vary`.
 * @param length the value of Content-Length
 */
export function mayVary(status: number, type: string | null, length: number | null): boolean {
  // A 304 seldom names the type of the content that it confirms.
  if (status === 304) return type === null || isCompressible(type);
  if (status === 204 || (status !== 206 && length !== null && length < COMPRESSED_BYTES_MIN)) return false;
  return type !== null && isCompressible(type);
}

function namesEncoding(vary: string | null): boolean {
  return vary !== null && /(?:^|,)[\t ]*(?:\*|accept-encoding)[\t ]*(?:,|$)/i.test(vary);
}

function wantsGzip({ minor, headers }: RequestHead): boolean {
  // HTTP/1.0 has no chunks, so a truncated body could pass for a whole one.
  if (minor === 0 || valueOf(headers, 'range') !== null || forbidsChange(headers)) return false;
  // BREACH: another site makes a browser send many such requests, and their sizes reveal the secrets in a page.
  if (valueOf(headers, 'sec-fetch-site') === 'cross-site' && headers.some(({ key }) => CREDENTIALS.test(key)))
    return false;
  return acceptsGzip(valueOf(headers, 'accept-encoding'));
}

function mayChange({ status, body, headers }: ResponseHead): boolean {
  if (status === 205 || status === 206 || body === 0) return false;
  if (typeof body === 'number' && body > COMPRESSED_BYTES_MAX) return false;
  const trailers = valueOf(headers, 'trailer')?.toLowerCase();
  if (trailers?.split(/[\t ,]+/).some((key) => EXACT.test(key)) === true) return false;
  if (forbidsChange(headers) || headers.some(({ key }) => EXACT.test(key))) return false;
  return (
    !/^attachment/i.test(valueOf(headers, 'content-disposition') ?? '') &&
    valueOf(headers, 'x-accel-buffering') !== 'no'
  );
}

function forbidsChange(headers: readonly Header[]): boolean {
  return /\bno-transform\b/i.test(valueOf(headers, 'cache-control') ?? '');
}

/** Sync clients compare a strong ETag with the one in a listing, so only a browser's files may get another. */
function gzipHead(request: RequestHead, head: ResponseHead, type: string): ResponseHead | null {
  let tag = valueOf(head.headers, 'etag');
  if (tag !== null && !tag.startsWith('W/')) {
    const mayMark = isPagePart(type) && valueOf(request.headers, 'authorization') === null;
    tag = mayMark ? markedTag(tag) : null;
    if (tag === null) return null;
  }
  return withHeaders(head, [
    ['Content-Encoding', 'gzip'],
    ['Accept-Ranges', null],
    ['ETag', tag],
  ]);
}

/** A 304 must name the tag under which the client has stored its copy. */
function withClientsTag(request: RequestHead, head: ResponseHead): ResponseHead {
  const marked = markedTag(valueOf(head.headers, 'etag') ?? '');
  if (marked === null || valueOf(request.headers, 'if-none-match')?.includes(marked) !== true) return head;
  if (!acceptsGzip(valueOf(request.headers, 'accept-encoding'))) return head;
  return withHeaders(head, [
    ['ETag', marked],
    ['Content-Length', null],
  ]);
}
