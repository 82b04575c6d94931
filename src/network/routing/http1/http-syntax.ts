/** RFC 9110 `token`: the syntax of methods, header names and transfer codings. */
export const TOKEN = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/;

/** Matches control characters other than HTAB, CR and LF, and any CR without an LF, in latin1 text. */
export const FORBIDDEN_IN_HEAD = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f]|\r(?!\n)/; // oxlint-disable-line no-control-regex

/** A field value may not contain control characters other than HTAB. */
export const FIELD_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/; // oxlint-disable-line no-control-regex

/** `name` keeps its original case, and `key` is lower case for lookups. `value` is trimmed latin1. */
export type Header = {
  readonly name: string;
  readonly key: string;
  readonly value: string;
};

/** Returns a header's value, joining repeated headers with commas, or null if it is absent. */
export function valueOf(headers: readonly Header[], key: string): string | null {
  let value: string | null = null;
  for (const header of headers) {
    if (header.key === key) value = value === null ? header.value : `${value}, ${header.value}`;
  }
  return value;
}

/** How a body is delimited: by a byte count, by chunks, or by closing the connection (responses only). */
export type BodyLength = number | 'chunked' | 'close';

/** Why a head or body cannot be served; `status` is what the client gets. */
export type Rejection = {
  readonly tag: 'rejected';
  readonly status: 400 | 405 | 414 | 417 | 431 | 502 | 503 | 505;
  readonly reason: string;
};

export function rejected(status: Rejection['status'], reason: string): Rejection {
  return { tag: 'rejected', status, reason };
}

/** Sizes are in bytes. Line sizes exclude the CRLF. */
export type HeadLimits = {
  readonly firstLineBytesMax: number;
  readonly lineBytesMax: number;
  readonly nameBytesMax: number;
  readonly headersMax: number;
  readonly headBytesMax: number;
};

// Heroku's limits, with two exceptions. A header may exceed 8 KiB, as the cookies of an OpenID Connect login do.
// `headBytesMax` bounds the memory per connection, whereas Heroku documents no total.
// https://devcenter.heroku.com/articles/http-routing
export const REQUEST_LIMITS: HeadLimits = {
  firstLineBytesMax: 8192,
  lineBytesMax: 64 * 1024,
  nameBytesMax: 1000,
  headersMax: 1000,
  headBytesMax: 128 * 1024,
};

export const RESPONSE_LIMITS: HeadLimits = {
  firstLineBytesMax: 8192,
  lineBytesMax: 512 * 1024,
  nameBytesMax: 1000,
  headersMax: 1000,
  headBytesMax: 1024 * 1024,
};
