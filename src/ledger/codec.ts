import { decode, encode } from '@ipld/dag-cbor';
import { base32 } from 'multiformats/bases/base32';
import { hash } from 'node:crypto';
import { messageOf, PlatformError } from '../errors.ts';
import type { OpId } from '../ids.ts';
import type { Op, StoredOp } from './op.ts';
import type { Hlc } from './hlc.ts';

export const OP_BYTES_MAX = 256 * 1024;
export const OP_PARENTS_MAX = 1_000;

const SIGNATURE_BYTES = 64;
/** CBOR headers for maps of eleven and ten entries: an op with and without its signature. */
const SIGNED_HEAD = 0xab;
const UNSIGNED_HEAD = 0xaa;
/**
 * CBOR bytes at the start of an op: the entry `v: 1`, the keys `hlc` and `seq`, and the key `sig` with the header of a
 * 64-byte string.
 */
const V_ENTRY = [0x61, 0x76, 0x01];
const HLC_KEY = [0x63, 0x68, 0x6c, 0x63];
const SEQ_KEY = [0x63, 0x73, 0x65, 0x71];
const SIG_ENTRY = [0x63, 0x73, 0x69, 0x67, 0x58, SIGNATURE_BYTES];

/** A field's validator and its error message. */
type Rule = readonly [holds: (value: unknown) => boolean, otherwise: string];

const matching = (pattern: RegExp): Rule => [
  (value) => typeof value === 'string' && pattern.test(value),
  `must match ${pattern.source}`,
];
const OP_ID = /^[a-z2-7]{52}$/;
const isOpId = (value: unknown): boolean => typeof value === 'string' && OP_ID.test(value);
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;

/**
 * Validated without a schema library: every received op passes through here, and a schema dominated the decoding time.
 */
const FIELDS: { readonly [Field in keyof Op]: Rule } = {
  v: [(value) => value === 1, 'must be 1'],
  cluster: matching(/^[a-z2-7]{26}$/),
  author: matching(/^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/),
  epoch: matching(/^[a-z2-7]{16}$/),
  seq: [isCount, 'must be a non-negative integer'],
  prev: [(value) => value === null || isOpId(value), `must be null or match ${OP_ID.source}`],
  hlc: [
    (value) => hasKeys(value, 2) && isCount(value['ms']) && isCount(value['n']),
    'must have the non-negative integers ms and n',
  ],
  parents: [
    (value) => Array.isArray(value) && value.length <= OP_PARENTS_MAX && value.every(isOpId),
    `must be at most ${OP_PARENTS_MAX} ids that match ${OP_ID.source}`,
  ],
  kind: matching(/^[a-z][a-z.-]{0,63}$/),
  body: [() => true, ''],
  sig: [
    (value) => value instanceof Uint8Array && value.length === SIGNATURE_BYTES,
    `must be ${SIGNATURE_BYTES} bytes`,
  ],
};
const RULES = Object.entries(FIELDS);

/** Encodes an op deterministically, for sending and storage. Throws `too_large` above 256 KiB. */
export function encodeOp(op: Op): Uint8Array {
  const bytes = encode(op);
  if (bytes.length > OP_BYTES_MAX) {
    throw new PlatformError('too_large', `Cannot write a "${op.kind}" op of ${bytes.length} bytes`, {
      hint: `An op is limited to ${OP_BYTES_MAX} bytes. Split the change into smaller ones`,
    });
  }
  return bytes;
}

/** Encodes an op once, and writes the signature for its id into the bytes. Throws like `encodeOp`. */
export function encodeSigned(unsigned: Omit<Op, 'sig'>, sign: (id: OpId) => Uint8Array): StoredOp {
  const op: Op = { ...unsigned, sig: new Uint8Array(SIGNATURE_BYTES) };
  const bytes = encodeOp(op);
  const id = hashOp(bytes, op);
  op.sig.set(sign(id));
  bytes.set(op.sig, bytesBeforeSignature(op).length + SIG_ENTRY.length);
  return { id, op, bytes };
}

/**
 * Decodes an op from untrusted bytes. The id is hashed from the bytes as received, so two encodings never share an id.
 * Unknown kinds are accepted with any body. Throws `bad_op`.
 */
export function decodeOp(bytes: Uint8Array): StoredOp {
  if (bytes.length > OP_BYTES_MAX)
    throw badOp(`it has ${bytes.length} bytes, and the limit is ${OP_BYTES_MAX}`);
  const op = parseOp(decodeCbor(bytes));
  return { id: hashOp(bytes, op), op, bytes };
}

/** Whether an encoded op contains this text. A search can skip all other ops without decoding them. */
export function mentions(bytes: Uint8Array, text: string): boolean {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(text);
}

function parseOp(value: unknown): Op {
  if (!hasKeys(value, RULES.length)) throw badOp(`expected a map of ${RULES.length} fields`);
  for (const [field, [holds, otherwise]] of RULES) {
    if (!Object.hasOwn(value, field)) throw badOp(`${field}: missing`);
    if (!holds(value[field])) throw badOp(`${field}: ${otherwise}`);
  }
  const { ms, n } = (value as Op).hlc;
  // Restore the author's field order, so that anything serialised from the op is identical on every peer.
  const op = { ...(value as Op), hlc: { ms, n } };
  if ((op.prev === null) !== (op.seq === 0)) throw badOp('prev must be null if and only if seq is 0');
  return op;
}

function hasKeys(value: unknown, count: number): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && Object.keys(value).length === count;
}

/** SHA-256 as base32, lower case, 52 characters. */
export function digest(data: Uint8Array | string): string {
  return base32.baseEncode(hash('sha256', data, 'buffer'));
}

/**
 * Hashes an encoded op minus its `sig` entry, without re-encoding it. DAG-CBOR sorts keys by length, so only `v`, `hlc`
 * and `seq` precede the signature and its offset is known. Any other layout is rejected.
 */
function hashOp(bytes: Uint8Array, op: Op): OpId {
  const before = bytesBeforeSignature(op);
  const sigStart = before.length + SIG_ENTRY.length;
  if (!startsWith(bytes, [...before, ...SIG_ENTRY])) throw badOp('its encoding is not canonical');
  const unsigned = Buffer.allocUnsafe(bytes.length - SIG_ENTRY.length - SIGNATURE_BYTES);
  unsigned.set(before);
  unsigned[0] = UNSIGNED_HEAD;
  unsigned.set(bytes.subarray(sigStart + SIGNATURE_BYTES), before.length);
  return digest(unsigned) as OpId;
}

function bytesBeforeSignature({ hlc, seq }: Op): readonly number[] {
  return [SIGNED_HEAD, ...V_ENTRY, ...HLC_KEY, ...hlcBytes(hlc), ...SEQ_KEY, ...uintBytes(seq)];
}

/** A map of `n` and `ms` as DAG-CBOR. */
function hlcBytes({ ms, n }: Hlc): readonly number[] {
  return [0xa2, 0x61, 0x6e, ...uintBytes(n), 0x62, 0x6d, 0x73, ...uintBytes(ms)];
}

/** Encodes an unsigned integer as CBOR: one byte below 24, otherwise a size marker followed by the value. */
function uintBytes(value: number): readonly number[] {
  if (value < 24) return [value];
  const exponent = value < 2 ** 8 ? 0 : value < 2 ** 16 ? 1 : value < 2 ** 32 ? 2 : 3;
  const bytes = [0x18 + exponent];
  for (let place = 2 ** exponent - 1; place >= 0; place -= 1)
    bytes.push(Math.floor(value / 256 ** place) % 256);
  return bytes;
}

function startsWith(bytes: Uint8Array, part: readonly number[]): boolean {
  for (let index = 0; index < part.length; index += 1) if (bytes[index] !== part[index]) return false;
  return true;
}

function decodeCbor(bytes: Uint8Array): unknown {
  try {
    return decode(bytes);
  } catch (cause) {
    throw badOp(`it is not DAG-CBOR (${messageOf(cause)})`, cause);
  }
}

function badOp(found: string, cause?: unknown): PlatformError {
  return new PlatformError('bad_op', `Cannot read an op: ${found}`, { cause });
}
