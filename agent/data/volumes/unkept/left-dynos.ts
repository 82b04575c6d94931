/*
 * Keeps the files of an ended dyno where they are, while its data fits no copy:
 *
 * 1. Its record is renamed to `DYNO.left`, which needs no room. From then on, the runtime's `remove` leaves its files.
 * 2. The trash gets a copy that is only a note. It is listed, expires and is destroyed like any other.
 * 3. Once the disk has room above its reserve, the files are copied beside the note. A user's request may take the reserve.
 * 4. When the copy is whole, or the note has gone, the dyno's files are deleted, and then its record.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { moveDurably, replaceFile, syncFileSystem } from '../../../../outside/replace.ts';
import { dynoCopyId } from '../../../../src/api/data/ended-data.ts';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import type { DynoId } from '../../../../src/ids.ts';
import type { LeftFiles, Runtime } from '../../../../src/interfaces/runtime.ts';
import { COPY_FILES } from '../../../../src/lib/names/dyno-copy.ts';
import { UNTIL_STUCK, type KeptChore } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import { COPY_NOTE, type CopyNote, readCopyNote } from '../../../lib/files/dyno-copy-note.ts';
import { freeBytesOf, UNPACK_RESERVE_MIB } from '../../../lib/files/keep-room.ts';
import { removeTree } from '../../../lib/files/remove-tree.ts';
import { LEFT } from '../../../lib/spared-dynos.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import { unlessLate } from '../../../lib/waiting/unless-late.ts';
import type { VolumeFolders } from '../volume-folders.ts';
import type { DynoRecord } from './dyno-record.ts';

const MIB = 2 ** 20;
const AGAIN_MS = 60_000;

export type LeftDynosParts = {
  /** The folder of the records. */
  readonly records: string;
  readonly runtime: Pick<Runtime, 'leftFiles' | 'removeLeft'>;
  readonly folders: Pick<VolumeFolders, 'scratch'>;
  /** The folder of a dyno's copy, if the trash has one. */
  readonly copyOf: (dyno: DynoId) => Promise<string | undefined>;
  /** Puts the note of step 2 into the trash, unless the dyno has nothing to keep any more. */
  readonly addNote: (dyno: DynoId, record: DynoRecord) => Promise<void>;
  /** The bytes above the reserve. */
  readonly room: () => Promise<number>;
};

type Left = {
  record: DynoRecord;
  /** The room that has proved too small, because a note may understate a large folder. */
  failedBytes: number;
  /** A user's request. */
  fetching: Promise<void> | null;
};

export class LeftDynos {
  readonly #parts: LeftDynosParts;
  readonly #left = new Map<DynoId, Left>();
  /** Apart from the trash's turn, because a large copy must not delay the removal of other dynos. */
  readonly #inTurn = oneAtATime();
  #chore: KeptChore | undefined;

  constructor(parts: LeftDynosParts) {
    this.#parts = parts;
  }

  has(dyno: DynoId): boolean {
    return this.#left.has(dyno);
  }

  adopt(dyno: DynoId, record: DynoRecord): void {
    this.#left.set(dyno, { record, failedBytes: 0, fetching: null });
    this.#chore?.wake();
  }

  start(chores: Chores): void {
    this.#chore = chores.keepEach({
      name: 'copy the data of ended dynos',
      due: () => this.#left.keys(),
      workOf: (dyno) => `copy the data of the ended dyno ${dyno} into the trash`,
      everyMs: AGAIN_MS,
      withinMs: UNTIL_STUCK,
      run: (dyno) => this.settle(dyno),
    });
  }

  /** Steps 1 and 2. Call once the dyno's record is written, or has failed to be. */
  async leave(dyno: DynoId, record: DynoRecord): Promise<void> {
    const { records } = this.#parts;
    await moveDurably(join(records, dyno), this.#path(dyno)).catch(() =>
      replaceFile(this.#path(dyno), JSON.stringify(record)),
    );
    const left = { record, failedBytes: 0, fetching: null };
    this.#left.set(dyno, left);
    // The chore tries again, and reports a failure.
    await this.#list(dyno, left).catch(() => {});
    this.#chore?.wake();
  }

  /** Takes the steps that are possible now. */
  settle(dyno: DynoId): Promise<void> {
    return this.#inTurn(async () => void (await this.#settle(dyno, await this.#parts.room())));
  }

  /** Completes a copy for a user. Resolves with false if that takes longer than `withinMs`, and goes on. */
  async fetch(id: string, withinMs: number): Promise<boolean> {
    const [dyno, left] = [...this.#left].find(([each]) => dynoCopyId(each) === id) ?? [];
    if (dyno === undefined || left === undefined) return true;
    left.fetching ??= this.#inTurn(() => this.#fetch(dyno, left)).finally(() => (left.fetching = null));
    return (await unlessLate(left.fetching, withinMs)) !== 'late';
  }

  async #fetch(dyno: DynoId, left: Left): Promise<void> {
    const copy = await this.#parts.copyOf(dyno);
    if (copy === undefined) return;
    const free = await freeBytesOf(copy);
    const spare = Math.min(UNPACK_RESERVE_MIB * MIB, free / 2);
    const refusal = (why: string, step: string): PlatformError =>
      new PlatformError('conflict', `Cannot copy ${dynoCopyId(dyno)} out of its ended dyno: ${why}`, {
        hint: `The files stay there until the copy expires. ${step}, and run the command again`,
      });
    left.failedBytes = 0;
    const needed = await this.#settle(dyno, free - spare).catch((error: unknown) => {
      throw refusal(messageOf(error), 'Check the disks of its host');
    });
    if (needed === null) return;
    throw refusal(
      `that needs at least ${Math.ceil(needed / MIB) + UNPACK_RESERVE_MIB} MiB, and its host has ${Math.floor(free / MIB)} MiB free`,
      'Free some space on that host',
    );
  }

  /** @returns the bytes that the copy needs if they exceed `bytesMax`, or else null */
  async #settle(dyno: DynoId, bytesMax: number): Promise<number | null> {
    const { runtime, copyOf } = this.#parts;
    const left = this.#left.get(dyno);
    if (left === undefined) return null;
    await this.#list(dyno, left);
    const copy = await copyOf(dyno);
    const note = copy === undefined ? undefined : await readCopyNote(copy);
    // With a damaged note, the files stay until it expires.
    if (note === null) return null;
    if (copy !== undefined && note?.isLeft === true) {
      const needed = Math.max(note.weight, 1.5 * left.failedBytes);
      if (needed >= bytesMax) return needed;
      if (!(await this.#fill(copy, note, left.record, await this.#filesOf(dyno), bytesMax))) {
        left.failedBytes = bytesMax;
        return bytesMax;
      }
    }
    await runtime.removeLeft?.(dyno);
    await rm(this.#path(dyno), { force: true });
    this.#left.delete(dyno);
    return null;
  }

  /** Only a record that says so tells an expired note from one that a full disk has refused. */
  async #list(dyno: DynoId, left: Left): Promise<void> {
    const { copyOf, addNote } = this.#parts;
    if (left.record.isListed === true) return;
    if ((await copyOf(dyno)) === undefined) await addNote(dyno, left.record);
    left.record = { ...left.record, isListed: true };
    await replaceFile(this.#path(dyno), JSON.stringify(left.record));
  }

  /** False if the data does not fit. */
  async #fill(
    copy: string,
    note: CopyNote,
    { mounts }: DynoRecord,
    files: LeftFiles,
    bytesMax: number,
  ): Promise<boolean> {
    const { isUnfit, stageCopy } = await import('./stage-copy.ts');
    await using staged = await this.#parts.folders.scratch();
    const found = note.lost.map(({ data }) => data);
    const [from, to] = [join(staged.path, COPY_FILES), join(copy, COPY_FILES)];
    try {
      const made = await stageCopy(from, found, { files, mounts, bytesMax, since: 0, isLastTry: false });
      if (made.kept.length === 0) throw new Error('The files of the dyno are gone');
      await syncFileSystem(staged.path);
      await removeTree(to);
      await moveDurably(from, to);
      await replaceFile(join(copy, COPY_NOTE), JSON.stringify(made));
      return true;
    } catch (error) {
      if (isUnfit(error)) return false;
      throw error;
    }
  }

  async #filesOf(dyno: DynoId): Promise<LeftFiles> {
    const files = await this.#parts.runtime.leftFiles?.(dyno);
    if (files == null) throw new Error('The dyno is still running');
    return files;
  }

  #path(dyno: DynoId): string {
    return join(this.#parts.records, dyno + LEFT);
  }
}
