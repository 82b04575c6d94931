/*
 * The multicast DNS messages that the responder reads and writes. Section numbers refer to RFC 6762.
 *
 * Every message for port 5353 carries a TXT record with the cluster's mark, which tells peers of one cluster from other
 * devices. The source address cannot: Avahi may share it, and peers do not know each other's during a split. The
 * record's lifetime is 0, so nobody stores it.
 */
import dnsPacket, { type Answer, type Packet, type RecordType } from 'dns-packet';

export const MDNS_PORT = 5_353;
/** Section 10 suggests 120 s. A client that missed the announcement would then ask a lost host for that long. */
export const TTL_SECONDS = 30;
/** Section 6.7. */
const LEGACY_TTL_SECONDS = 10;
/** Fits the smallest MTU of IPv6. */
const PACKET_BYTES_MAX = 1_200;
const MARK_NAME = '_kith.local';
/** dns-packet leaves the top bit in a question's class. It asks for a unicast response (section 5.4). */
const UNICAST_CLASSES = new Set(['UNKNOWN_32769', 'UNKNOWN_33023']);
const OPCODE_AND_RCODE = 0x780f;

export type Question = {
  /** In lower case. */
  readonly name: string;
  readonly spelling: string;
  readonly type: string;
  readonly wantsUnicast: boolean;
};

/** `address` is null unless the type is A or AAAA. */
export type HeardRecord = { readonly name: string; readonly ttl: number; readonly address: string | null };

export type Message = {
  readonly id: number;
  readonly isResponse: boolean;
  /** More known answers follow (section 7.2). */
  readonly isTruncated: boolean;
  /** The mark of the Kith cluster that sent the message, if one did. */
  readonly mark: string | null;
  readonly questions: readonly Question[];
  /** A response's records, or the answers that a query already knows. */
  readonly records: readonly HeardRecord[];
  /** For each name that a query probes, the `rankOf` its proposed records. */
  readonly probes: ReadonlyMap<string, string>;
};

/** A name with its addresses. `ended` are addresses that caches must forget. */
export type Statement = {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly ended?: readonly string[];
};

/** Returns null for a malformed packet, and for those that section 18 says to ignore. */
export function parseMessage(bytes: Uint8Array): Message | null {
  try {
    const packet = dnsPacket.decode(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    return ((packet.flags ?? 0) & OPCODE_AND_RCODE) === 0 ? toMessage(packet) : null;
  } catch {
    return null;
  }
}

function toMessage(packet: Packet): Message {
  const { id = 0, flags = 0, questions = [], answers = [], authorities = [], additionals = [] } = packet;
  const isResponse = packet.type === 'response';
  const mark = additionals.find(({ name }) => name === MARK_NAME);
  const proposed = Map.groupBy(isResponse ? [] : authorities, ({ name }) => name.toLowerCase());
  return {
    id,
    isResponse,
    isTruncated: (flags & dnsPacket.TRUNCATED_RESPONSE) !== 0,
    mark: mark?.type === 'TXT' ? mark.data.toString() : null,
    questions: questions.flatMap(({ name, type, class: kind = 'IN' }) => {
      const wantsUnicast = UNICAST_CLASSES.has(kind);
      const isInternet = wantsUnicast || kind === 'IN' || kind === 'ANY';
      return isInternet ? [{ name: name.toLowerCase(), spelling: name, type, wantsUnicast }] : [];
    }),
    records: (isResponse ? [...answers, ...authorities, ...additionals] : answers).flatMap(toRecord),
    probes: new Map([...proposed].map(([name, records]) => [name, rankOfRecords(records)])),
  };
}

function toRecord(record: Answer): readonly HeardRecord[] {
  if (record.type === 'OPT' || record.class !== 'IN') return [];
  const address = record.type === 'A' || record.type === 'AAAA' ? record.data : null;
  return [{ name: record.name.toLowerCase(), ttl: record.ttl ?? 0, address }];
}

/** A text that sorts as section 8.2 compares simultaneous probes: the later one wins. */
export function rankOf(addresses: readonly string[]): string {
  return rankOfRecords(addresses.map((address) => addressRecord('.', address, 0, false)));
}

function rankOfRecords(records: readonly Answer[]): string {
  const keys = records.map((record) => {
    const bytes = dnsPacket.encode({ answers: [{ ...record, name: '.', flush: false } as Answer] });
    // After the header and the empty name come type, class, lifetime, length and data.
    return bytes.toString('hex', 15, 17) + bytes.toString('hex', 13, 15) + bytes.toString('hex', 23);
  });
  return keys.sort().join(' ');
}

export function typeOf(address: string): 'A' | 'AAAA' {
  return address.includes(':') ? 'AAAA' : 'A';
}

/** Probes ask for multicast responses, because Avahi on this host would get the unicast ones (section 15.1). */
export function writeProbes(statements: readonly Statement[], mark: string): readonly Uint8Array[] {
  return inPackets(statements, (some) => ({
    type: 'query',
    questions: some.map(({ name }) => ({ name, type: 'ANY' as RecordType })),
    authorities: some.flatMap(({ name, addresses }) =>
      addresses.map((address) => addressRecord(name, address, TTL_SECONDS, false)),
    ),
    additionals: [markRecord(mark)],
  }));
}

/** A name's records always travel together, so that a client never waits for a family that is missing (section 6.2). */
export function writeResponses(statements: readonly Statement[], mark: string): readonly Uint8Array[] {
  return inPackets(statements, (some) => ({
    type: 'response',
    flags: dnsPacket.AUTHORITATIVE_ANSWER,
    answers: some.flatMap(({ name, addresses, ended = [] }) => [
      ...ended.map((address) => addressRecord(name, address, 0, false)),
      ...addresses.map((address) => addressRecord(name, address, TTL_SECONDS, true)),
      addresses.length > 0
        ? typesRecord(name, addresses, TTL_SECONDS, true)
        : typesRecord(name, ended, 0, false),
    ]),
    additionals: [markRecord(mark)],
  }));
}

/** The response to an ordinary DNS client (section 6.7). */
export function writeLegacyResponse(
  id: number,
  question: Question,
  addresses: readonly string[],
): Uint8Array {
  const { spelling: name, type } = question;
  const asked = askedFor(question, addresses);
  return dnsPacket.encode({
    id,
    type: 'response',
    flags: dnsPacket.AUTHORITATIVE_ANSWER,
    questions: [{ name, type: type as RecordType }],
    answers: asked.map((address) => addressRecord(name, address, LEGACY_TTL_SECONDS, false)),
    additionals: asked.length > 0 ? [] : [typesRecord(name, addresses, LEGACY_TTL_SECONDS, false)],
  });
}

export function askedFor({ type }: Question, addresses: readonly string[]): readonly string[] {
  return addresses.filter((address) => type === 'ANY' || type === typeOf(address));
}

function addressRecord(name: string, data: string, ttl: number, flush: boolean): Answer {
  return { name, type: typeOf(data), data, ttl, flush };
}

/** Says that the name has no other types of record (section 6.1). */
function typesRecord(name: string, addresses: readonly string[], ttl: number, flush: boolean): Answer {
  const rrtypes = [...new Set(addresses.map(typeOf))];
  return { name, type: 'NSEC', data: { nextDomain: name, rrtypes }, ttl, flush };
}

function markRecord(mark: string): Answer {
  return { name: MARK_NAME, type: 'TXT', data: mark, ttl: 0 };
}

function inPackets(
  statements: readonly Statement[],
  toPacket: (some: readonly Statement[]) => Packet,
): readonly Uint8Array[] {
  const groups: Statement[][] = [];
  for (const statement of statements) {
    const last = groups.at(-1);
    if (last !== undefined && dnsPacket.encodingLength(toPacket([...last, statement])) <= PACKET_BYTES_MAX)
      last.push(statement);
    else groups.push([statement]);
  }
  return groups.map((group) => dnsPacket.encode(toPacket(group)));
}
