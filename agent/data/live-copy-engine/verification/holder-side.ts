import { hash } from 'node:crypto';
import { chmodSync, lstatSync } from 'node:fs';
import type { BackupScope } from '../../../../src/interfaces/mirrors.ts';
import { namesIn, pathIn, pathOf, targetOf } from '../../lib/volume-files/handles.ts';
import { kindOf, statOf } from '../../lib/volume-files/inodes.ts';
import { setAttributes } from '../files/apply-batch.ts';
import type { FileIndex, Node } from '../files/file-index.ts';
import { closing, stampOf } from '../files/inodes.ts';
import type { Opener, Side } from './inspector.ts';
import type { Scope } from './requests.ts';
import { MISFIT } from './spots.ts';
import { isWalked, type Walked, walkedIn } from './walked.ts';

/** A backup relies on a verification that ended this recently. */
const JUST_WALKED_MS = 24 * 3_600_000;

/** Only batches change a mirror, so every difference from its index is damage. */
export class HolderSide implements Side {
  readonly folder: string;
  readonly #index: FileIndex;
  readonly #justWalked: Walked | null;

  constructor(folder: string, index: FileIndex) {
    this.folder = folder;
    this.#index = index;
    const walked = walkedIn(index);
    this.#justWalked = walked !== null && Date.now() - walked.endedAt < JUST_WALKED_MS ? walked : null;
  }

  visit(node: Node, handle: number | null, scope: Scope, open: Opener): boolean {
    const { id, kind } = node;
    if (handle === null || !this.isRecorded(node, handle) || !this.#hasAllNames(id, handle, open)) {
      this.#index.noteDamage({ id, chunk: MISFIT });
      return false;
    }
    if (kind === 'folder') this.#visitFolder(node, handle);
    if (kind !== 'file') return false;
    if (scope === 'all' || !isStamped(node, handle)) return true;
    return scope !== 'names' && this.#needsReading(id, handle, scope);
  }

  leave(node: Node, handle: number, scope: Scope): void {
    this.#restore(node, handle);
    if (typeof scope === 'object') this.#index.noteBackup(node.id, this.#markOf(node.id, handle), scope.at);
  }

  isRecorded({ kind, size, target }: Node, handle: number): boolean {
    const stat = statOf(handle);
    if (kindOf(stat) !== kind) return false;
    return kind === 'file' ? Number(stat.size) === size : kind !== 'symlink' || targetOf(handle) === target;
  }

  release(): boolean {
    return true;
  }

  rewrite(node: Node, handle: number, write: () => void): void {
    const wasStamped = isStamped(node, handle);
    write();
    if (wasStamped) this.#index.stamp(node.id, stampOf(statOf(handle)));
  }

  /** Whether restic will read the file, and nothing has just verified it. */
  #needsReading(id: number, handle: number, { since, at }: BackupScope): boolean {
    const index = this.#index;
    const mark = this.#markOf(id, handle);
    // The parent may be from the time when these files were the volume, which leaves no marks.
    if (since !== null && Number(statOf(handle).ctimeMs) < since && !index.hasBackupMark(id))
      index.noteBackup(id, mark, since);
    if (isWalked(this.#justWalked, handle)) {
      index.noteBackup(id, mark, at);
      return false;
    }
    const readAt = index.backedUpAt(id, mark);
    return readAt === undefined || (readAt !== at && readAt > (since ?? -Infinity));
  }

  #hasAllNames(id: number, handle: number, open: Opener): boolean {
    return this.#index
      .linksTo(id)
      .slice(1)
      .every((link) => {
        const other = open(link);
        if (other == null) return other === undefined;
        using _ = closing(other);
        return statOf(other).ino === statOf(handle).ino;
      });
  }

  #visitFolder(node: Node, handle: number): void {
    const { id } = node;
    // A former writer's folder may have sockets.
    const extra = namesIn(handle).find(
      (name) =>
        this.#index.child(id, name) === undefined &&
        kindOf(lstatSync(pathIn(handle, name), { bigint: true })) !== null,
    );
    if (extra === undefined) this.#restore(node, handle);
    else this.#index.noteDamage({ id, chunk: MISFIT }, extra);
  }

  /** After a takeover, other times would pass for a write of the app. */
  #restore(node: Node, handle: number): void {
    if (isStamped(node, handle)) return;
    const { ino, mode } = statOf(handle);
    if ((mode & 0o200n) === 0n) chmodSync(pathOf(handle), Number(mode | 0o200n));
    setAttributes(handle, node);
    if (node.inode !== `${ino}`) this.#index.bind(node.id, `${ino}`);
    this.#index.stamp(node.id, stampOf(statOf(handle)));
  }

  /** restic reads a file again if its path, inode, size or times differ from those in the parent snapshot. */
  #markOf(id: number, handle: number): number {
    const stat = statOf(handle);
    const paths = this.#index.linksTo(id).map(({ parent, name }) => [this.#index.pathTo(parent), name]);
    return hash('sha256', JSON.stringify([paths, `${stat.ino}`, stampOf(stat)]), 'buffer').readUIntBE(0, 6);
  }
}

function isStamped({ stamp }: Node, handle: number): boolean {
  return stamp?.startsWith(stampOf(statOf(handle))) === true;
}
