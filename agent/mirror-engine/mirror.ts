import { join } from 'node:path';
import { syncFolder } from '../../outside/replace.ts';
import { PlatformError } from '../../src/errors.ts';
import type { VolumeId } from '../../src/ids.ts';
import type { BackupScope, HeldMirror } from '../../src/interfaces/mirrors.ts';
import { hasCode } from '../lib/volume-files/system-calls.ts';
import { pause } from '../lib/waiting/pause.ts';
import { Batches } from './batches.ts';
import { type Bin, makeFolder } from '../lib/volume-files/disk.ts';
import type { FileThread, Remote } from './file-thread.ts';
import type { MirrorFiles } from './files/mirror-files.ts';
import type { HeldRecord, HeldRecords } from './held-records.ts';
import type { Wire } from './wire.ts';
import type { Ask, Inspection } from './verification/requests.ts';
import { LIST_START, type Spot, WALK_START } from './verification/spots.ts';
import { FAST } from './verification/verifier.ts';

export type MirrorParts = {
  readonly records: HeldRecords;
  readonly thread: FileThread;
  readonly bin: Bin;
  readonly closing: AbortSignal;
  readonly onChange: () => void;
};
/** The monotonic clock stops while a host sleeps, and the wall clock can be set back. An age is the larger of the two. */
export type Moment = { readonly wall: number; readonly monotonic: number };
export type Feeder = { readonly wire: Wire; readonly ended: Promise<void> };

/** These mean that the files differ from the index, so that a repeat cannot succeed. */
const DAMAGE = ['DAMAGED', 'ENOENT', 'ENOTDIR', 'EISDIR', 'ENOTEMPTY', 'ELOOP'];
/** Nor can it if this file system has tighter limits than the writer's. The batch would block all later ones. */
const MISFIT = ['EFBIG', 'EMLINK', 'ENAMETOOLONG', 'EILSEQ', 'EINVAL'];
const READERS_POLL_MS = 200;
/** How many names to look for, in case someone has deleted files. A whole walk would lengthen a move's downtime. */
const PROBED = { round: 20, use: 2000, verified: 0 };

export function now(): Moment {
  return { wall: Date.now(), monotonic: performance.now() };
}

/** One volume on its holder. */
export class Mirror {
  readonly volume: VolumeId;
  readonly dir: string;
  readonly batches: Batches;
  feeder: Feeder | null = null;
  measured: Moment | null = null;
  /** When a full disk last made it give up an unfinished round. Monotonic. */
  gaveUpAt = -Infinity;
  readonly #parts: MirrorParts;
  readonly #readers = new Set<AbortController>();
  #files: Remote<MirrorFiles> | null = null;
  #applied: Promise<unknown> = Promise.resolve();

  constructor(volume: VolumeId, dir: string, parts: MirrorParts) {
    this.volume = volume;
    this.dir = dir;
    this.batches = new Batches(join(dir, 'batches'));
    this.#parts = parts;
  }

  get record(): HeldRecord {
    return this.#parts.records.get(this.volume) ?? { copy: '', through: 0, instant: null };
  }

  get lastNumber(): number {
    return Math.max(this.record.through, this.batches.stored.at(-1)?.number ?? 0);
  }

  get files(): Remote<MirrorFiles> {
    if (this.#files === null || this.#files.isClosed())
      this.#files = this.#parts.thread.open('mirror', this.dir);
    return this.#files;
  }

  describe(): HeldMirror {
    const { copy, instant, isDamaged } = this.record;
    const held = {
      volume: this.volume,
      copy,
      isFed: this.feeder !== null,
      ...(isDamaged === true && { isDamaged }),
    };
    if (instant === null) return { ...held, instant };
    const { measured } = this;
    const ageMs =
      measured === null
        ? Math.abs(Date.now() - instant.at)
        : Math.max(Date.now() - measured.wall, performance.now() - measured.monotonic);
    return {
      ...held,
      instant: { source: instant.source, ageMs: Math.ceil(ageMs), isMeasured: measured !== null },
    };
  }

  /** Returns whether the mirror continues from the writer's token. If not, its index describes all that it has. */
  async resumeFrom(token: string, signal: AbortSignal): Promise<boolean> {
    await this.apply();
    if (!(await this.files.call('facts')).isChecked) await this.#check(signal);
    const { through } = this.record;
    const batch = this.batches.stored.find((each) => each.token === token && each.number >= through);
    await this.batches.discardAfter(batch?.number ?? through);
    if (batch !== undefined) return true;
    await this.#applyAfterReaders(signal);
    return (await this.files.call('facts')).token === token;
  }

  /** Applies the batches that are due, unless the folder is being read. */
  apply(purpose: keyof typeof PROBED = 'round'): Promise<void> {
    return this.#inOrder(() => this.#applyDue(PROBED[purpose]));
  }

  /** Holds the folder still until the result is aborted. */
  addReader(purpose: keyof typeof PROBED): Promise<AbortController> {
    return this.#inOrder(async () => {
      await this.#applyDue(PROBED[purpose]);
      this.mustHaveInstant();
      const reader = new AbortController();
      this.#readers.add(reader);
      reader.signal.addEventListener('abort', () => this.#readers.delete(reader));
      return reader;
    });
  }

  readonly verify: Ask = (request) =>
    this.#inOrder(async () => {
      await this.#applyDue(0);
      const reply = await this.files.call('verify', request);
      await this.#recordDamage();
      return reply as never;
    });

  /** Verifies all names, and the contents that a backup will read. The caller holds the folder still. */
  async mustBeWhole(scope: BackupScope, signal: AbortSignal): Promise<void> {
    for (let from: Spot | null = WALK_START; from !== null; signal.throwIfAborted()) {
      const request: Inspection = { do: 'inspect', from, scope, ...FAST };
      from = (await this.verify(request)).next;
    }
    const [damage] = await this.verify({ do: 'list', after: LIST_START });
    if (damage === undefined) return;
    throw new PlatformError(
      'unavailable',
      `The live copy has a damaged file: ${JSON.stringify(damage.path)}`,
      {
        hint: 'Until it is mended, backups read the volume itself. See `kith doctor`',
      },
    );
  }

  /** Makes the next connection compare the files with the index. The mirror keeps its instant. False while it is being read. */
  distrust(): Promise<boolean> {
    return this.#inOrder(async () => {
      if (this.#readers.size > 0) return false;
      await this.#applyDue(0);
      await this.files.call('distrust');
      return true;
    });
  }

  mustHaveInstant(): void {
    if (this.record.instant === null)
      throw new PlatformError('unavailable', 'The live copy is not complete yet');
  }

  async endFeed(): Promise<void> {
    const { feeder } = this;
    feeder?.wire.refuse(new PlatformError('unavailable', 'The receiving host has ended the copying'));
    await feeder?.ended;
  }

  async endUse(): Promise<void> {
    await this.endFeed();
    for (const reader of this.#readers)
      reader.abort(new PlatformError('unavailable', 'The live copy was taken away while it was being read'));
  }

  closeFiles(): Promise<void> {
    return this.#inOrder(async () => this.#files?.close());
  }

  async #recordDamage(): Promise<void> {
    const isDamaged = await this.files.call('hasDamage');
    if (isDamaged !== (this.record.isDamaged ?? false))
      await this.#parts.records.update([[this.volume, { isDamaged }]]);
  }

  #inOrder<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#applied.then(work);
    this.#applied = result.catch(() => undefined);
    return result;
  }

  async #applyAfterReaders(signal: AbortSignal): Promise<void> {
    while (this.batches.stored.length > 0) {
      await pause(READERS_POLL_MS, signal);
      signal.throwIfAborted();
      await this.apply();
    }
  }

  async #applyDue(probed: number): Promise<void> {
    if (this.#readers.size > 0) return;
    const { through } = this.record;
    try {
      for (const batch of this.batches.stored.filter(({ number }) => number <= through)) {
        this.#parts.closing.throwIfAborted();
        await this.files.call('apply', this.batches.path(batch), batch.token);
        await this.batches.remove(batch);
        if (this.record.isDamaged === true) await this.#recordDamage();
      }
      if (this.record.instant !== null && probed > 0) await this.files.call('probe', probed);
    } catch (error) {
      if (hasCode(error, [...DAMAGE, ...MISFIT])) await this.#giveUpInstant(error);
      throw error;
    }
  }

  /** The next connection compares the files and repairs them. */
  async #giveUpInstant(error: unknown): Promise<void> {
    this.feeder?.wire.refuse(error);
    await this.#parts.records.update([[this.volume, { instant: null }]]);
    this.#parts.onChange();
    await this.files.call('distrust');
    await this.batches.discardAfter(0);
  }

  async #check(signal: AbortSignal): Promise<void> {
    await this.batches.discardAfter(this.record.through);
    await this.#applyAfterReaders(signal);
    await this.#parts.bin.add(join(this.dir, 'stage'));
    await makeFolder(join(this.dir, 'stage'));
    await syncFolder(this.dir);
    while (!(await this.files.call('check'))) signal.throwIfAborted();
  }
}
