import dnsPacket, { type Packet } from 'dns-packet';

/** The address of a name never changes, but the name may be removed. */
const TTL_SECONDS = 30;
const HEADER_BYTES = 12;
const RESPONSE = 0x8000;
const REFUSED = 5;

/**
 * Answers a DNS query for a service name. Null for any other message.
 * @param names addresses by lower-case name
 */
export function answerQuery(query: Buffer, names: Readonly<Record<string, string>>): Buffer | null {
  const { id, type, flags = 0, questions = [] } = decode(query);
  const [question] = questions;
  if (type !== 'query' || question === undefined) return null;
  const name = question.name.toLowerCase();
  const data = Object.hasOwn(names, name) ? names[name] : undefined;
  if (data === undefined) return null;
  // A mail server that is named after its domain still needs that domain's public MX and TXT records.
  if (name.includes('.') && question.type !== 'A' && question.type !== 'AAAA') return null;
  return dnsPacket.encode({
    id,
    type: 'response',
    flags:
      (flags & dnsPacket.RECURSION_DESIRED) | dnsPacket.RECURSION_AVAILABLE | dnsPacket.AUTHORITATIVE_ANSWER,
    questions: [question],
    answers: question.type === 'A' ? [{ type: 'A', name: question.name, ttl: TTL_SECONDS, data }] : [],
  });
}

/** A server that answered responses could exchange them with another for ever. */
export function isQuery(message: Buffer): boolean {
  return message.length >= HEADER_BYTES && (message.readUInt16BE(2) & RESPONSE) === 0;
}

/** The response that makes Docker ask its next name server. */
export function refuseQuery(query: Buffer): Buffer {
  const response = Buffer.concat([query], Math.max(query.length, HEADER_BYTES));
  response.writeUInt16BE(RESPONSE | (response.readUInt16BE(2) & dnsPacket.RECURSION_DESIRED) | REFUSED, 2);
  return response;
}

function decode(message: Buffer): Packet {
  try {
    return dnsPacket.decode(message);
  } catch {
    return {};
  }
}
