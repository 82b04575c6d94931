import type { DynoId } from '../../../ids.ts';
import { realAddress, type ClientStory } from '../client-story.ts';
import { HeadCopy } from './head-copy.ts';
import type { HeaderLine } from './header-lines.ts';
import { OURS } from './header-role.ts';
import { valueOf, type BodyLength } from './http-syntax.ts';
import type { RequestHead } from './request-head.ts';
import { hasNoBody, type ResponseHead } from './response-head.ts';
import { rulesLine, type Timeouts } from '../gate/rules-header.ts';

/** Names the target dyno in a router-to-router request. */
export const DYNO_HEADER = 'kith-dyno';
/** Names the dyno's port in such a request, unless it is the main one. */
export const WEB_PORT_HEADER = 'kith-web-port';
/** Carries the failure in a far router's error response. */
export const ERROR_HEADER = 'kith-error';
const VIA = '1.1 kith';
export const VIA_LINE = 'Via: 1.1 kith\r\n';
/** The usual case on a pooled connection. A literal is one piece, whereas a template stays a tree of pieces. */
export const INSTANT_ROUTE = '\r\nVia: 1.1 kith\r\nConnect-Time: 0\r\nTotal-Route-Time: 0\r\n';
export const INSTANT_ROUTE_WITHOUT_VIA = '\r\nConnect-Time: 0\r\nTotal-Route-Time: 0\r\n';

export type ForwardedRequest = {
  readonly client: ClientStory;
  readonly requestId: string;
  /** When the request arrived, in wall-clock ms. */
  readonly startMs: number;
  readonly connectMs: number;
  readonly routeMs: number;
  /** Close the connection to the dyno after this request. */
  readonly close: boolean;
  /** The target dyno, if the next hop is another peer's router. */
  readonly via: DynoId | null;
  /** For that router, if the app has rules. */
  readonly timeouts?: Timeouts | null;
  readonly port?: number | null;
  /**
   * The app has the rule `compression`. By default, nginx neither compresses nor serves precompressed files for a request
   * with Via. So the router adds none to a request with Accept-Encoding.
   */
  readonly compresses?: boolean;
};

/** Builds the request head that the near router forwards, as latin1. */
export function forwardRequest(head: RequestHead, forwarded: ForwardedRequest): string {
  const { client } = forwarded;
  let text = copyRequest(head, false);
  const via = valueOf(head.headers, 'via');
  const hasVia =
    via !== null || forwarded.compresses !== true || valueOf(head.headers, 'accept-encoding') === null;
  // Each piece of a string costs time when it is written, so line ends are part of the next literal.
  text +=
    `X-Forwarded-For: ${client.forwardedFor}\r\nX-Real-IP: ${realAddress(client.forwardedFor)}` +
    `\r\nX-Forwarded-Proto: ${client.protocol}` +
    `\r\nX-Forwarded-Port: ${client.port}\r\nX-Forwarded-Host: ${client.host}` +
    `\r\nX-Request-Id: ${forwarded.requestId}\r\nX-Request-Start: ${forwarded.startMs}` +
    routeLines(hasVia, via, Math.round(forwarded.connectMs), Math.round(forwarded.routeMs));
  if (forwarded.via !== null) text += `${DYNO_HEADER}: ${forwarded.via}\r\n`;
  if (forwarded.via !== null && forwarded.timeouts) text += rulesLine(forwarded.timeouts);
  if (forwarded.via !== null && forwarded.port) text += `${WEB_PORT_HEADER}: ${forwarded.port}\r\n`;
  return text + requestEnd(head, forwarded.close);
}

/**
 * Builds the request head that the far router forwards. The near router has already added the client details.
 * `X-Real-IP` follows from `X-Forwarded-For`, so that the two cannot differ.
 */
export function relayRequest(head: RequestHead, close: boolean): string {
  const forwardedFor = valueOf(head.headers, 'x-forwarded-for');
  const real = forwardedFor === null ? '' : `X-Real-IP: ${realAddress(forwardedFor)}\r\n`;
  return copyRequest(head, true) + real + requestEnd(head, close);
}

function copyRequest(head: RequestHead, isRelayed: boolean): string {
  const { text, method, target } = head;
  const isUnchanged = head.minor === 1 && text[method.length + 1] === '/';
  const copy = new HeadCopy(text, isUnchanged ? null : `${method} ${target} HTTP/1.1\r\n`);
  for (const header of head.headers) {
    if (isStripped(header, head.connection) || header.key === 'content-length') continue;
    if (header.role !== 'ours' || (isRelayed && isFromNearRouter(header.key))) copy.add(header);
  }
  return copy.text;
}

function isFromNearRouter(key: string): boolean {
  return key !== 'x-real-ip' && OURS.has(key);
}

function routeLines(hasVia: boolean, via: string | null, connectMs: number, routeMs: number): string {
  if (via === null && connectMs === 0 && routeMs === 0)
    return hasVia ? INSTANT_ROUTE : INSTANT_ROUTE_WITHOUT_VIA;
  const hops = via === null ? VIA : `${via}, ${VIA}`;
  return `${hasVia ? `\r\nVia: ${hops}` : ''}\r\nConnect-Time: ${connectMs}\r\nTotal-Route-Time: ${routeMs}\r\n`;
}

/**
 * Builds the forwarded response head as latin1.
 * @param keepsAlive whether the connection stays open for more requests
 * @param body the outgoing framing; `close` if chunked encoding is stripped for an HTTP/1.0 client
 * @param date supplies a missing Date header; null between routers, where Date and Via are not added
 */
export function forwardResponse(
  head: ResponseHead,
  method: string,
  keepsAlive: boolean,
  body: BodyLength,
  date: (() => string) | null,
): string {
  const isFar = date === null;
  const copy = new HeadCopy(
    head.text,
    head.minor === 1 ? null : `HTTP/1.1 ${head.status} ${head.reason}\r\n`,
  );
  let hasLength = false;
  let hasDate = false;
  const dropsLength = head.status < 200 || head.status === 204 || body === 'chunked' || body === 'close';
  for (const header of head.headers) {
    const { key } = header;
    if (isStripped(header, head.connection) || (key === 'via' && !isFar)) continue;
    if (key === 'content-length') {
      if (hasLength || dropsLength) continue;
      hasLength = true;
    }
    if (key === 'date') hasDate = true;
    copy.add(header);
  }
  let { text } = copy;
  if (!isFar) {
    const via = valueOf(head.headers, 'via');
    text += via === null ? VIA_LINE : `Via: ${via}, ${VIA}\r\n`;
  }
  if (head.status === 101)
    return `${text}Connection: Upgrade\r\nUpgrade: ${valueOf(head.headers, 'upgrade') ?? ''}\r\n\r\n`;
  if (head.status < 200) return `${text}\r\n`;
  // RFC 9110 6.6.1 requires proxies to add a missing Date.
  if (!hasDate && !isFar) text += `Date: ${date()}\r\n`;
  if (body === 'chunked' && !hasNoBody(head.status, method)) text += 'Transfer-Encoding: chunked\r\n';
  const connection = keepsAlive ? 'keep-alive' : 'close';
  const upgrade = head.status === 426 ? valueOf(head.headers, 'upgrade') : null;
  // A 426 must name the required protocol (RFC 9110 15.5.22).
  if (upgrade !== null) return `${text}Upgrade: ${upgrade}\r\nConnection: upgrade, ${connection}\r\n\r\n`;
  return text + (keepsAlive ? 'Connection: keep-alive\r\n\r\n' : 'Connection: close\r\n\r\n');
}

/** As on Heroku, keeps a client's id if it is 20-200 base64 or UUID characters, and otherwise generates one. */
export function requestIdOf(head: RequestHead, fresh: () => string): string {
  const id = valueOf(head.headers, 'x-request-id');
  return id !== null && /^[A-Za-z0-9+/=-]{20,200}$/.test(id) ? id : fresh();
}

/**
 * Generates framing headers from the parsed values instead of copying them, so that the next hop cannot read them
 * differently.
 */
function requestEnd(head: RequestHead, close: boolean): string {
  let text = '';
  if (head.body === 'chunked') text += 'Transfer-Encoding: chunked\r\n';
  // Keep an explicit `Content-Length: 0`, as in an empty POST.
  else if (head.body > 0 || valueOf(head.headers, 'content-length') !== null)
    text += `Content-Length: ${head.body}\r\n`;
  if (head.upgrade !== null) return `${text}Connection: Upgrade\r\nUpgrade: ${head.upgrade}\r\n\r\n`;
  return close ? `${text}Connection: close\r\n\r\n` : `${text}\r\n`;
}

function isStripped({ key, role }: HeaderLine, connection: readonly string[]): boolean {
  return role === 'hop' || (role !== 'essential' && connection.some((token) => token === key));
}
