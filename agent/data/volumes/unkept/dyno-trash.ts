/*
 * Puts the data that an ended dyno had outside its volumes into this host's trash:
 *
 * 1. A dyno gets a record in `unsearched/` as it starts. While that exists, no shutdown or reboot removes its files.
 * 2. Once its processes have ended, the runtime searches its files. Its successor does not wait for that.
 * 3. The data is copied and synced, and enters the trash by one rename. Surplus copies of its type go only then.
 * 4. The record is deleted, and the dyno may be removed.
 *
 * Data that is too large for step 3, or has no room, stays in the dyno: see left-dynos.ts.
 *
 * The next agent continues with the records that it finds. A copy's name has its dyno, so no dyno gets two.
 */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { moveDurably, syncFileSystem } from '../../../../outside/replace.ts';
import { dynoCopyId, type DynoFate, endedDataResource } from '../../../../src/api/data/ended-data.ts';
import { holdersOf } from '../../../../src/api/data/unkept.ts';
import { sortUnkept } from '../../../../src/data/volumes/sort-unkept.ts';
import {
  surplusCopies,
  TYPE_BYTES_MAX,
  UNCOMPARED_COPIES_MAX,
} from '../../../../src/data/volumes/surplus-copies.ts';
import type { AppId, DynoId } from '../../../../src/ids.ts';
import type { Logs } from '../../../../src/interfaces/logs.ts';
import type { LeftFiles, Runtime } from '../../../../src/interfaces/runtime.ts';
import type { TrashableDyno } from '../../../../src/interfaces/unkept-files.ts';
import { RELEASE_TYPE } from '../../../../src/ledger/releases/release-status.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import {
  COPY_FILES,
  dynoCopyFolder,
  type DynoCopyName,
  parseDynoCopy,
} from '../../../../src/lib/names/dyno-copy.ts';
import {
  type FileScan,
  type Loss,
  TRASHED_BYTES_MAX,
  type TrashedData,
  type UnkeptData,
  unkeptPaths,
} from '../../../../src/lib/reports/unkept-data.ts';
import { UNTIL_STUCK } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import { deleteCopy, DELETING } from '../../../lib/files/disk-copies.ts';
import { namesOf } from '../../../lib/files/disk.ts';
import { COPY_NOTE, type CopyNote, readCopyNote } from '../../../lib/files/dyno-copy-note.ts';
import { freeBytesOf, reserveOf } from '../../../lib/files/keep-room.ts';
import { LEFT, unsearchedFolder } from '../../../lib/spared-dynos.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { unlessLate } from '../../../lib/waiting/unless-late.ts';
import type { VolumeFolders } from '../volume-folders.ts';
import { type DynoRecord, readDynoRecord } from './dyno-record.ts';
import { LeftDynos } from './left-dynos.ts';

/** A killed dyno has this long to exit. */
const [EXIT_MS, POLL_MS] = [10_000, 100];
/** After that, the dyno is removed anyway, because its volumes and the host's shutdown wait for it. */
const TRIES_MAX = 3;
const LOOKS_AT_ONCE = 2;
/** A copy of this size may lie in the disk's reserve, where it takes less than the whole dyno would. */
const SMALL_BYTES = 16 * 2 ** 20;
/** Bounds what commands can learn about dynos that have ended. */
const [FATE_KEPT_MS, FATES_MAX] = [30 * 60_000, 200];

type Entry = {
  record: DynoRecord;
  /** The record's latest write. */
  written: Promise<unknown>;
  /** What the latest look has found. */
  found: readonly UnkeptData[];
  /** When the last look began, in wall ms. */
  endedAt?: number;
  tries: number;
  taking: Promise<void> | null;
};

export type DynoTrashParts = {
  readonly dataDir: string;
  readonly runtime: Pick<Runtime, 'leftFiles' | 'scanFiles' | 'scanLeftFiles' | 'remove' | 'removeLeft'>;
  readonly folders: Pick<VolumeFolders, 'scratch'>;
  readonly view: () => Pick<View, 'apps'>;
  /** The value of `DISPOSABLE_VAR` in the dyno's release. */
  readonly disposableOf: (dyno: TrashableDyno) => string | undefined;
  /** The bytes above the reserve of a folder's disk. */
  readonly roomIn?: (dir: string) => Promise<number>;
  readonly logs: Pick<Logs, 'append'>;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

export class DynoTrash {
  readonly left: LeftDynos;
  readonly #parts: DynoTrashParts;
  readonly #records: string;
  readonly #trash: string;
  readonly #entries = new Map<DynoId, Entry>();
  /** `endedAt` is in wall ms. */
  readonly #fates = new Map<DynoId, { fate: DynoFate; record: DynoRecord; endedAt: number }>();
  /** Dynos with a record that ended in a reboot or a shutdown. */
  readonly #unlisted = new Set<DynoId>();
  /** The apps that may have copies. */
  readonly #owners = new Set<AppId>();
  readonly #looks = new Semaphore(LOOKS_AT_ONCE);
  /** One copy at a time, so that two cannot count on the same room. */
  readonly #inTurn = oneAtATime();

  private constructor(parts: DynoTrashParts) {
    this.#parts = parts;
    this.#records = unsearchedFolder(parts.dataDir);
    this.#trash = join(parts.dataDir, 'volumes', '.trash');
    this.left = new LeftDynos({
      ...parts,
      records: this.#records,
      copyOf: async (dyno) => (await this.#copies()).find(({ id }) => id === dynoCopyId(dyno))?.path,
      addNote: (dyno, record) => this.#addNote(dyno, record),
      room: () => this.#room(),
    });
  }

  static async open(parts: DynoTrashParts): Promise<DynoTrash> {
    const trash = new DynoTrash(parts);
    for (const name of await namesOf(trash.#records)) {
      const path = join(trash.#records, name);
      const record = name.endsWith('.new') ? undefined : await readDynoRecord(path);
      // A dyno that the runtime still lists gets a new one.
      if (record === undefined) await rm(path, { force: true }).catch(() => {});
      else if (name.endsWith(LEFT)) trash.left.adopt(name.slice(0, -LEFT.length) as DynoId, record);
      else trash.#add(name as DynoId, record);
    }
    for (const dyno of trash.#entries.keys()) trash.#unlisted.add(dyno);
    for (const { app } of await trash.#copies()) trash.#owners.add(app);
    return trash;
  }

  /** Call before `start`, with the dynos that the runtime has found. The agent removes those in the usual way. */
  noteListed(dynos: readonly DynoId[]): void {
    for (const dyno of dynos) this.#unlisted.delete(dyno);
  }

  /** @param release resolves once no volume waits for the dyno's files */
  start(chores: Chores, release: (dyno: DynoId) => Promise<void>): void {
    const { runtime, view } = this.#parts;
    const left = this.#unlisted;
    this.left.start(chores);
    chores.keepEach({
      name: 'search the files of earlier dynos',
      due: () => (runtime.scanLeftFiles === undefined ? [] : left),
      workOf: (dyno) => `search the files of dyno ${dyno}`,
      withinMs: UNTIL_STUCK,
      run: async (dyno) => {
        await release(dyno);
        await this.take(dyno);
        await runtime.remove(dyno);
        left.delete(dyno);
      },
    });
    chores.keepEach({
      name: "delete the dynos' data of purged apps",
      watch: () => [this.#owners.size > 0 && view().apps],
      due: () => [...this.#owners].filter((app) => this.#isPurged(app)),
      workOf: (app) => `delete the data of the dynos of ${app}`,
      withinMs: UNTIL_STUCK,
      run: (app) => this.erase(app),
    });
  }

  /** Call as a dyno starts or is adopted. The start does not wait for the disk. */
  expect(dyno: DynoId, record: TrashableDyno): void {
    if (!this.#entries.has(dyno) && !this.left.has(dyno)) void this.#write(dyno, this.#add(dyno, record));
  }

  /** Notes the result of a look into the running dyno, so that the last look cannot miss those databases. */
  noteFound(dyno: DynoId, found: readonly UnkeptData[]): void {
    const entry = this.#entries.get(dyno);
    if (entry !== undefined) entry.found = found;
  }

  /** The dynos that still have all their files, whether they run or have ended. */
  untaken(): ReadonlyMap<DynoId, TrashableDyno> {
    return new Map(
      [...this.#entries].flatMap(([dyno, { record, tries }]) => (tries === 0 ? [[dyno, record]] : [])),
    );
  }

  /** Whether the dyno is known to have data. */
  hasData(dyno: DynoId): boolean {
    const entry = this.#entries.get(dyno);
    return entry !== undefined && (entry.found.length > 0 || entry.record.hidden !== undefined);
  }

  /** The trash takes all of this folder, with or without a database. */
  noteHidden(dyno: DynoId, folder: string): Promise<void> {
    return this.#change(dyno, ({ hidden = [] }) => ({ hidden: [...new Set([...hidden, folder])] }));
  }

  /** These paths are safe in volumes. */
  noteSaved(dyno: DynoId, paths: readonly string[]): Promise<void> {
    return this.#change(dyno, ({ mounts }) => ({ mounts: [...mounts, ...paths] }));
  }

  /** Call before a dyno is removed. Rejects if it should be called again. */
  take(dyno: DynoId): Promise<void> {
    const entry = this.#entries.get(dyno);
    if (entry === undefined) return Promise.resolve();
    entry.taking ??= this.#take(dyno, entry).finally(() => (entry.taking = null));
    return entry.taking;
  }

  /** For a dyno that has exited. It is a forecast if the copy takes longer than `withinMs`, and null without data. */
  async fateOf(dyno: DynoId, withinMs: number): Promise<DynoFate | null> {
    // The removal of the dyno tries again, and the last try logs its failure.
    const taking = this.take(dyno).catch(() => {});
    await unlessLate(taking, withinMs);
    // There is nothing to forecast yet if a busy Docker Engine has not answered.
    if (this.#entries.get(dyno)?.found.length === 0) await unlessLate(taking, 2 * withinMs);
    return this.#fates.get(dyno)?.fate ?? this.#forecast(dyno);
  }

  /**
   * The formation's dynos of the app that ran `agoMs` ago and have data, and the release commands that have ended since.
   * With 0, dynos that are being copied count too.
   */
  async fatesOf(app: AppId, agoMs: number, withinMs: number): Promise<readonly DynoFate[]> {
    const time = Date.now() - agoMs;
    const ran = ({ app: own, isOneOff, type, since }: DynoRecord, hasEnded: boolean): boolean =>
      own === app && (isOneOff ? type === RELEASE_TYPE && hasEnded : since <= time);
    const open = [...this.#entries].filter(
      ([, { record, endedAt = Infinity }]) =>
        ran(record, endedAt < Infinity) && (agoMs === 0 || endedAt >= time),
    );
    const forecasts = await Promise.all(open.map(([dyno, entry]) => this.#lookInto(dyno, entry, withinMs)));
    const ended = [...this.#fates.values()].filter(
      ({ record, endedAt }) => ran(record, true) && endedAt >= time,
    );
    return [
      ...ended.map(({ fate, record }) => ({ ...fate, ageMs: Date.now() - record.since })),
      ...forecasts.flatMap((fate) => (fate !== null && this.#entries.has(fate.dyno) ? fate : [])),
    ];
  }

  /** For the host's shutdown. What is left waits for the next start. */
  async untilDone(withinMs: number): Promise<void> {
    const deadline = performance.now() + withinMs;
    if (this.#parts.runtime.scanLeftFiles === undefined) return;
    while (this.#entries.size > 0 && performance.now() < deadline) await pause(POLL_MS, this.#signal());
  }

  /** Deletes the app's copies, but only if it is purged. */
  erase(app: AppId): Promise<void> {
    return this.#inTurn(async () => {
      if (!this.#isPurged(app)) return;
      for (const copy of await this.#copies()) if (copy.app === app) await deleteCopy(copy.path);
      this.#owners.delete(app);
    });
  }

  async #take(dyno: DynoId, entry: Entry): Promise<void> {
    const { closing, log } = this.#parts;
    entry.tries += 1;
    entry.endedAt ??= Date.now();
    try {
      await this.#keep(dyno, entry);
    } catch (err) {
      // The next try may be another agent's, which needs the record.
      await entry.written;
      if (closing.aborted || entry.tries < TRIES_MAX) throw err;
      log.warn({ dyno, app: entry.record.app, err }, "failed to put a dyno's data into the trash");
      this.#tell(dyno, entry, lossOf(entry.found, 'unreadable'));
    }
    this.#entries.delete(dyno);
    await entry.written;
    await rm(join(this.#records, dyno), { force: true }).catch((err: unknown) =>
      log.warn({ dyno, err }, "failed to delete a dyno's record"),
    );
  }

  async #keep(dyno: DynoId, entry: Entry): Promise<void> {
    const { runtime } = this.#parts;
    if (runtime.scanLeftFiles === undefined || this.#isPurged(entry.record.app)) return;
    const files = await this.#untilExited(dyno);
    entry.found = await this.#lastLook(dyno, entry.record, entry.found);
    if (entry.found.length === 0) return;
    const { isUnfit } = await import('./stage-copy.ts');
    try {
      await this.#inTurn(() => this.#copy(dyno, entry, files));
    } catch (error) {
      if (!isUnfit(error)) throw error;
      await entry.written;
      await this.left.leave(dyno, entry.record);
      this.#tell(dyno, entry, { kept: asParts(entry.found), lost: [], isLeft: true });
    }
  }

  async #lastLook(
    dyno: DynoId,
    record: DynoRecord,
    earlier: readonly UnkeptData[],
  ): Promise<readonly UnkeptData[]> {
    const known = earlier.flatMap((data) => (data.databases.length === 0 ? [] : unkeptPaths(data)));
    const scan = await this.#looks.run(this.#signal(), async () =>
      this.#parts.runtime.scanLeftFiles?.(dyno, known),
    );
    return scan == null ? [] : this.#sort(record, scan);
  }

  async #untilExited(dyno: DynoId): Promise<LeftFiles> {
    const deadline = performance.now() + EXIT_MS;
    for (;;) {
      const files = await this.#parts.runtime.leftFiles?.(dyno);
      if (files != null) return files;
      this.#parts.closing.throwIfAborted();
      if (performance.now() > deadline) throw new Error('The dyno is still running');
      await pause(POLL_MS, this.#signal());
    }
  }

  async #copy(dyno: DynoId, entry: Entry, files: LeftFiles): Promise<void> {
    const { record, found, tries, endedAt = Date.now() } = entry;
    if (this.#isPurged(record.app)) return;
    if ((await this.#copies()).every(({ id }) => id !== dynoCopyId(dyno))) {
      const room = await this.#room();
      const small = Math.min(SMALL_BYTES, (await freeBytesOf(this.#trash)) / 4);
      const bytesMax = Math.min(TRASHED_BYTES_MAX, Math.max(room, small));
      await using staged = await this.#parts.folders.scratch();
      // A command that only reads an image's VOLUME has nothing to lose. An archive has whole seconds.
      const since = record.isOneOff ? record.since - 1_000 : 0;
      const staging = { files, mounts: record.mounts, bytesMax, since, isLastTry: tries >= TRIES_MAX };
      const [{ stageCopy }, { sumOfFolder }] = await Promise.all([
        import('./stage-copy.ts'),
        import('./measure-data.ts'),
      ]);
      const dir = join(staged.path, COPY_FILES);
      const made = await stageCopy(dir, found, staging);
      if (made.kept.length + made.lost.length === 0) return;
      // Larger copies reach the limit of bytes before any is compared.
      const isTiny = made.kept.length > 0 && made.weight <= TYPE_BYTES_MAX / UNCOMPARED_COPIES_MAX;
      const sum = isTiny ? await sumOfFolder(dir).catch(() => undefined) : undefined;
      await this.#enter(staged.path, dyno, record, endedAt, { ...made, sum, isTight: made.weight > room });
      this.#tell(dyno, entry, made);
    }
    await this.#dropSurplus(record.app);
  }

  /** After a restart, only the dyno's files tell what it has. */
  async #addNote(dyno: DynoId, record: DynoRecord): Promise<void> {
    const entry = this.#entries.get(dyno);
    const files = await this.#untilExited(dyno);
    const found = entry?.found ?? (await this.#lastLook(dyno, record, []));
    if (found.length === 0) return;
    const weight = await (await import('./measure-data.ts')).measureLeft(files, found);
    await this.#inTurn(async () => {
      if (this.#isPurged(record.app)) return;
      const isTight = weight > (await this.#room());
      const note = { ...lossOf(found, isTight ? 'no_room' : 'too_large'), isLeft: true, weight, isTight };
      await using staged = await this.#parts.folders.scratch();
      await this.#enter(staged.path, dyno, record, entry?.endedAt ?? Date.now(), note);
      await this.#dropSurplus(record.app);
    });
  }

  async #enter(
    staged: string,
    dyno: DynoId,
    record: DynoRecord,
    endedAt: number,
    note: CopyNote,
  ): Promise<void> {
    await writeFile(join(staged, COPY_NOTE), JSON.stringify(note));
    await syncFileSystem(staged);
    // Copies are ordered by their dynos' ends, even if the clock has been set back since.
    const future = (await this.#copies()).filter((copy) => copy.at >= Date.now()).map((copy) => copy.at + 1);
    const name = dynoCopyFolder({ ...record, at: Math.max(endedAt, ...future), id: dynoCopyId(dyno) });
    await moveDurably(staged, join(this.#trash, name));
    this.#owners.add(record.app);
  }

  async #dropSurplus(app: AppId): Promise<void> {
    const sized = [];
    for (const copy of (await this.#copies()).filter((each) => each.app === app)) {
      const note = await readCopyNote(copy.path);
      const hasData = note?.isLeft === true || note?.kept.length !== 0;
      // A copy with a damaged note stays until it expires.
      if (note !== null) sized.push({ ...note, ...copy, bytes: hasData ? note.weight : null });
    }
    for (const { path, id, type, index, bytes } of surplusCopies(sized)) {
      await deleteCopy(path);
      for (const known of this.#fates.values())
        if (dynoCopyId(known.fate.dyno) === id) known.fate = { ...known.fate, state: 'displaced' };
      const text = `Deleted the data ${id} of this earlier dyno from the trash, which has no room for more copies of ${type}`;
      if (bytes !== null)
        this.#parts.logs.append({ app, source: 'heroku', process: `${type}.${index}`, text });
    }
  }

  async #lookInto(dyno: DynoId, entry: Entry, withinMs: number): Promise<DynoFate | null> {
    const { runtime } = this.#parts;
    const look = async (): Promise<void> => {
      const scan = entry.taking === null ? await runtime.scanFiles?.(dyno).catch(() => null) : null;
      // The last look has begun if the dyno has exited, and it knows better.
      if (scan == null || entry.taking !== null) await entry.taking;
      else entry.found = this.#sort(entry.record, scan);
    };
    await unlessLate(look(), withinMs).catch(() => null);
    return this.#forecast(dyno);
  }

  #forecast(dyno: DynoId): DynoFate | null {
    const entry = this.#entries.get(dyno);
    if (entry === undefined || entry.found.length === 0) return null;
    const { type, index, since } = entry.record;
    return {
      dyno,
      type,
      index,
      state: 'running',
      kept: asParts(entry.found),
      lost: [],
      ageMs: Date.now() - since,
    };
  }

  async #room(): Promise<number> {
    return (await this.#parts.roomIn?.(this.#trash)) ?? (await reserveOf(this.#trash)).roomBytes;
  }

  #sort(record: DynoRecord, scan: FileScan): readonly UnkeptData[] {
    const { mounts, format, hidden = [] } = record;
    const folders = hidden.filter((folder) => !mounts.includes(folder));
    // A database in a slug's /tmp or home is not found while it runs either.
    const databases = scan.databases.filter((path) => format === 'image' || isWithin('/app', path));
    const disposable = this.#parts.disposableOf(record);
    return [
      ...sortUnkept({ ...scan, databases }, [...mounts, ...folders], format, disposable),
      ...folders.map((folder) => ({ folder, databases: [], isWhole: true })),
    ];
  }

  #tell(dyno: DynoId, { record, endedAt = Date.now() }: Entry, { kept, lost, isLeft }: TrashedData): void {
    if (kept.length + lost.length === 0) return;
    const { app, type, index } = record;
    const fate: DynoFate = { dyno, type, index, state: 'ended', kept, lost };
    const now = Date.now();
    for (const [each, known] of this.#fates)
      if (this.#fates.size >= FATES_MAX || now - known.endedAt > FATE_KEPT_MS) this.#fates.delete(each);
    this.#fates.set(dyno, { fate, record, endedAt });
    const owner = this.#parts.view().apps.get(app);
    const [volume] = owner === undefined ? [] : holdersOf(owner, type, kept);
    const { lines } = endedDataResource(owner?.name ?? app, { ...fate, isLeft }, { volume: volume?.name });
    for (const text of lines)
      this.#parts.logs.append({ app, source: 'heroku', process: `${type}.${index}`, text });
  }

  async #copies(): Promise<readonly (DynoCopyName & { readonly path: string })[]> {
    return (await namesOf(this.#trash)).flatMap((name) => {
      const copy = name.endsWith(DELETING) ? null : parseDynoCopy(name);
      return copy === null ? [] : { ...copy, path: join(this.#trash, name) };
    });
  }

  #add(dyno: DynoId, record: DynoRecord): Entry {
    const entry = { record, written: Promise.resolve(), found: [], tries: 0, taking: null };
    this.#entries.set(dyno, entry);
    return entry;
  }

  async #change(dyno: DynoId, change: (record: DynoRecord) => Partial<DynoRecord>): Promise<void> {
    const entry = this.#entries.get(dyno);
    if (entry === undefined) return;
    entry.record = { ...entry.record, ...change(entry.record) };
    await this.#write(dyno, entry);
  }

  /** Not synced: the record reaches the disk about as soon as the dyno's own first writes. It serves only after a reboot. */
  #write(dyno: DynoId, entry: Entry): Promise<unknown> {
    entry.written = entry.written
      .then(() => mkdir(this.#records, { recursive: true, mode: 0o700 }))
      .then(() => writeFile(join(this.#records, dyno), JSON.stringify(entry.record)))
      .catch((err: unknown) => this.#parts.log.warn({ dyno, err }, "failed to write a dyno's record"));
    return entry.written;
  }

  #isPurged(app: AppId): boolean {
    return this.#parts.view().apps.get(app)?.fate?.tag === 'purged';
  }

  /** A derived signal, because Node warns about many listeners on one. */
  #signal(): AbortSignal {
    return AbortSignal.any([this.#parts.closing]);
  }
}

function lossOf(all: readonly UnkeptData[], why: Loss): TrashedData {
  return { kept: [], lost: all.map((data) => ({ data, why })) };
}

/** For a message about data that has no copy yet. */
function asParts(all: readonly UnkeptData[]): TrashedData['kept'] {
  return all.map((data) => ({ ...data, part: 'pending' }));
}
