import { createSecretKey } from 'node:crypto';
import { closeSync, statSync } from 'node:fs';
import { namesIn, openHandle, openRoot, targetOf } from '../../lib/volume-files/handles.ts';
import { kindOf, statOf } from '../../lib/volume-files/inodes.ts';
import { type Emit, type Link, ROOT } from './changes.ts';
import { compareNode, folderStampOf, type Pass, timesMappings } from './compare-node.ts';
import type { FileIndex, Node } from './file-index.ts';
import { closing, inodeOf, stampOf } from './inodes.ts';
import { naming } from './naming.ts';
import { OpenFolders } from './open-folders.ts';
import { type Suspects, WHY } from './suspects.ts';
import type { FormerIndex } from '../verification/former-index.ts';

/** Among fewer files, journals and lock files could be the majority. */
const SAMPLE = { min: 20, max: 64 } as const;

/**
 * Compares the suspects with the index, and emits the changes that make the index equal to the folder. The generators
 * yield wherever a batch may end: the index is then a valid tree, plus nodes without a name.
 */
export class Scanner {
  readonly #folder: string;
  readonly #index: FileIndex;
  readonly #suspects: Suspects;
  readonly #emit: Emit;
  readonly #device: bigint;
  #lastId: number;
  /** Most files vanished while nothing watched them. Null before the first pass, and false once one has settled. */
  #isGutted: boolean | null = null;

  constructor(folder: string, index: FileIndex, suspects: Suspects, emit: Emit) {
    this.#folder = folder;
    this.#index = index;
    this.#suspects = suspects;
    this.#emit = (change, data) => {
      index.apply(change);
      emit(change, data);
    };
    this.#lastId = index.lastId();
    const { dev, ino } = statSync(folder, { bigint: true });
    this.#device = dev;
    if (index.node(ROOT)?.inode === `${ino}`) return;
    index.unbindAll();
    index.bind(ROOT, `${ino}`);
  }

  /** Returns whether every change from before the pass has been found. */
  *pass(
    mapped: ReadonlySet<bigint>,
    isStill: boolean,
    former: FormerIndex | null = null,
  ): Generator<void, boolean> {
    const [index, suspects] = [this.#index, this.#suspects];
    if (`${statSync(this.#folder, { bigint: true }).ino}` !== index.node(ROOT)?.inode)
      throw new Error(`The folder "${this.#folder}" was replaced`);
    const pass: Pass = {
      index,
      suspects,
      mapped,
      isStill,
      former,
      emit: this.#emit,
      key: createSecretKey(index.fact('key'), 'hex'),
      timesMappings: timesMappings(this.#folder),
      why: suspects.gather() ? WHY.unknown : 0,
      isSettled: true,
    };
    for (const inode of mapped) {
      const node = index.nodeWith(`${inode}`);
      if (node !== undefined) suspects.addNode(node.id, WHY.mapped);
    }
    using folders = new OpenFolders(index, {
      top: (id) => (id === ROOT ? openRoot(this.#folder) : null),
      child: (parent, link) => this.#open(parent, link),
    });
    this.#isGutted ??= this.#lacksMostFiles(folders);
    const orphans = isStill ? [] : index.orphans();
    const nodes = [...suspects.nodes.keys()];
    const waiting = new Set([...suspects.listings.keys(), ...suspects.names.keys()]);
    // A folder that was moved can be opened only after its new name has been found.
    for (let hasAdvanced = true; hasAdvanced;) {
      hasAdvanced = false;
      for (const id of waiting) {
        const handle = folders.get(id);
        if (handle !== null) {
          waiting.delete(id);
          hasAdvanced = true;
          yield* naming(index, id, this.#compareFolder(pass, id, handle, waiting));
        }
        yield;
      }
    }
    for (const id of nodes) {
      if (suspects.nodes.has(id)) yield* naming(index, id, this.#compareById(pass, folders, id));
      yield;
    }
    if (!pass.isSettled || waiting.values().some((id) => index.isWithin(id, ROOT))) return false;
    this.#isGutted = false;
    yield* this.forget(orphans);
    return true;
  }

  /** A node without a name may only have moved. That is ruled out after a still pass, and unlikely after one more pass. */
  *forget(orphans: number[] = this.#index.orphans()): Generator<void> {
    for (let id = orphans.pop(); id !== undefined; id = orphans.pop()) {
      if (this.#index.linkTo(id) !== undefined) continue;
      for (const link of this.#index.children(id)) {
        orphans.push(link.id);
        yield this.#emit({ tag: 'unlink', ...link });
      }
      this.#suspects.forget(id);
      yield this.#emit({ tag: 'forget', id });
    }
  }

  #lacksMostFiles(folders: OpenFolders): boolean {
    const links = this.#index.sampleFiles(SAMPLE.max).flatMap((id) => this.#index.linkTo(id) ?? []);
    const missing = links.filter((link) => {
      const handle = this.#open(folders.get(link.parent), link);
      if (handle !== null) closeSync(handle);
      return handle === null;
    });
    return links.length >= SAMPLE.min && missing.length > links.length / 2;
  }

  *#compareFolder(pass: Pass, id: number, handle: number, waiting: Set<number>): Generator<void> {
    const { index, suspects } = pass;
    const [node, why, names] = [index.node(id), suspects.listings.get(id), suspects.names.get(id)];
    suspects.listings.delete(id);
    suspects.names.delete(id);
    if (node === undefined) return;
    const compare = (name: string, reason: number): Generator<void> =>
      this.#compareName(pass, { parent: id, folder: handle, name }, reason, waiting);
    if (why !== undefined) suspects.watch(node, handle);
    const stamp = folderStampOf(statOf(handle));
    yield* compareNode(pass, node, handle, WHY.unknown);
    for (const name of names ?? []) yield* compare(name, WHY.unknown);
    if (why !== undefined) {
      for (const { name } of index.children(id)) yield* compare(name, why);
      for (const name of namesIn(handle)) {
        if (index.child(id, name) === undefined) yield* compare(name, WHY.unknown);
        else yield;
      }
    }
    // A name that is missing under this stamp was not deleted by a program.
    index.stamp(id, suspects.isQuiet(id) ? stamp : null);
  }

  *#compareName(
    pass: Pass,
    { parent, folder, name }: { readonly parent: number; readonly folder: number; readonly name: string },
    why: number,
    waiting: Set<number>,
  ): Generator<void> {
    yield;
    const old = this.#index.child(parent, name);
    const handle = openHandle(folder, name);
    using _ = handle === null ? null : closing(handle);
    const node = handle === null ? null : this.#identify(handle, old);
    if (old !== undefined && old !== node?.id) {
      const isUnclear =
        handle === null &&
        (this.#isGutted === true ||
          (this.#index.node(parent)?.stamp === stampOf(statOf(folder)) && pass.suspects.isQuiet(parent)));
      this.#emit({ tag: 'unlink', id: old, parent, name, ...(isUnclear && { isUnclear }) });
    }
    if (handle === null || node === null) return;
    const { id } = node;
    if (id !== old && node.kind === 'folder' && node.inode !== null) {
      if (id === ROOT || this.#index.isWithin(parent, id)) {
        // Folders changed places during the pass. The link would close a circle.
        pass.suspects.addName(parent, name);
        pass.isSettled = false;
        return;
      }
      for (const link of this.#index.linksTo(id)) this.#emit({ tag: 'unlink', ...link });
    }
    if (id !== old) this.#emit({ tag: 'link', id, parent, name });
    if (node.kind === 'folder' && node.inode === null) {
      pass.suspects.addListing(id, WHY.unknown);
      waiting.add(id);
    }
    yield* naming(this.#index, id, compareNode(pass, node, handle, why));
  }

  /** Finds or creates the node of an inode. Its `inode` is null if the two have not met before. */
  #identify(handle: number, named: number | undefined): Node | null {
    const stat = statOf(handle);
    const [kind, inode] = [kindOf(stat), inodeOf(stat, this.#device)];
    if (kind === null) return null;
    const target = kind === 'symlink' ? targetOf(handle) : '';
    const known = this.#index.nodeWith(inode);
    if (known?.kind === kind && known.target === target) return known;
    if (known !== undefined) this.#suspects.forget(known.id);
    let node = named === undefined ? undefined : this.#index.node(named);
    if (node?.inode !== null || node.kind !== kind || node.target !== target) {
      this.#lastId += 1;
      node = { id: this.#lastId, kind, target, size: 0, attributes: null, inode: null, stamp: null };
      this.#emit({ tag: 'create', id: node.id, kind, target });
    }
    this.#index.bind(node.id, inode);
    return node;
  }

  *#compareById(pass: Pass, folders: OpenFolders, id: number): Generator<void> {
    const [node, links] = [this.#index.node(id), this.#index.linksTo(id)];
    let handle = id === ROOT ? openRoot(this.#folder) : null;
    for (const link of links) handle ??= this.#open(folders.get(link.parent), link);
    using _ = handle === null ? null : closing(handle);
    if (handle !== null && node !== undefined) yield* compareNode(pass, node, handle, 0);
    else if (links.some(({ parent }) => this.#index.isWithin(parent, ROOT))) pass.isSettled = false;
  }

  /** Null unless the name still leads to the node's inode. */
  #open(parent: number | null, { id, name }: Link): number | null {
    const handle = parent === null ? null : openHandle(parent, name);
    if (handle === null) return null;
    const [stat, node] = [statOf(handle), this.#index.node(id)];
    if (node?.inode === inodeOf(stat, this.#device) && node.kind === kindOf(stat)) return handle;
    closeSync(handle);
    return null;
  }
}
