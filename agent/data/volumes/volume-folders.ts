import { chmod, lstat, mkdir, mkdtemp, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { makeFolderDurably, moveDurably, syncFolder } from '../../../outside/replace.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { HeldCopy, TrashedCopy } from '../../../src/data/volumes/plan-volumes.ts';
import type { ScratchFolder } from '../../../src/interfaces/volumes.ts';
import { namesOf, unlessMissing } from '../../lib/files/disk.ts';
import { FolderAges } from '../lib/folder-ages.ts';
import { folderBytes } from '../lib/folder-size.ts';
import { finishSwaps } from './swap-entries.ts';
import { deleteCopy, DELETING } from '../../lib/files/disk-copies.ts';
import { isPresent } from '../../lib/files/is-present.ts';
import { clearLeftovers } from '../../lib/files/set-aside.ts';
import { VolumeSizes } from './volume-sizes.ts';
import { PlatformError } from '../../../src/errors.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';
import { removeTree } from '../../lib/files/remove-tree.ts';

/** Discarded copies can be recovered for this long. */
const TRASH_KEPT_MS = 7 * 24 * 3_600_000;
/** How long to keep a received copy whose sender never completed the move. */
const ARRIVED_KEPT_MS = 24 * 3_600_000;
const UNFINISHED = '.unfinished';
const FOLLOWER = '.follower';
const NAME = /^([0-9a-f-]{36})\.([0-9a-f]{16})$/;
const TRASHED_NAME = /^\d+-([0-9a-f-]{36})\.(?:([0-9a-f]{16})$)?/;

/**
 * The volume copies on this peer's disk, each in a folder `DIR/volumes/VOLUME.COPY`. An incoming copy is written to
 * `.partial`, moves to `.arrived` when complete, and goes live when the ledger makes it the current copy. Each of these
 * steps is a durable rename. Obsolete copies move to `.trash`. A restore that can continue after a restart
 * writes to `.unfinished` instead of `.partial`.
 */
export class VolumeFolders {
  readonly sizes: VolumeSizes;
  readonly #dir: string;
  readonly #held = new Map<string, HeldCopy>();
  #trashed: readonly (TrashedCopy & { readonly path: string })[] = [];
  readonly #ages: FolderAges;
  readonly #filling = new Set<string>();

  private constructor(dir: string) {
    this.#dir = dir;
    this.#ages = new FolderAges(join(dir, '.ages.json'));
    this.sizes = new VolumeSizes(dir, (volume, copy) => this.path(volume, copy));
  }

  /** Call before any dyno starts, because it completes interrupted restores of single paths. */
  static async open(
    dir: string,
    onFailedRestore: (error: unknown) => void = () => {},
  ): Promise<VolumeFolders> {
    const folders = new VolumeFolders(dir);
    const partial = join(dir, '.partial');
    if (isPresent(partial)) await finishSwaps(partial, onFailedRestore);
    await clearLeftovers(dirname(dir), partial);
    for (const name of ['.partial', '.arrived', '.trash']) {
      await makeFolderDurably(join(dir, name));
    }
    // A container that runs as root can create setuid programs, which the host's users must not reach.
    await chmod(dir, 0o700);
    for (const name of await readdir(join(dir, '.arrived'))) folders.#note(name, 'arrived');
    for (const name of await readdir(dir)) folders.#note(name, 'live');
    await folders.#readTrash();
    return folders;
  }

  held(): readonly HeldCopy[] {
    return [...this.#held.values()];
  }

  trashed(): readonly TrashedCopy[] {
    return this.#trashed;
  }

  /** The folder that dynos mount. */
  path(volume: VolumeId, copy: string): string {
    return join(this.#dir, nameOf(volume, copy));
  }

  /** Makes a received copy live, or creates an empty one for a new volume. Does nothing if the copy is already live. */
  async take(volume: VolumeId, copy: string, isNew: boolean): Promise<void> {
    const held = this.#held.get(nameOf(volume, copy));
    if (held?.state === 'live') return;
    const path = this.path(volume, copy);
    if (held === undefined && isNew) await this.#create(path);
    else await moveDurably(this.#at('.arrived', volume, copy), path);
    this.#note(nameOf(volume, copy), 'live');
  }

  /** Gives a follower an empty folder if its own has vanished, unless its disk may only be unmounted. */
  async replaceVanished(volume: VolumeId, copy: string): Promise<void> {
    const path = this.path(volume, copy);
    const isMounted = (await unlessMissing(lstat(join(this.#dir, '.arrived')))) !== null;
    // A link may lead to another disk.
    if (!isMounted || (await unlessMissing(lstat(path))) !== null) return;
    await this.#create(path);
  }

  /** Lets `move` rename a mirror to the path of a live copy, or the reverse. It may fail after the rename. */
  async exchange(volume: VolumeId, copy: string, move: (path: string) => Promise<void>): Promise<void> {
    try {
      await move(this.path(volume, copy));
    } finally {
      if (isPresent(this.path(volume, copy))) this.#note(nameOf(volume, copy), 'live');
      else this.#held.delete(nameOf(volume, copy));
    }
  }

  /**
   * Calls `fill` to write a copy, and marks the copy `arrived` once it is complete and durable.
   * @param snapshot if given, the files outlast a failure, and `fill` gets a folder for its notes
   */
  async receive(
    volume: VolumeId,
    copy: string,
    fill: (dir: string, work?: string) => Promise<void>,
    snapshot: string | null = null,
  ): Promise<void> {
    if (this.#held.has(nameOf(volume, copy))) return;
    const work =
      snapshot === null ? undefined : join(this.#dir, UNFINISHED, nameOf(volume, snapshot.slice(0, 16)));
    const partial = work === undefined ? this.#at('.partial', volume, copy) : join(work, 'files');
    const own = work ?? partial;
    if (this.#filling.has(own))
      throw new PlatformError('conflict', 'The same files are already being fetched', {
        hint: 'Try again when that has ended',
      });
    this.#filling.add(own);
    let isKept = false;
    try {
      // They would only take the room that this copy needs.
      await this.#dropUnfinished((name) => name.startsWith(volume));
      if (work !== undefined && !isPresent(partial)) {
        // Notes without files describe a copy that has arrived since.
        await removeTree(work);
        await makeFolderDurably(work);
      }
      await mkdir(partial, { mode: 0o700, recursive: work !== undefined });
      await fill(partial, work);
      await moveDurably(partial, this.#at('.arrived', volume, copy));
      // `.arrived` itself may be new.
      await syncFolder(this.#dir);
      this.#note(nameOf(volume, copy), 'arrived');
    } catch (error) {
      // The running apps need the room.
      const isFull = isNoSpace(error) || (error instanceof PlatformError && error.code === 'disk_full');
      isKept = work !== undefined && !isFull;
      throw error;
    } finally {
      this.#filling.delete(own);
      if (work === undefined) await removeTree(partial);
      else if (!isKept) await this.#dropUnfinished((name) => name.startsWith(volume));
    }
  }

  async discard(volume: VolumeId, copy: string, suffix: string = ''): Promise<void> {
    const held = this.#held.get(nameOf(volume, copy));
    if (held === undefined) return;
    const path = held.state === 'live' ? this.path(volume, copy) : this.#at('.arrived', volume, copy);
    // An admin may have answered the alarm by deleting the files.
    if (isPresent(path)) await moveDurably(path, this.#inTrash(nameOf(volume, copy) + suffix));
    await this.#readTrash();
    this.#held.delete(nameOf(volume, copy));
  }

  /** Makes a discarded copy live again, unless it has been deleted since. */
  async retrieve(volume: VolumeId, copy: string): Promise<void> {
    await this.#readTrash();
    const found = this.#trashed.findLast((each) => each.volume === volume && each.copy === copy);
    if (found !== undefined) await this.exchange(volume, copy, (path) => moveDurably(found.path, path));
  }

  /** Deletes all that the trash has of a volume. */
  async erase(volume: VolumeId): Promise<void> {
    await this.#dropUnfinished((name) => name.startsWith(volume));
    await this.#readTrash();
    for (const each of this.#trashed)
      if (each.volume === volume && each.isKept !== true) await deleteCopy(each.path);
    await this.#readTrash();
  }

  /** Followers are replaced unattended, so their trash must not grow. An earlier copy stays only if it is the largest, since a later one may be unfinished. */
  async discardFollower(volume: VolumeId, copy: string): Promise<void> {
    const trash = join(this.#dir, '.trash');
    await this.discard(volume, copy, FOLLOWER);
    const names = (await readdir(trash)).filter((name) => name.includes(volume) && name.endsWith(FOLLOWER));
    const latest = names.find((name) => name.includes(nameOf(volume, copy)));
    if (latest === undefined || names.length === 1) return;
    const all = [latest, ...names.filter((name) => name !== latest)];
    const sizes = await Promise.all(all.map((name) => folderBytes(join(trash, name))));
    const largest = all[sizes.indexOf(Math.max(...sizes))];
    for (const name of all.slice(1)) if (name !== largest) await deleteCopy(join(trash, name));
  }

  async scratch(): Promise<ScratchFolder> {
    const path = await mkdtemp(join(this.#dir, '.partial', 'scratch-'));
    return { path, [Symbol.asyncDispose]: () => removeTree(path) };
  }

  /** A new name in the trash, for single files that a restore replaces. */
  replacedPath(volume: VolumeId): string {
    return this.#inTrash(`${volume}.replaced`);
  }

  /** Moves a live copy to `.kept`, which only the user empties. */
  async setAside(volume: VolumeId, copy: string): Promise<void> {
    // A failover also follows the loss of the folder.
    if (isPresent(this.path(volume, copy)))
      await moveDurably(this.path(volume, copy), await this.keptPath(volume, copy));
    await this.#readTrash();
    this.#held.delete(nameOf(volume, copy));
  }

  /** A new name in `.kept`. */
  async keptPath(volume: VolumeId, copy: string): Promise<string> {
    await makeFolderDurably(join(this.#dir, '.kept'));
    return join(this.#dir, '.kept', `${Date.now()}-${nameOf(volume, copy)}`);
  }

  /**
   * Moves expired `arrived` copies to the trash and deletes expired trash.
   * @param now monotonic ms
   * @param atRisk volumes whose trash may be all that is left of them
   * @param isAwaited receives a folder's name, which is `VOLUME.COPY` or `VOLUME.SNAPSHOT`
   */
  async sweep(
    now: number,
    atRisk: readonly VolumeId[] = [],
    isAwaited: (name: string) => boolean = () => false,
  ): Promise<void> {
    const trash = join(this.#dir, '.trash');
    const thrown = await readdir(trash);
    const [arrived, unfinished] = [
      await readdir(join(this.#dir, '.arrived')),
      await namesOf(join(this.#dir, UNFINISHED)),
    ];
    const ages = await this.#ages.advance([...thrown, ...arrived, ...unfinished], now);
    await this.#dropUnfinished((name) => (ages.get(name) ?? 0) >= TRASH_KEPT_MS && !isAwaited(name));
    for (const [name, { volume, copy, state }] of this.#held) {
      if (state === 'arrived' && !isAwaited(name) && (ages.get(name) ?? 0) >= ARRIVED_KEPT_MS)
        await this.discard(volume, copy);
    }
    for (const name of thrown) {
      const isExpired = (ages.get(name) ?? 0) >= TRASH_KEPT_MS && !atRisk.some((id) => name.includes(id));
      if (isExpired || name.endsWith(DELETING)) await deleteCopy(join(trash, name));
    }
  }

  async #dropUnfinished(isUnwanted: (name: string) => boolean): Promise<void> {
    for (const name of (await namesOf(join(this.#dir, UNFINISHED))).filter(isUnwanted)) {
      const path = join(this.#dir, UNFINISHED, name);
      if (this.#filling.has(path)) continue;
      // In one step, so that no notes outlast their files.
      const dropped = join(this.#dir, '.partial', name);
      await moveDurably(path, dropped);
      await removeTree(dropped);
    }
  }

  /** Oldest first, and kept data before the trash. A restored app may need either. */
  async #readTrash(): Promise<void> {
    const lists = ['.kept', '.trash'].map(async (folder) =>
      (await namesOf(join(this.#dir, folder))).sort().flatMap((name) => {
        const [, volume, copy = null] = TRASHED_NAME.exec(name) ?? [];
        const [path, isKept] = [join(this.#dir, folder, name), folder === '.kept'];
        return volume === undefined ? [] : { volume: volume as VolumeId, copy, path, isKept };
      }),
    );
    this.#trashed = (await Promise.all(lists)).flat();
  }

  #inTrash(what: string): string {
    return join(this.#dir, '.trash', `${Date.now()}-${what}`);
  }

  #at(stage: '.partial' | '.arrived', volume: VolumeId, copy: string): string {
    return join(this.#dir, stage, nameOf(volume, copy));
  }

  #note(name: string, state: HeldCopy['state']): void {
    const [, volume, copy] = NAME.exec(name) ?? [];
    if (volume === undefined || copy === undefined) return;
    this.#held.set(name, { volume: volume as VolumeId, copy, state });
  }

  async #create(path: string): Promise<void> {
    await mkdir(path, { mode: 0o755 });
    await syncFolder(this.#dir);
  }
}

function nameOf(volume: VolumeId, copy: string): string {
  return `${volume}.${copy}`;
}
