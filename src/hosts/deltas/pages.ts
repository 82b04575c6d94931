import type { Edit, FactsDelta } from './delta.ts';

/** Probes share the control stream with pages. One page delays them by 0.1 s at 10 Mbit/s. */
export const PAGE_BYTES = 128 * 1024;
const EDIT_BYTES = 30 * 1024;

/** Some edits of a large delta, which come before it, or the delta with the rest. */
export type Piece = Edit | FactsDelta;
export type Page = readonly Piece[];

/** Cuts deltas of any size into pages of at most `PAGE_BYTES`. */
export function pagesOf(deltas: readonly FactsDelta[]): readonly Page[] {
  return inBatches(deltas.flatMap(piecesOf), PAGE_BYTES);
}

function piecesOf(delta: FactsDelta): readonly Piece[] {
  if (wireBytes(delta) <= EDIT_BYTES) return [delta];
  const edits = delta.edits.flatMap(({ field, put, drop }): Edit[] => [
    ...inBatches(put, EDIT_BYTES).map((some) => ({ field, put: some, drop: [] })),
    ...inBatches(drop, EDIT_BYTES).map((some) => ({ field, put: [], drop: some })),
  ]);
  return [...edits, { ...delta, edits: [] }];
}

/** Returns the deltas that are complete, and the edits whose delta is on a later page. */
export function joinPieces(pieces: readonly Piece[]): {
  readonly deltas: readonly FactsDelta[];
  readonly edits: readonly Edit[];
} {
  const deltas: FactsDelta[] = [];
  const edits: Edit[] = [];
  for (const piece of pieces) {
    if ('field' in piece) edits.push(piece);
    else deltas.push({ ...piece, edits: [...edits.splice(0), ...piece.edits] });
  }
  return { deltas, edits };
}

/** An item that is larger than `bytesMax` gets its own batch. */
function inBatches<T>(items: readonly T[], bytesMax: number): readonly (readonly T[])[] {
  const batches: T[][] = [];
  let room = 0;
  for (const item of items) {
    const bytes = wireBytes(item);
    if (bytes > room) {
      batches.push([]);
      room = bytesMax;
    }
    batches.at(-1)?.push(item);
    room -= bytes;
  }
  return batches;
}

/** An upper bound on the size of a value as CBOR, which is much cheaper than encoding it. */
export function wireBytes(value: unknown): number {
  if (typeof value === 'string') return withHead(Buffer.byteLength(value));
  if (typeof value !== 'object' || value === null) return 9;
  if (value instanceof Uint8Array) return withHead(value.length);
  let bytes = 5;
  if (Array.isArray(value)) for (const item of value) bytes += wireBytes(item);
  else for (const [key, item] of Object.entries(value)) bytes += wireBytes(key) + wireBytes(item);
  return bytes;
}

function withHead(length: number): number {
  if (length < 24) return length + 1;
  return length + (length < 256 ? 2 : 5);
}
