/*
 * Divides a snapshot into pieces that restic can restore one after another. restic cannot continue a restore, and a
 * half-written file may have its full size, so only a piece whose command has ended counts as restored.
 *
 * restic compares every pattern with every name in a folder, so the names of a large folder are grouped by prefix.
 * It also links the names of a file only within one command, so those belong to one piece.
 */
import { hash } from 'node:crypto';

/** An entry as restic lists it. `path` is relative to the volume's root. */
export type ListedEntry = {
  readonly path: string;
  readonly type: string;
  readonly size: number;
  readonly mtime: string;
  readonly ctime: string;
};

/** The entry `name` of `folder`, or all whose names begin so, with their contents. `folder` is empty or ends in a slash. */
export type Selection = { readonly folder: string; readonly name: string; readonly isPrefix: boolean };
export type Piece = { readonly bytes: number; readonly selections: readonly Selection[] };

/** `first` is its position in the listing. A folder keeps its `children` only if it is to be divided. */
type Entry = { readonly name: string; readonly first: number; bytes: number; children: Entry[] | null };
type Part = { readonly selection: Selection; readonly first: number; readonly bytes: number };

export const EVERYTHING: Selection = { folder: '', name: '', isPrefix: true };
/** Keeps restic's command line below the kernel's limit. */
const SELECTIONS_MAX = 400;
const NAMES_LENGTH_MAX = 500_000;
/** A smaller batch is not worth a start of restic. */
export const BATCH_BYTES_MIN = 32 * 1024 ** 2;
/** Each start of restic loads the index, which takes many seconds for a terabyte. */
const BATCH_MS = 3 * 60_000;
const BATCHES_MIN = 8;
const PIECES = 256;

/** Takes a snapshot's entries in restic's order, in which each folder comes just before its contents. */
export class RestorePieces {
  /** The regular files so far. */
  files = 0;
  readonly #storedBytes: number;
  readonly #pieceBytes: number;
  readonly #root: Entry = { name: '', first: 0, bytes: 0, children: [] };
  readonly #open: Entry[] = [this.#root];
  /** The first position of each size with its times. restic 0.14 lists no inodes, but the names of one file agree in these. */
  readonly #firsts = new Map<number, number>();
  readonly #twins: (readonly [number, number])[] = [];
  #count = 0;

  /** @param storedBytes the snapshot's size, in which a file with several names counts once */
  constructor(storedBytes: number) {
    this.#storedBytes = storedBytes;
    this.#pieceBytes = Math.max(storedBytes / PIECES, BATCH_BYTES_MIN / 4);
  }

  add({ path, type, size, mtime, ctime }: ListedEntry): void {
    const names = path.split('/');
    this.#closeBelow(names.length);
    this.#count += 1;
    const entry = {
      name: names.at(-1) ?? '',
      first: this.#count,
      bytes: 0,
      children: type === 'dir' ? [] : null,
    };
    this.#open.at(-1)?.children?.push(entry);
    if (type === 'dir') this.#open.push(entry);
    if (type !== 'file') return;
    this.files += 1;
    for (const each of [...this.#open, entry]) each.bytes += size;
    const key = Number.parseInt(hash('sha1', `${size} ${mtime} ${ctime}`).slice(0, 13), 16);
    const twin = this.#firsts.get(key);
    if (twin === undefined) this.#firsts.set(key, entry.first);
    else if (size > 0) this.#twins.push([twin, entry.first]);
  }

  /** Together, the pieces select each entry once. */
  finish(): readonly Piece[] {
    this.#closeBelow(0);
    const { bytes, children } = this.#root;
    const whole = [{ bytes, selections: [EVERYTHING] }];
    if (children === null) return whole;
    const parts = [...this.#divide('', children, 0)].sort((a, b) => a.first - b.first);
    const pieces = joinTwins(parts, bytes === this.#storedBytes ? [] : this.#twins);
    return pieces.some(({ selections }) => JSON.stringify(selections).length > NAMES_LENGTH_MAX)
      ? whole
      : pieces;
  }

  #closeBelow(depth: number): void {
    for (const folder of this.#open.splice(depth)) {
      // restic lists each byte that is not UTF-8 as U+FFFD, so no pattern selects exactly such a name.
      const isExact = folder.children?.every(({ name }) => !name.includes('\uFFFD'));
      if (folder.bytes <= this.#pieceBytes || isExact !== true) folder.children = null;
    }
  }

  /** The names of `entries` agree in their first `length` code units. */
  *#divide(folder: string, entries: readonly Entry[], length: number): Generator<Part> {
    const nextOf = ({ name }: Entry): string => name.slice(length)[Symbol.iterator]().next().value ?? '';
    for (const [next, group] of Map.groupBy(entries, nextOf)) {
      const [{ name, first, children }] = group as [Entry];
      const bytes = group.reduce((sum, each) => sum + each.bytes, 0);
      const prefix = name.slice(0, length) + next;
      if (group.length === 1 && children !== null) yield* this.#divide(`${folder}${name}/`, children, 0);
      else if (group.length === 1) yield { selection: { folder, name, isPrefix: false }, first, bytes };
      else if (bytes > this.#pieceBytes) yield* this.#divide(folder, group, prefix.length);
      else yield { selection: { folder, name: prefix, isPrefix: true }, first, bytes };
    }
  }
}

/** Batches grow until one takes some minutes, so that an interruption loses little. */
export function nextBatchBytes(
  last: { readonly bytes: number; readonly ms: number },
  totalBytes: number,
): number {
  const paced = last.bytes * Math.min(BATCH_MS / Math.max(last.ms, 1), 4);
  return Math.max(BATCH_BYTES_MIN, Math.min(paced, totalBytes / BATCHES_MIN));
}

/** The first pieces that fit into one command, and at least one. */
export function takeBatch(pieces: readonly Piece[], bytesMax: number): readonly Piece[] {
  let [bytes, count] = [0, 0];
  const end = pieces.findIndex((piece, at) => {
    bytes += piece.bytes;
    count += piece.selections.length;
    return at > 0 && (bytes > bytesMax || count > SELECTIONS_MAX);
  });
  return end === -1 ? pieces : pieces.slice(0, end);
}

/** `parts` are sorted by position. Names are listed in order, so each part is one stretch of the listing. */
function joinTwins(parts: readonly Part[], twins: readonly (readonly [number, number])[]): readonly Piece[] {
  const leaders = parts.map((_, at) => at);
  const leaderOf = (at: number): number => {
    let leader = at;
    while (leaders[leader] !== leader) leader = leaders[leader] ?? 0;
    leaders[at] = leader;
    return leader;
  };
  const partAt = (position: number): number => {
    let [low, high] = [0, parts.length - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((parts[middle]?.first ?? 0) <= position) low = middle;
      else high = middle - 1;
    }
    return low;
  };
  for (const [a, b] of twins) leaders[leaderOf(partAt(b))] = leaderOf(partAt(a));
  return [...Map.groupBy(parts, (_, at) => leaderOf(at)).values()].map((group) => ({
    bytes: group.reduce((sum, { bytes }) => sum + bytes, 0),
    selections: group.map(({ selection }) => selection),
  }));
}
