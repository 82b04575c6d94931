import { readRefused } from '../http1/refused-request.ts';
import { hostName } from '../match-hostname.ts';

/** The first byte of a TLS handshake record. No HTTP method starts with it. */
export const TLS_HANDSHAKE = 0x16;

const RECORD_HEAD_BYTES = 5;
const MESSAGE_HEAD_BYTES = 4;
const VERSION_AND_RANDOM_BYTES = 34;
const CLIENT_HELLO = 1;
const SERVER_NAME = 0;
const NAME = /^[\w.-]{1,254}$/;

export type AskedName =
  | { readonly tag: 'named'; readonly name: string }
  | { readonly tag: 'unnamed' | 'incomplete' };

const UNNAMED: AskedName = { tag: 'unnamed' };
const INCOMPLETE: AskedName = { tag: 'incomplete' };

/** Finds the hostname in a connection's first bytes: the server name of a ClientHello, or the Host header. */
export function askedName(received: Buffer): AskedName {
  if (received[0] === TLS_HANDSHAKE) return nameInRecords(received);
  const { host, isWhole } = readRefused(received);
  if (host !== null) return named(host);
  return isWhole ? UNNAMED : INCOMPLETE;
}

/** A ClientHello may be spread over any number of records (RFC 8446 5.1). */
function nameInRecords(received: Buffer): AskedName {
  const message = Buffer.allocUnsafe(received.length);
  let filled = 0;
  for (let at = 0; at + RECORD_HEAD_BYTES <= received.length;) {
    const length = received.readUInt16BE(at + 3);
    if (received[at] !== TLS_HANDSHAKE || length === 0) return UNNAMED;
    const start = at + RECORD_HEAD_BYTES;
    at = start + length;
    filled += received.copy(message, filled, start, at);
    if (filled < MESSAGE_HEAD_BYTES) continue;
    if (message[0] !== CLIENT_HELLO) return UNNAMED;
    const end = MESSAGE_HEAD_BYTES + message.readUIntBE(1, 3);
    if (filled >= end) return nameInHello(message.subarray(MESSAGE_HEAD_BYTES, end));
  }
  return INCOMPLETE;
}

/** RFC 8446 4.1.2 and RFC 6066 3. */
function nameInHello(hello: Buffer): AskedName {
  const session = vector(hello.subarray(VERSION_AND_RANDOM_BYTES), 1);
  const ciphers = vector(session.rest, 2);
  const compressions = vector(ciphers.rest, 1);
  let extensions = vector(compressions.rest, 2).body;
  while (extensions.length >= 4) {
    const { body, rest } = vector(extensions.subarray(2), 2);
    if (extensions.readUInt16BE(0) === SERVER_NAME)
      return named(vector(vector(body, 2).body.subarray(1), 2).body.toString('latin1'));
    extensions = rest;
  }
  return UNNAMED;
}

/** Splits off a field that starts with its length. Both parts are empty if the field does not fit. */
function vector(bytes: Buffer, lengthBytes: number): { readonly body: Buffer; readonly rest: Buffer } {
  const end = bytes.length < lengthBytes ? Infinity : lengthBytes + bytes.readUIntBE(0, lengthBytes);
  const rest = bytes.subarray(end);
  return { body: end > bytes.length ? rest : bytes.subarray(lengthBytes, end), rest };
}

function named(host: string): AskedName {
  const name = hostName(host);
  return NAME.test(name) ? { tag: 'named', name } : UNNAMED;
}
