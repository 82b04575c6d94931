import { trimBlanks } from './header-lines.ts';
import { TOKEN } from './http-syntax.ts';

const STATUS_LINE = /^HTTP\/1\.[01] +([1-9][0-9]{2})(?: +(.*))?$/;
const FOLDED = /\r\n[\t ]+/g;
const FRAMING = new Set(['transfer-encoding', 'content-length']);

type Line = { readonly name: string; readonly key: string; readonly value: string };

export function mendLineEnds(text: string): string {
  return text.replace(/\r?\n/g, '\r\n');
}

/**
 * Repairs a response head that the strict parser rejected but whose meaning is clear. This is safe only if no other
 * response follows on the connection. It covers what RFC 9112 (2.3, 5.1, 5.2, 6.3) tells proxies to fix and what other
 * proxies tolerate:
 * - a missing reason phrase, folded headers or whitespace before a colon
 * - Transfer-Encoding that is repeated, used in HTTP/1.0 or sent with Content-Length (which is dropped)
 * - repeated identical Content-Length values
 * @param text the head as latin1, with CRLF line endings
 */
export function mendResponseHead(text: string): string {
  const [first = '', ...rest] = text.replace(FOLDED, ' ').split('\r\n');
  const status = STATUS_LINE.exec(first);
  const lines = rest.slice(0, -2).map(parseLine);
  if (status === null || lines.includes(null)) return text;
  const headers = lines.filter((line) => line !== null);
  const framing = mendFraming(headers);
  if (framing === null) return text;
  const others = headers.filter(({ key }) => !FRAMING.has(key));
  const written = [...others.map(({ name, value }) => `${name}: ${value}`), ...framing];
  // Write HTTP/1.1 because HTTP/1.0 has no transfer codings. The implied keep-alive is harmless, as the connection
  // closes anyway.
  return `HTTP/1.1 ${status[1]} ${status[2] ?? ''}\r\n${written.map((line) => `${line}\r\n`).join('')}\r\n`;
}

function parseLine(line: string): Line | null {
  const colon = line.indexOf(':');
  const name = trimBlanks(line, 0, Math.max(colon, 0));
  if (!TOKEN.test(name)) return null;
  return { name, key: name.toLowerCase(), value: trimBlanks(line, colon + 1, line.length) };
}

/** Returns at most one framing header, or null if the framing cannot be determined. */
function mendFraming(headers: readonly Line[]): readonly string[] | null {
  const codings = listOf(headers, 'transfer-encoding').filter((coding) => coding !== 'identity');
  if (codings.length > 0) {
    return codings.every((coding) => coding === 'chunked') ? ['Transfer-Encoding: chunked'] : null;
  }
  const lengths = listOf(headers, 'content-length');
  if (!lengths.every((length) => /^[0-9]+$/.test(length))) return null;
  const [length, ...others] = new Set(lengths.map((each) => each.replace(/^0+(?=.)/, '')));
  if (others.length > 0) return null;
  return length === undefined ? [] : [`Content-Length: ${length}`];
}

function listOf(headers: readonly Line[], key: string): readonly string[] {
  return headers
    .filter((header) => header.key === key)
    .flatMap(({ value }) => value.toLowerCase().split(','))
    .map((each) => each.trim());
}
