import { lstatSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { systemCall, unless } from '../../../lib/files/system-calls.ts';
import { applyBatch, PUNCH_HOLE } from './apply-batch.ts';
import { canWait, readGroup, type StoredBatch } from './batch-group.ts';
import { BatchMemory } from './batch-memory.ts';
import { type Change, damaged, type Extent, parseChanges, readChanges, ROOT } from './changes.ts';
import { folderStampOf } from './compare-node.ts';
import { FileIndex } from './file-index.ts';
import { newToken } from './index-database.ts';
import { closing } from './inodes.ts';
import { MirrorTree } from './mirror-tree.ts';
import { Scanner } from './scanner.ts';
import { Suspects } from './suspects.ts';
import { Inspector } from '../verification/inspector.ts';
import type { Replies, Request } from '../verification/requests.ts';
import { HolderSide } from '../verification/holder-side.ts';
import { LIST_START, type Spot } from '../verification/spots.ts';
import { growthOf } from './growth.ts';

const CHECK_MS = 300;
const PAGE_CHARACTERS = 256 * 1024;

/** The holder's side of one volume. */
export class MirrorFiles {
  readonly #dir: string;
  readonly #index: FileIndex;
  readonly #memory = new BatchMemory();
  #check: Generator<void> | null = null;
  #description: Generator<Change> | null = null;

  constructor(dir: string) {
    this.#dir = dir;
    this.#index = new FileIndex(join(dir, 'index'));
  }

  facts(): { readonly token: string; readonly key: string; readonly isChecked: boolean } {
    const index = this.#index;
    return { token: index.fact('token'), key: index.fact('key'), isChecked: index.fact('role') === 'mirror' };
  }

  mustBeChecked(): void {
    if (!this.facts().isChecked) throw damaged('its index is lost');
  }

  /** Notes that the files may differ from the index. */
  distrust(): void {
    this.#index.setFact('role', '');
    this.#index.commit();
  }

  /** Brings the index closer to the files. Returns whether they agree. The stage must be empty. */
  check(): boolean {
    this.#check ??= this.#scan();
    const until = performance.now() + CHECK_MS;
    while (this.#check !== null && performance.now() < until) {
      if (this.#check.next().done) this.#check = null;
    }
    this.#index.commit();
    return this.#check === null;
  }

  /** The next page of the index, or null after the last. */
  describe(isFirst: boolean): Uint8Array | null {
    if (isFirst) {
      this.#description?.return(undefined);
      this.#description = this.#index.describe();
    }
    let page = '';
    while (page.length < PAGE_CHARACTERS) {
      const next = this.#description?.next();
      if (next === undefined || next.done) break;
      page += `,${JSON.stringify(next.value)}`;
    }
    return page === '' ? null : new TextEncoder().encode(`[${page.slice(1)}]`);
  }

  /** Applies the first batches, or finishes an earlier attempt. Returns how many they were. */
  apply(path: string, batches: readonly StoredBatch[], haste?: Int32Array): number {
    this.#description?.return(undefined);
    if (this.#index.fact('role') === '') throw damaged('its index is lost');
    const fd = openSync(path, 'r');
    using _ = closing(fd);
    const group = readGroup(fd, batches, this.#index);
    applyBatch(this.#dir, this.#index, group, haste);
    return group.count;
  }

  collect(data: Uint8Array, offset: number): void {
    this.#memory.write(data, offset);
  }

  takeCollected(bytes: number): Uint8Array {
    return new Uint8Array(this.#memory.take(bytes));
  }

  freeCollected(): void {
    this.#memory.clear();
  }

  /** Applies the collected batch. An interruption leaves the files at no instant. */
  applyOnce(bytes: number, token: string, haste?: Int32Array): void {
    this.#description?.return(undefined);
    this.mustBeChecked();
    const entries = parseChanges(this.#memory.take(bytes));
    const changes = entries.map(([change]) => change);
    applyBatch(this.#dir, this.#index, { changes, entries, tokens: [token, token] }, haste);
  }

  /** Whether the batch may stay in the journal for a while. */
  canWait(path: string, batch: Extent): boolean {
    const fd = openSync(path, 'r');
    using _ = closing(fd);
    return this.facts().isChecked && readChanges(fd, batch).every(([change]) => canWait(change, this.#index));
  }

  /** The bytes that these batches, which are the next to apply, add to the files. */
  growth(path: string, batches: readonly Extent[]): number {
    const fd = openSync(path, 'r');
    using _ = closing(fd);
    const entries = batches.values().flatMap((batch) => readChanges(fd, batch));
    return growthOf(
      entries.map(([change]) => change),
      this.#index,
    );
  }

  /** Gives the start of the journal back to the file system, so that a large round does not need its room twice. */
  free(path: string, bytes: number): void {
    const fd = openSync(path, 'r+');
    using _ = closing(fd);
    unless(['ENOTSUP', 'ENOSPC'], () => systemCall('fallocate', fd, PUNCH_HOLE, 0, bytes));
  }

  /** Throws if one of the `count` names nearest to the root is missing. */
  probe(count: number): void {
    if (!this.facts().isChecked) return;
    using tree = new MirrorTree(this.#dir, this.#index);
    const folders = [ROOT];
    const links = folders.values().flatMap((id) => this.#index.children(id));
    for (const link of links.take(count)) {
      const stat = lstatSync(tree.path(link), { throwIfNoEntry: false });
      if (stat === undefined) {
        this.#index.setFact('lost', this.#index.pathTo(link.id));
        this.#index.commit();
        throw damaged('a file is missing');
      }
      if (stat.isDirectory()) folders.push(link.id);
    }
  }

  /** The stamps of the folders whose names `probe` looks for, by path. A null proves nothing. */
  probedFolders(count: number): ReadonlyMap<string, string | null> {
    const [ids, parents] = [[ROOT], new Set([ROOT])];
    for (const { id, parent } of ids
      .values()
      .flatMap((each) => this.#index.children(each))
      .take(count)) {
      ids.push(id);
      parents.add(parent);
    }
    const paths = [...parents].map((id) => join(this.#dir, 'files', this.#index.pathTo(id)));
    return new Map(
      paths.map((path) => {
        const stat = unless(['ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES', 'ENAMETOOLONG'], () =>
          lstatSync(path, { bigint: true }),
        );
        return [path, stat && folderStampOf(stat)];
      }),
    );
  }

  /** No batch may be half applied. */
  verify(request: Request): Replies[Request['do']] {
    this.#description?.return(undefined);
    if (!this.facts().isChecked) throw damaged('its index is out of date');
    using inspector = new Inspector(this.#index, new HolderSide(join(this.#dir, 'files'), this.#index));
    return inspector.answer(request);
  }

  /** The path that `probe` last missed, or "". It is returned once. */
  takeLost(): string {
    const path = this.#index.fact('lost');
    this.#index.setFact('lost', '');
    this.#index.commit();
    return path;
  }

  hasDamage(): boolean {
    return this.#index.damageCount() > 0;
  }

  damagedPaths(): string[] {
    const paths = new Set<string>();
    for (let last: Spot | undefined = LIST_START; last !== undefined;) {
      const page = this.#index.damageAfter(last);
      for (const { path } of page) paths.add(path);
      last = page.at(-1);
    }
    return [...paths];
  }

  close(): void {
    this.#memory.clear();
    this.#check?.return(undefined);
    this.#index[Symbol.dispose]();
  }

  *#scan(): Generator<void> {
    const index = this.#index;
    using suspects = new Suspects(index, false);
    let isSame = true;
    const scanner = new Scanner(join(this.#dir, 'files'), index, suspects, () => {
      if (isSame) index.setFact('token', newToken());
      isSame = false;
    });
    if (!(yield* scanner.pass(new Set(), false)))
      throw new Error('Another program is changing the live copy');
    yield* scanner.forget();
    index.clearMisfits();
    index.setFact('role', 'mirror');
  }
}
