import { parseFraming } from './body-length.ts';
import { parseHeaderLines, type HeaderLine } from './header-lines.ts';
import {
  rejected,
  REQUEST_LIMITS,
  TOKEN,
  type BodyLength,
  type Header,
  type Rejection,
} from './http-syntax.ts';

/** A validated, unambiguous request head. */
export type RequestHead = {
  readonly tag: 'request';
  readonly method: string;
  /** Origin form (`/path?query`) or `*`. */
  readonly target: string;
  readonly minor: 0 | 1;
  /** The whole head, which `headers` point into. */
  readonly text: string;
  readonly headers: readonly HeaderLine[];
  /** As sent, with its port; empty only in HTTP/1.0. */
  readonly host: string;
  readonly body: Exclude<BodyLength, 'close'>;
  readonly connection: readonly string[];
  /** The requested protocol upgrade, such as `websocket`, or null. */
  readonly upgrade: string | null;
  readonly expectsContinue: boolean;
};

type RequestLine = {
  readonly method: string;
  readonly target: string;
  readonly minor: 0 | 1;
  /** The target is known to be in valid origin form. */
  readonly isPath: boolean;
};

const USUAL_LINE = /^(?:GET|POST|PUT|PATCH|DELETE|HEAD|OPTIONS) \/[^\t #]* HTTP\/1\.1$/;
const METHOD_BYTES_MAX = 127;
// A hostname, IPv4 address or bracketed IPv6 address, with an optional port.
export const HOST = /^(?:[A-Za-z0-9._~-]{1,255}|\[[0-9A-Fa-f:.]{2,45}\])(?::[0-9]{0,5})?$/;

/** @param text the head as latin1, from its first line to the empty line that ends it, as `HeadScan` found it */
export function parseRequestHead(text: string, isPlain = false): RequestHead | Rejection {
  const lines = parseHeaderLines(text, REQUEST_LIMITS, isPlain);
  if ('tag' in lines) return lines;
  const line = parseRequestLine(lines.first);
  if ('tag' in line) return line;
  const { method, minor } = line;
  const host = findHostHeader(lines.headers, minor);
  if (typeof host !== 'string') return host;
  const target = line.isPath ? line.target : originForm(line.target, method, host);
  if (typeof target !== 'string') return target;
  const framing = parseFraming(lines.headers, minor);
  if ('tag' in framing) return framing;
  const expect = lines.headers.find((header) => header.key === 'expect')?.value.toLowerCase();
  if (expect !== undefined && expect !== '100-continue') {
    return rejected(417, 'unsupported expect header value');
  }
  return {
    tag: 'request',
    method,
    target,
    minor,
    text,
    headers: lines.headers,
    host,
    body: framing.body ?? 0,
    connection: framing.connection,
    upgrade: minor === 1 && framing.connection.includes('upgrade') ? allowedUpgrade(framing.upgrade) : null,
    expectsContinue: expect !== undefined && minor === 1,
  };
}

function parseRequestLine(line: string): RequestLine | Rejection {
  const first = line.indexOf(' ');
  if (USUAL_LINE.test(line)) {
    const target = line.slice(first + 1, -' HTTP/1.1'.length);
    return { method: line.slice(0, first), target, minor: 1, isPath: true };
  }
  const last = line.lastIndexOf(' ');
  if (first <= 0 || last === first) return rejected(400, 'a request line that is not METHOD TARGET VERSION');
  const method = line.slice(0, first);
  if (!TOKEN.test(method) || method.length > METHOD_BYTES_MAX) return rejected(400, 'a bad method');
  const version = line.slice(last + 1);
  if (version !== 'HTTP/1.1' && version !== 'HTTP/1.0') {
    return /^HTTP\/[0-9]\.[0-9]$/.test(version)
      ? rejected(505, 'a version other than HTTP/1.1 and HTTP/1.0')
      : rejected(400, 'a bad version');
  }
  if (method === 'CONNECT') return rejected(405, 'its method is CONNECT');
  return {
    method,
    target: line.slice(first + 1, last),
    minor: version === 'HTTP/1.1' ? 1 : 0,
    isPath: false,
  };
}

function findHostHeader(headers: readonly Header[], minor: 0 | 1): string | Rejection {
  let host: string | null = null;
  for (const header of headers) {
    if (header.key !== 'host') continue;
    if (host !== null) return rejected(400, 'more than one Host');
    host = header.value;
  }
  if (host === null) return minor === 0 ? '' : rejected(400, 'no Host');
  return HOST.test(host) ? host : rejected(400, 'a bad Host');
}

/**
 * Converts an absolute-form target to origin form. Its authority must match Host, so that every hop routes by the same
 * name.
 */
function originForm(target: string, method: string, host: string): string | Rejection {
  if (/[\t #]/.test(target)) return rejected(400, 'whitespace or a fragment in the target');
  if (target.startsWith('/')) return target;
  if (target === '*' && method === 'OPTIONS') return target;
  const absolute = /^https?:\/\/([^/?]*)(.*)$/i.exec(target);
  if (absolute === null) return rejected(400, 'a bad target');
  const [, authority = '', path = ''] = absolute;
  if (authority.toLowerCase() !== host.toLowerCase()) return rejected(400, 'a target that contradicts Host');
  return path.startsWith('/') ? path : `/${path}`;
}

/**
 * Ignores upgrades to h2c and TLS. h2c would let later requests bypass the router's checks, and RFC 9113 deprecates it.
 * Apache HttpClient offers TLS (RFC 2817) on every plain request; that offer concerns only the hop to the router, and
 * WebSocket servers would reject it.
 */
function allowedUpgrade(upgrade: string | null): string | null {
  return upgrade === null || /\bh2c\b|\btls\//i.test(upgrade) ? null : upgrade;
}
