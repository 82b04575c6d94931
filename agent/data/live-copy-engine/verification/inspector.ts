import { createSecretKey, type KeyObject } from 'node:crypto';
import { fsyncSync } from 'node:fs';
import { nextData, openHandle, openRoot } from '../../lib/volume-files/handles.ts';
import { unless } from '../../../lib/files/system-calls.ts';
import { statOf } from '../../lib/volume-files/inodes.ts';
import { CHUNK_BYTES, type Link, ROOT } from '../files/changes.ts';
import { BLOCK_BYTES, fitsSums, pieceTogether, tagOf } from '../files/compare-chunks.ts';
import type { FileIndex, Node } from '../files/file-index.ts';
import { closing } from '../files/inodes.ts';
import { OpenFolders } from '../files/open-folders.ts';
import { DiskFile, isDiskFault, rewriteChunk } from './disk-file.ts';
import type { Inspection, Replies, Request, Scope } from './requests.ts';
import { type Spot, UNREADABLE } from './spots.ts';
import { isWalked, noteWalked, type Walked, walkedIn } from './walked.ts';

/** Null if the name is missing, and undefined if its folder is. The caller closes the handle. */
export type Opener = (link: Link) => number | null | undefined;

/** The rules in which the writer and the holder differ. */
export interface Side {
  readonly folder: string;
  /** Compares everything but a file's contents, and notes what is wrong. Returns whether to read the contents. */
  visit(node: Node, handle: number | null, scope: Scope, open: Opener): boolean;
  /** Called once all the contents have been read. */
  leave(node: Node, handle: number, scope: Scope): void;
  /** Whether the file must equal the index now, so that a difference is damage. */
  isRecorded(node: Node, handle: number): boolean;
  /** Whether this data may be overwritten. It is null if unreadable. */
  release(spot: Spot, data: Buffer | null): boolean;
  /** Runs `write`, so that it does not count as a change of the file. */
  rewrite(node: Node, handle: number, write: () => void): void;
}

/** Why a file may refuse a repair. It then stays on the list. */
const REFUSALS = ['EACCES', 'EPERM', 'ETXTBSY', 'EAGAIN', 'EIO', 'ENOSPC', 'EDQUOT'];

/** Compares one side's files with its own index, and keeps a list of the damage there. It serves one request. */
export class Inspector implements Disposable {
  readonly #index: FileIndex;
  readonly #side: Side;
  readonly #key: KeyObject;
  readonly #folders: OpenFolders;

  constructor(index: FileIndex, side: Side) {
    this.#index = index;
    this.#side = side;
    this.#key = createSecretKey(index.fact('key'), 'hex');
    this.#folders = new OpenFolders(index, {
      top: (id) => (id === ROOT ? openRoot(side.folder) : null),
      child: (parent, { name }) => unless(['ENOTDIR'], () => openHandle(parent, name)),
    });
  }

  answer(request: Request): Replies[Request['do']] {
    // The dynos are frozen meanwhile, so the `read` that follows does the syncing.
    if (request.do === 'write') return this.#write(request);
    const reply = this.#reply(request);
    this.#index.commit();
    return reply;
  }

  [Symbol.dispose](): void {
    this.#folders[Symbol.dispose]();
  }

  #reply(request: Exclude<Request, { do: 'write' }>): Replies[Request['do']] {
    if (request.do === 'inspect') return this.#inspect(request);
    if (request.do === 'measure') return this.#measure(request.from, request.to);
    if (request.do === 'list') return this.#index.damageAfter(request.after);
    if (request.do === 'read') return this.#read(request.spot);
    if (request.do === 'plan') return this.#plan(request.spot, request.other)?.toString('base64') ?? null;
    if (request.text !== null) this.#index.setFact('verification', request.text);
    return this.#index.fact('verification');
  }

  /** Walks on for one slice. `found` is the length of the whole list of damage. */
  #inspect({ from, scope, limitMs, bytesMax, walkMs, skipsVerified }: Inspection): Replies['inspect'] {
    const until = performance.now() + limitMs;
    const skipped = skipsVerified === true ? walkedIn(this.#index) : null;
    let bytes = 0;
    for (const [next, cost] of this.#walk(from, scope, skipped)) {
      bytes += cost;
      if (bytes >= bytesMax || performance.now() >= until)
        return { next, bytes, found: this.#index.damageCount() };
    }
    if (walkMs !== undefined) noteWalked(this.#index, walkMs);
    return { next: null, bytes, found: this.#index.damageCount() };
  }

  /** The size of the files on that stretch of a walk. */
  #measure(from: Spot, to: Spot | null): number {
    return (
      this.#index.bytesBetween(to?.id ?? ROOT - 1, from.id) + ((to?.chunk ?? 0) - from.chunk) * CHUNK_BYTES
    );
  }

  /** Yields where to continue, and the bytes that the last step has read. */
  *#walk(from: Spot, scope: Scope, skipped: Walked | null): Generator<readonly [Spot, number]> {
    const index = this.#index;
    for (let node = index.nodeUpTo(from.id); node !== undefined; node = index.nodeUpTo(node.id - 1)) {
      const { id } = node;
      try {
        yield* this.#walkNode(node, id === from.id ? from.chunk : 0, scope, skipped);
        index.clearDamage({ id, chunk: UNREADABLE });
      } catch (error) {
        if (!isDiskFault(error)) throw error;
        index.noteDamage({ id, chunk: UNREADABLE });
      }
      yield [{ id: id - 1, chunk: 0 }, BLOCK_BYTES];
    }
  }

  *#walkNode(
    node: Node,
    first: number,
    scope: Scope,
    skipped: Walked | null,
  ): Generator<readonly [Spot, number]> {
    const { id, size } = node;
    const handle = this.#openNode(id);
    if (handle === undefined) return;
    using _ = handle === null ? null : closing(handle);
    if (!this.#side.visit(node, handle, scope, (link) => this.#open(link)) || handle === null) return;
    if (isWalked(skipped, handle)) return;
    using file = new DiskFile(handle);
    for (let chunk = first; chunk * CHUNK_BYTES < size;) {
      const data = file.read(chunk);
      if (!this.#fits(node, chunk, data)) {
        if (!this.#side.isRecorded(node, handle)) return;
        this.#index.noteDamage({ id, chunk });
      }
      chunk = this.#skipHoles(id, file, chunk + 1, size);
      yield [{ id, chunk }, data?.length ?? CHUNK_BYTES];
    }
    this.#side.leave(node, handle, scope);
  }

  #skipHoles(id: number, file: DiskFile, chunk: number, size: number): number {
    if (chunk * CHUNK_BYTES >= size) return chunk;
    const recorded = this.#index.nextChunk(id, chunk) ?? Math.ceil(size / CHUNK_BYTES);
    if (recorded === chunk) return chunk;
    return Math.min(recorded, Math.floor((nextData(file.fd, chunk * CHUNK_BYTES) ?? Infinity) / CHUNK_BYTES));
  }

  /** Reads one chunk, and updates the list. */
  #read(spot: Spot): Replies['read'] {
    const index = this.#index;
    const token = index.fact('token');
    const reading = this.#withFile(spot, (node, handle): Replies['read'] => {
      using file = new DiskFile(handle);
      if (index.hasDamage(spot.id)) unless(['EIO'], () => fsyncSync(file.fd));
      const bytes = file.read(spot.chunk);
      const data = bytes?.toString('base64') ?? null;
      if (this.#fits(node, spot.chunk, bytes)) return { state: 'whole', data, token };
      return { state: this.#side.isRecorded(node, handle) ? 'damaged' : 'changed', data, token };
    });
    if (reading?.state === 'damaged') index.noteDamage(spot);
    if (reading?.state === 'whole' || index.node(spot.id)?.kind !== 'file') index.clearDamage(spot);
    return reading ?? { state: 'changed', data: null, token };
  }

  /** The data that mends a chunk, or null. It always fits this side's own sums. */
  #plan(spot: Spot, other: Replies['read']): Buffer | null {
    const { id, chunk } = spot;
    const index = this.#index;
    return this.#withFile(spot, (node, handle) => {
      if (other.data === null || !this.#side.isRecorded(node, handle)) return null;
      using file = new DiskFile(handle);
      const [own, theirs] = [
        file.read(chunk),
        Buffer.from(other.data, 'base64').subarray(0, lengthOf(node, chunk)),
      ];
      if (other.state === 'whole' && other.token === index.fact('token') && own?.equals(theirs)) {
        // Two files and one index agree, so the damage is in this index.
        index.apply({ tag: 'chunk', id, chunk, sums: tagOf(this.#key, own).toString('base64'), runs: [] });
        return null;
      }
      const data = this.#fits(node, chunk, theirs)
        ? theirs
        : pieceTogether(own, theirs, index.sums(id, chunk));
      return this.#fits(node, chunk, data) && this.#side.release(spot, own) ? data : null;
    });
  }

  /** Writes a planned chunk, unless the file has changed or `until` has passed. That is in ms of `process.hrtime`. */
  #write({ spot, data: text, until }: Extract<Request, { do: 'write' }>): boolean {
    const data = Buffer.from(text, 'base64');
    const isWritten = this.#withFile(spot, (node, handle) => {
      if (!this.#fits(node, spot.chunk, data) || !this.#side.isRecorded(node, handle)) return false;
      if (until !== null && Number(process.hrtime.bigint()) / 1e6 > until) return false;
      this.#side.rewrite(node, handle, () => unless(REFUSALS, () => rewriteChunk(handle, spot.chunk, data)));
      return true;
    });
    return isWritten === true;
  }

  #fits(node: Node, chunk: number, data: Buffer | null): boolean {
    return (
      data?.length === lengthOf(node, chunk) && fitsSums(this.#key, data, this.#index.sums(node.id, chunk))
    );
  }

  #withFile<T>({ id }: Spot, work: (node: Node, handle: number) => T): T | null {
    const node = this.#index.node(id);
    try {
      const handle = this.#openNode(id);
      if (handle == null) return null;
      using _ = closing(handle);
      return node?.kind === 'file' && statOf(handle).isFile() ? work(node, handle) : null;
    } catch (error) {
      if (isDiskFault(error)) return null;
      throw error;
    }
  }

  #openNode(id: number): ReturnType<Opener> {
    const link = this.#index.linkTo(id);
    return id === ROOT ? openRoot(this.#side.folder) : link && this.#open(link);
  }

  #open({ parent, name }: Link): ReturnType<Opener> {
    const folder = this.#folders.get(parent);
    return folder === null ? undefined : unless(['ENOTDIR'], () => openHandle(folder, name));
  }
}

function lengthOf({ size }: Node, chunk: number): number {
  return Math.max(0, Math.min(CHUNK_BYTES, size - chunk * CHUNK_BYTES));
}
