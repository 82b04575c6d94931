import { z } from 'zod';
import { PLEDGE_KEYS_MAX } from '../../data/live-copies/pledge.ts';
import { remembered } from '../../lib/collections/remembered.ts';
import type { GossipMessage, PeerMessage } from '../messages.ts';
import { FACTS_READERS } from './parse-deltas.ts';
import { parseSwim } from './parse-swim.ts';
import { COUNT_MAX, Flaw, listIn, textIn, type Fields } from './read-fields.ts';
import { VOTES } from '../../dynos/leases/lease.ts';

// A frame holds a few hundred KiB; this only keeps one message from filling our maps.
const ENTRIES_MAX = 100_000;
const DIGEST_LENGTH_MAX = 64;

const id = z.string().max(200);
const ids = z.array(id).max(1_000);
const count = z.number().int().min(0).max(COUNT_MAX);
const record = <T extends z.ZodType>(value: T) =>
  z
    .record(z.string().max(300), value)
    .refine((entries) => Object.keys(entries).length <= ENTRIES_MAX, 'has too many entries');

const bid = { slot: z.string().max(300), dyno: id, token: count };
const leaseAsk = z.object({
  t: z.literal('lease-ask'),
  ...bid,
  round: count,
  electorate: id,
  isRenewal: z.boolean(),
});
const leaseVote = z.object({
  t: z.literal('lease-vote'),
  dyno: id,
  round: count,
  vote: z.enum(VOTES),
  highest: count,
});
const pledge = { run: id, askedAt: count, keys: z.array(id).max(PLEDGE_KEYS_MAX) };
const vector = record(z.number().int().min(0).max(Number.MAX_SAFE_INTEGER));
const result = z.object({
  ok: z.literal(false),
  error: z.looseObject({ code: z.string().max(64), message: z.string().max(10_000) }),
});

/** Reads a message of one kind. Throws `Flaw`. */
type Reader<Message> = (fields: Fields) => Message;

/** Frequent messages have custom parsers, which are much cheaper than schemas. The rest use schemas. */
const MESSAGES: { readonly [T in PeerMessage['t']]: Reader<PeerMessage & { t: T }> } = {
  ...FACTS_READERS,
  swim: ({ message }) => ({ t: 'swim', message: parseSwim(message) }),
  digest: (fields) => ({ t: 'digest', digest: textIn(fields, 'digest', DIGEST_LENGTH_MAX) }),
  vector: shaped(
    z.object({
      t: z.literal('vector'),
      vector,
      facts: record(z.tuple([count, count])),
      final: z.boolean(),
    }),
  ),
  'lease-ask': shaped(leaseAsk),
  'lease-vote': shaped(leaseVote),
  'lease-release': shaped(z.object({ t: z.literal('lease-release'), ...bid })),
  'pledge-ask': shaped(z.object({ t: z.literal('pledge-ask'), ...pledge })),
  pledge: shaped(z.object({ t: z.literal('pledge'), ...pledge })),
  ops: readOps,
  command: shaped(
    z.object({
      t: z.literal('command'),
      id,
      vector,
      key: z.string(),
      extraMs: count.exactOptional(),
    }),
  ),
  turn: shaped(z.object({ t: z.literal('turn'), key: z.string(), ids, vector })),
  'turn-end': shaped(z.object({ t: z.literal('turn-end'), key: z.string(), vector })),
  'release-ask': shaped(
    z.object({ t: z.literal('release-ask'), app: id, release: id, attempts: ids, n: count }),
  ),
  'release-answer': shaped(
    z.object({ t: z.literal('release-answer'), release: id, n: count, objects: z.boolean() }),
  ),
  result: shaped(z.object({ t: z.literal('result'), id, result })),
};

const GOSSIP: { readonly [T in GossipMessage['t']]: Reader<GossipMessage & { t: T }> } = {
  ops: readOps,
  'facts-delta': FACTS_READERS['facts-delta'],
  'facts-changed': FACTS_READERS['facts-changed'],
};

function readOps(fields: Fields): PeerMessage & GossipMessage & { t: 'ops' } {
  return { t: 'ops', ops: listIn(fields, 'ops', ENTRIES_MAX, bytesOf) };
}

function bytesOf(value: unknown): Uint8Array {
  if (!(value instanceof Uint8Array)) throw new Flaw('ops: must be bytes');
  return value;
}

function shaped<Message>(shape: z.ZodType): Reader<Message> {
  return (fields) => {
    const parsed = shape.safeParse(fields);
    if (parsed.success) return parsed.data as Message;
    const issue = parsed.error.issues[0];
    throw new Flaw(`${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'invalid'}`);
  };
}

/** The result of parsing. `unknown` is a message type that only newer peers understand. */
export type ParsedMessage<Message> =
  | { readonly tag: 'message'; readonly message: Message }
  | { readonly tag: 'unknown' }
  | { readonly tag: 'broken'; readonly reason: string };

export function parsePeerMessage(value: unknown): ParsedMessage<PeerMessage> {
  return parseBy<PeerMessage>(MESSAGES, value);
}

/** In the simulator, all receivers of a broadcast get the same object. */
const parseBroadcast = remembered((value: object) => parseBy<GossipMessage>(GOSSIP, value));

export function parseGossip(value: unknown): ParsedMessage<GossipMessage> {
  return value instanceof Object ? parseBroadcast(value) : parseBy<GossipMessage>(GOSSIP, value);
}

function parseBy<Message>(
  readers: Readonly<Record<string, Reader<Message>>>,
  value: unknown,
): ParsedMessage<Message> {
  const t: unknown = typeof value === 'object' && value !== null && 't' in value ? value.t : undefined;
  if (typeof t !== 'string') return { tag: 'broken', reason: 'missing message type' };
  const read = Object.hasOwn(readers, t) ? readers[t] : undefined;
  if (read === undefined) return { tag: 'unknown' };
  try {
    return { tag: 'message', message: read(value as Fields) };
  } catch (error) {
    if (!(error instanceof Flaw)) throw error;
    return { tag: 'broken', reason: `${t}: ${error.message}` };
  }
}
