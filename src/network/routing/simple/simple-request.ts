import { ByteWriter } from '../http1/byte-writer.ts';
import type { Caller } from '../client-story.ts';
import { OURS } from '../http1/header-role.ts';
import { INSTANT_ROUTE, INSTANT_ROUTE_WITHOUT_VIA } from '../http1/rewrite.ts';
import { HeadReader, SIMPLE_HEAD_BYTES_MAX } from './head-reader.ts';
import { NameTable } from './name-table.ts';
import { Word } from './word.ts';
import { TAG_MARK } from '../compression/entity-tags.ts';
import { PROXY_HEADERS } from '../gate/visitor.ts';

const GET = new Word('GET /', 'exactly');
const VERSION = new Word(' HTTP/1.1', 'exactly');
const KEEP_ALIVE = new Word('keep-alive', 'in any case');
const CLOSE = new Word('close', 'in any case');
const SCHEMES = [new Word('bearer ', 'in any case'), new Word('basic ', 'in any case')];
const DOT = 46;
const SPACE = 32;
/** Characters that need no escaping in a log line, except `#`, which is invalid. */
const IN_TARGET = Uint8Array.from({ length: 256 }, (_, byte) =>
  Number(/[!$-~]/.test(String.fromCharCode(byte))),
);

const NAMES = new NameTable(
  {
    host: 'host',
    connection: 'connection',
    authorization: 'authorization',
    'accept-encoding': 'encodings',
    'if-modified-since': 'date',
    'if-match': 'tags',
    'if-none-match': 'tags',
  },
  // `Connection: close` removes a header named Close.
  [...new Set([...OURS, ...PROXY_HEADERS]), 'content-length', 'close', 'if'],
);

const FOR = ByteWriter.of('X-Forwarded-For: ');
const REAL = ByteWriter.of('\r\nX-Real-IP: ');
const HTTP_PORT = ByteWriter.of('\r\nX-Forwarded-Proto: http\r\nX-Forwarded-Port: ');
const HTTPS_PORT = ByteWriter.of('\r\nX-Forwarded-Proto: https\r\nX-Forwarded-Port: ');
const HOST = ByteWriter.of('\r\nX-Forwarded-Host: ');
const ID = ByteWriter.of('\r\nX-Request-Id: ');
const START = ByteWriter.of('\r\nX-Request-Start: ');
const END = ByteWriter.of(`${INSTANT_ROUTE}\r\n`);
const END_WITHOUT_VIA = ByteWriter.of(`${INSTANT_ROUTE_WITHOUT_VIA}\r\n`);
/** The router's own headers, with a hostname of 255 characters. */
const ADDED_BYTES_MAX = 1024;

const reader = new HeadReader();

/**
 * A GET in HTTP/1.1 that arrives in one piece, and that has no header for the router to act on except Host and
 * Connection. The object is reused for later requests. The offsets refer to `out`.
 */
export class SimpleRequest {
  static readonly targetStart = 'GET '.length;
  /** The head for the dyno. */
  readonly out = new ByteWriter(SIMPLE_HEAD_BYTES_MAX + ADDED_BYTES_MAX);
  targetEnd = 0;
  hostStart = 0;
  hostEnd = 0;
  addressStart = 0;
  addressEnd = 0;
  idStart = 0;
  idEnd = 0;
  /** The client asked to close the connection. */
  closes = false;
  hasAcceptEncoding = false;
  hasModifiedSince = false;
  #copiedEnd = 0;

  /** Returns whether `data` is exactly one simple request. The caller must still check the value of Host. */
  read(data: Buffer): boolean {
    this.out.length = 0;
    this.hostStart = 0;
    this.closes = this.hasAcceptEncoding = this.hasModifiedSince = false;
    if (data.length > SIMPLE_HEAD_BYTES_MAX || !reader.readFirstLine(data) || !this.#checkFirstLine())
      return false;
    while (!reader.isAtEnd) if (!reader.readHeader() || !this.#checkHeader()) return false;
    const end = reader.finish(this.out);
    this.#copiedEnd = this.out.length;
    return end === data.length && this.hostStart > 0;
  }

  hasHost(host: string): boolean {
    const { bytes } = this.out;
    if (host.length !== this.hostEnd - this.hostStart) return false;
    for (let at = 0; at < host.length; at += 1)
      if (bytes[this.hostStart + at] !== host.charCodeAt(at)) return false;
    return true;
  }

  /** Completes `out` as `forwardRequest` does for a kept connection to a local dyno. */
  forward(caller: Caller, addId: (out: ByteWriter) => void, startMs: number, compresses = false): void {
    const { out } = this;
    out.add(FOR);
    this.addressStart = out.length;
    out.addLatin1(caller.address);
    this.addressEnd = out.length;
    out.add(REAL);
    out.addPart(out, this.addressStart, this.addressEnd);
    out.add(caller.protocol === 'https' ? HTTPS_PORT : HTTP_PORT);
    out.addInteger(caller.port);
    out.add(HOST);
    out.addPart(out, this.hostStart, this.hostEnd);
    out.add(ID);
    this.idStart = out.length;
    addId(out);
    this.idEnd = out.length;
    out.add(START);
    out.addTime(startMs);
    out.add(compresses && this.hasAcceptEncoding ? END_WITHOUT_VIA : END);
  }

  get host(): string {
    return this.out.bytes.toString('latin1', this.hostStart, this.hostEnd);
  }

  get id(): string {
    return this.out.bytes.toString('latin1', this.idStart, this.idEnd);
  }

  /** A head that means the same as the client's, for the full parser. */
  get text(): string {
    const copied = this.out.bytes.toString('latin1', 0, this.#copiedEnd);
    return copied + (this.closes ? 'Connection: close\r\n\r\n' : '\r\n');
  }

  #checkFirstLine(): boolean {
    const { bytes, view } = reader.input;
    const end = reader.valueEnd - VERSION.length;
    if (end < GET.length || !GET.isAt(view, 0) || !VERSION.isAt(view, end)) return false;
    for (let at = GET.length; at < end; at += 1) if (IN_TARGET[bytes[at] ?? 0] === 0) return false;
    this.targetEnd = end;
    // The router itself may answer for /.well-known/.
    return bytes[GET.length] !== DOT;
  }

  #checkHeader(): boolean {
    const meaning = NAMES.meaningOf(reader);
    if (meaning === 'host') {
      const isFirst = this.hostStart === 0;
      this.hostStart = reader.placeOf(reader.valueStart, this.out);
      this.hostEnd = reader.placeOf(reader.valueEnd, this.out);
      return isFirst;
    }
    if (meaning === 'connection') {
      reader.drop(this.out);
      if (reader.valueIs(KEEP_ALIVE)) return true;
      this.closes = true;
      return reader.valueIs(CLOSE);
    }
    if (meaning === 'encodings') return (this.hasAcceptEncoding = true);
    if (meaning === 'date') return (this.hasModifiedSince = true);
    if (meaning === 'tags') return !reader.value.includes(TAG_MARK);
    return meaning === 'ordinary' || (meaning === 'authorization' && signsInRequest());
  }
}

/** Whether the scheme is Basic or Bearer. Other schemes may sign in the whole connection. See `mayShareConnection`. */
function signsInRequest(): boolean {
  const { input, valueStart, valueEnd } = reader;
  const scheme = SCHEMES.find((word) => word.isAt(input.view, valueStart));
  if (scheme === undefined) return false;
  for (let at = valueStart + scheme.length; at < valueEnd; at += 1)
    if (input.bytes[at] === SPACE) return false;
  return true;
}
