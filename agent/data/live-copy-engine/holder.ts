import { appendFile, rename, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { makeFolderDurably, syncFileSystem, syncFolder } from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { BackupScope, HeldMirror, MirrorPart } from '../../../src/interfaces/mirrors.ts';
import { makeFolder, moveFolder, namesOf, unlessMissing } from '../../lib/files/disk.ts';
import { type Feeder, Mirror, type MirrorParts, now } from './mirror.ts';
import { seedFiles } from './seed-files.ts';
import { hurry } from './haste.ts';
import { isPresent } from '../../lib/files/is-present.ts';

/** No place in the ledger names this copy, so its folder never goes live by itself. */
const NO_COPY = '0'.repeat(16);

/** The mirrors on this peer. One exists if it has both a record and a folder of files. */
export class Holder implements AsyncDisposable {
  readonly #dir: string;
  readonly #parts: MirrorParts;
  readonly #mirrors = new Map<VolumeId, Mirror>();
  readonly #busy = new Map<VolumeId, Promise<unknown>>();
  /** Why the folder or the record of a former mirror is still there. */
  readonly #untidy = new Map<VolumeId, unknown>();

  constructor(dir: string, parts: MirrorParts) {
    this.#dir = dir;
    this.#parts = parts;
  }

  async load(): Promise<void> {
    const { records, log } = this.#parts;
    const [ended, unknown]: [VolumeId[], VolumeId[]] = [[], []];
    for (const volume of (await namesOf(this.#dir)) as VolumeId[]) {
      const mirror = new Mirror(volume, join(this.#dir, volume), this.#parts);
      if (!isPresent(join(mirror.dir, 'files'))) ended.push(volume);
      else if (records.get(volume) === undefined) (records.wasWhole ? ended : unknown).push(volume);
      else
        await mirror.load().then(
          () => this.#mirrors.set(volume, mirror),
          (err: unknown) => {
            log.warn({ volume, err }, 'cannot read the journal of a live copy');
            unknown.push(volume);
          },
        );
    }
    // Tidying writes the records, after which the unknown files would pass for ended.
    try {
      for (const volume of unknown) await this.#keepUnknown(volume);
    } catch (err) {
      return log.error({ err }, 'failed to keep the files of a damaged live copy');
    }
    for (const volume of [...ended, ...unknown]) await this.#tidy(volume);
  }

  held(): readonly HeldMirror[] {
    return Array.from(this.#mirrors.values(), (mirror) => mirror.describe());
  }

  /** Replaces the mirror's feed. `mustAdmit` runs after any `take` that was under way. */
  attach({ volume, copy }: MirrorPart, feeder: Feeder, mustAdmit: () => void): Promise<Mirror> {
    return this.#alone(volume, async () => {
      mustAdmit();
      await this.#dropIfDeleted(volume);
      const mirror = this.#mirrors.get(volume) ?? (await this.#prepare(volume, copy));
      await mirror.endFeed();
      const hasFiles =
        this.#mirrors.has(volume) || (await seedFiles(mirror, join(this.#dir, '../../.kept'), this.#parts));
      if (!hasFiles) await makeFolder(join(mirror.dir, 'files'));
      this.#mirrors.set(volume, mirror);
      await this.#parts.records.update([[volume, { copy }]]);
      mirror.feeder = feeder;
      return mirror;
    });
  }

  /** @param index where to leave the index, for the folder's first feed */
  async take(volume: VolumeId, folder: string, index: string): Promise<void> {
    using _ = hurry();
    await this.#alone(volume, async () => {
      if (!this.#mirrors.has(volume) && isPresent(folder)) return;
      await this.#dropIfDeleted(volume);
      const mirror = this.#must(volume);
      await mirror.endUse();
      mirror.mustHaveInstant();
      await mirror.journal.discardAfter(mirror.record.through);
      await mirror.apply('use');
      await this.#listDamage(mirror);
      await mirror.closeFiles();
      mirror.mustHaveInstant();
      await moveFolder(join(mirror.dir, 'files'), folder);
      try {
        for (const dir of [dirname(folder), mirror.dir]) await syncFolder(dir);
        // Without the index, the first feed only has more to read.
        await this.#moveIndex(join(mirror.dir, 'index'), index).catch(() => undefined);
        await this.#tidy(volume);
      } finally {
        this.#mirrors.delete(volume);
      }
    });
  }

  setAside(volume: VolumeId, folder: string): Promise<void> {
    return this.#alone(volume, async () => {
      await this.#dropIfDeleted(volume);
      const mirror = this.#mirrors.get(volume);
      if (mirror === undefined) return;
      await mirror.endUse();
      await mirror.apply().catch((error: unknown) => {
        if (mirror.record.instant !== null) throw error;
      });
      await mirror.closeFiles();
      await moveFolder(join(mirror.dir, 'files'), folder);
      for (const dir of [dirname(folder), dirname(dirname(folder))]) await syncFolder(dir);
      await this.#drop(volume);
    });
  }

  /** @param index that of the folder's last feed */
  adopt(
    { volume, source, copy }: MirrorPart,
    folder: string,
    index: string | null,
    at: number = Infinity,
  ): Promise<void> {
    const moment = { ...now(), wall: Math.min(at, Date.now()) };
    return this.#alone(volume, async () => {
      if (this.#mirrors.has(volume) && !isPresent(folder)) return;
      // The app may not have synced its last writes.
      await syncFileSystem(folder);
      await this.#drop(volume);
      const mirror = await this.#prepare(volume, copy);
      if (index !== null) {
        await this.#moveIndex(index, join(mirror.dir, 'index'));
        await mirror.files.call('distrust');
      }
      try {
        await this.#parts.records.update([[volume, { instant: { source, at: moment.wall } }]]);
        await moveFolder(folder, join(mirror.dir, 'files'));
      } catch (error) {
        await mirror.closeFiles();
        throw error;
      }
      mirror.measured = moment;
      this.#mirrors.set(volume, mirror);
      for (const dir of [mirror.dir, dirname(folder)]) await syncFolder(dir);
    });
  }

  drop(volume: VolumeId): Promise<void> {
    return this.#alone(volume, () => this.#drop(volume));
  }

  get hasLeftovers(): boolean {
    return this.#untidy.size > 0 || this.#parts.bin.hasLeftovers;
  }

  /** Repeats the deletions that have failed, and throws if one fails again. */
  async deleteLeftovers(): Promise<void> {
    for (const volume of this.#untidy.keys())
      await this.#alone(volume, async () => {
        // A new mirror has replaced both the folder and the record.
        if (this.#mirrors.has(volume)) this.#untidy.delete(volume);
        else await this.#tidy(volume);
      });
    await this.#parts.bin.retry();
    if (this.#untidy.size > 0) throw this.#untidy.values().next().value;
  }

  async holdStill<T>(
    volume: VolumeId,
    work: (folder: string, signal: AbortSignal) => Promise<T>,
    backup?: BackupScope & { readonly signal: AbortSignal },
  ): Promise<T> {
    const reader = await this.#alone(volume, () => this.#must(volume).addReader(backup ? 'verified' : 'use'));
    try {
      if (backup)
        await this.#must(volume).mustBeWhole(
          { since: backup.since, at: backup.at },
          AbortSignal.any([reader.signal, backup.signal]),
        );
      const result = await work(join(this.#dir, volume, 'files'), reader.signal);
      reader.signal.throwIfAborted();
      return result;
    } finally {
      // What has arrived meanwhile waits in the journal, like any round.
      reader.abort();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = hurry();
    await Promise.all(this.#busy.values());
    for (const mirror of this.#mirrors.values()) {
      await mirror.endUse();
      // After a failure, the journal keeps the rounds for the next start.
      await mirror.stop().catch(() => undefined);
      await mirror.closeFiles();
      const { volume, measured, record } = mirror;
      if (measured === null || record.instant === null) continue;
      // Idle rounds write nothing. If this fails too, the age is only too high after the restart.
      await this.#parts.records
        .update([[volume, { instant: { ...record.instant, at: measured.wall } }]])
        .catch(() => undefined);
    }
    this.#mirrors.clear();
  }

  #must(volume: VolumeId): Mirror {
    const mirror = this.#mirrors.get(volume);
    if (mirror === undefined)
      throw new PlatformError('unavailable', 'This host has no live copy of the volume');
    return mirror;
  }

  /** Without their record or journal, the files are no instant. But the writer may be gone, and they may be all that is left. */
  async #keepUnknown(volume: VolumeId): Promise<void> {
    const [dir, files] = [join(this.#dir, '../../.kept'), join(this.#dir, volume, 'files')];
    const keptAt = join(dir, `${Date.now()}-${volume}.${NO_COPY}`);
    await makeFolderDurably(dir);
    await moveFolder(files, keptAt);
    for (const each of [dir, dirname(files)]) await syncFolder(each);
    this.#parts.log.warn({ volume, keptAt }, 'set the files of a damaged live copy aside');
  }

  /** Makes everything but the folder of files. */
  async #prepare(volume: VolumeId, copy: string): Promise<Mirror> {
    const dir = join(this.#dir, volume);
    await this.#parts.bin.add(dir);
    await makeFolder(join(dir, 'batches'));
    for (const above of [this.#dir, join(this.#dir, '../..')]) await syncFolder(above);
    await this.#parts.records.update([
      [volume, { copy, through: 0, instant: null, isDamaged: false, journal: undefined }],
    ]);
    return new Mirror(volume, dir, this.#parts);
  }

  /** Tells the user which files to fetch from elsewhere. After a takeover, a missing one would pass for deleted. */
  async #listDamage(mirror: Mirror): Promise<void> {
    if (mirror.record.isDamaged !== true) return;
    const paths = await mirror.files.call('damagedPaths');
    if (paths.length === 0) return;
    const dir = join(this.#dir, '../../.damaged');
    await makeFolder(dir);
    await appendFile(join(dir, mirror.volume), `${paths.join('\n')}\n`, { flush: true });
    for (const each of [dir, dirname(dir)]) await syncFolder(each);
  }

  async #moveIndex(from: string, to: string): Promise<void> {
    await this.#parts.bin.add(to);
    await makeFolder(dirname(to));
    await unlessMissing(rename(from, to));
  }

  async #drop(volume: VolumeId): Promise<void> {
    const mirror = this.#mirrors.get(volume);
    if (mirror === undefined) return;
    await mirror.endUse();
    await mirror.closeFiles();
    await this.#tidy(volume);
    this.#mirrors.delete(volume);
  }

  async #dropIfDeleted(volume: VolumeId): Promise<void> {
    if ((await unlessMissing(stat(join(this.#dir, volume, 'files')))) === null) await this.#drop(volume);
  }

  /** Either step alone ends the mirror, and a full or read-only disk may refuse them. */
  async #tidy(volume: VolumeId): Promise<void> {
    const steps = await Promise.allSettled([
      this.#parts.bin.add(join(this.#dir, volume)),
      this.#parts.records.update([[volume, null]]),
    ]);
    const failed = steps.find((step) => step.status === 'rejected');
    if (failed === undefined) this.#untidy.delete(volume);
    else this.#untidy.set(volume, failed.reason);
  }

  #alone<T>(volume: VolumeId, work: () => Promise<T>): Promise<T> {
    const result = Promise.resolve(this.#busy.get(volume)).then(() => {
      this.#parts.closing.throwIfAborted();
      return work();
    });
    // Only success is announced, so that a caller which reacts to changes does not repeat a failure without rest.
    this.#busy.set(
      volume,
      result.then(this.#parts.onChange, () => undefined),
    );
    return result;
  }
}
