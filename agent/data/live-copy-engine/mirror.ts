import { lstat, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { syncFolder } from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { BackupScope, HeldMirror } from '../../../src/interfaces/mirrors.ts';
import { hasCode } from '../../lib/files/system-calls.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { type Bin, makeFolder, namesOf } from '../../lib/files/disk.ts';
import type { FileThread, Remote } from './file-thread.ts';
import { MEMORY_BYTES } from './files/batch-memory.ts';
import { stampOf } from './files/inodes.ts';
import type { MirrorFiles } from './files/mirror-files.ts';
import type { HeldRecord, HeldRecords } from './held-records.ts';
import { Journal, JOURNAL_BYTES } from './journal.ts';
import { ReserveGuard } from './reserve-guard.ts';
import { needRoom, NODE_BYTES } from './room.ts';
import type { Wire } from './wire.ts';
import type { Ask, Inspection } from './verification/requests.ts';
import { LIST_START, type Spot, WALK_START } from './verification/spots.ts';
import { FAST } from './verification/verifier.ts';
import { haste, isHurried } from './haste.ts';
import { PacedFile } from '../../lib/files/paced-file.ts';

export type MirrorParts = {
  readonly records: HeldRecords;
  readonly thread: FileThread;
  readonly bin: Bin;
  readonly closing: AbortSignal;
  readonly onChange: () => void;
  readonly log: Logger;
};
/** The monotonic clock stops while a host sleeps, and the wall clock can be set back. An age is the larger of the two. */
export type Moment = { readonly wall: number; readonly monotonic: number };
export type Feeder = { readonly wire: Wire; readonly ended: Promise<void> };

/** These mean that the files differ from the index, so that a repeat cannot succeed. */
const DAMAGE = ['DAMAGED', 'ENOENT', 'ENOTDIR', 'EISDIR', 'ENOTEMPTY', 'ELOOP'];
/** Nor can it if this file system has tighter limits than the writer's. The batch would block all later ones. */
const MISFIT = ['EFBIG', 'EMLINK', 'ENAMETOOLONG', 'EILSEQ', 'EINVAL'];
const READERS_POLL_MS = 200;
const MIB = 1024 ** 2;
/** A round waits in the journal for this long at most. The limits keep the work before a failover short. */
const APPLY_AFTER_MS = 300_000;
const GIVE_UP_EVERY_MS = 3_600_000;
/** An idle mirror closes its index after this long. The file thread may end with the last index. */
const CLOSE_AFTER_MS = 60_000;
const WAITING_NODES_MAX = 1000;
/** A longer backlog stays in the journal when the agent stops. */
const STOP_MS = 5000;
/** How many names to look for, in case someone has deleted files. A whole walk would lengthen a move's downtime. */
const PROBED = { round: 20, use: 2000, verified: 0 };

export function now(): Moment {
  return { wall: Date.now(), monotonic: performance.now() };
}

/** One volume on its holder. */
export class Mirror {
  readonly volume: VolumeId;
  readonly dir: string;
  readonly journal: Journal;
  readonly reserve: ReserveGuard;
  /** The last round did not fit. */
  lacksRoom = false;
  feeder: Feeder | null = null;
  measured: Moment | null = null;
  /** When a full disk last made it give up an unfinished round. Monotonic. */
  #gaveUpAt = -Infinity;
  readonly #parts: MirrorParts;
  readonly #pacedJournal: PacedFile;
  readonly #readers = new Set<AbortController>();
  /** Of the batch that the file thread is collecting in its memory. Null while it has no such memory. */
  #collectedBytes: number | null = null;
  /** The batch from memory that is being applied. */
  #direct: Promise<void> = Promise.resolve();
  /** Batches that an agent before format 16 has left, each in a file. */
  #olderBatches: readonly string[] = [];
  /** The record still names a journal that is missing or damaged. */
  #isJournalLost = false;
  #mustApply = false;
  #timer: NodeJS.Timeout | undefined;
  #files: Remote<MirrorFiles> | null = null;
  /** When anything but `rest` last used the index. Monotonic. */
  #usedAt = 0;
  /** From when `rest` closed the index until the next probe: the stamps of the probed folders. */
  #stamps: ReadonlyMap<string, string | null> | null = null;
  readonly #inOrder = oneAtATime();

  constructor(volume: VolumeId, dir: string, parts: MirrorParts) {
    this.volume = volume;
    this.dir = dir;
    this.journal = new Journal(join(dir, 'batches'), {
      get: () => this.record.journal,
      set: (journal) => parts.records.update([[volume, { journal }]]),
    });
    this.#pacedJournal = new PacedFile(this.journal.path);
    this.reserve = new ReserveGuard(dir);
    this.#parts = parts;
  }

  /** Finds the last instant. It writes nothing. */
  async load(): Promise<void> {
    const names = await namesOf(join(this.dir, 'batches'));
    this.#olderBatches = names
      .filter((name) => /^\d+\.|^incoming$/.test(name))
      .sort((a, b) => (Number.parseInt(a, 10) || 0) - (Number.parseInt(b, 10) || 0));
    const { through, instant, journal } = this.record;
    const mark = await this.journal.load(through);
    if (mark === 'lost') {
      this.#isJournalLost = true;
      if (journal?.isOpen === true) await this.#parts.records.note(this.volume, { instant: null });
    } else if (mark !== null && instant !== null && mark.through > through)
      await this.#parts.records.note(this.volume, {
        through: mark.through,
        instant: { ...instant, at: mark.at },
      });
    this.#applyLater();
  }

  get record(): HeldRecord {
    return this.#parts.records.get(this.volume) ?? { copy: '', through: 0, instant: null };
  }

  get lastNumber(): number {
    return Math.max(this.record.through, this.journal.stored.at(-1)?.number ?? 0);
  }

  get files(): Remote<MirrorFiles> {
    this.#usedAt = performance.now();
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
      ...(this.lacksRoom && { lacksRoom: true }),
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
    if (this.#isJournalLost) await this.journal.clear();
    this.#isJournalLost = false;
    if (!(await this.files.call('facts')).isChecked) await this.#check(signal);
    const { through } = this.record;
    const batch = this.journal.stored.find((each) => each.token === token && each.number >= through);
    await this.journal.discardAfter(batch?.number ?? through);
    if (batch !== undefined) return true;
    await this.#applyAfterReaders(signal);
    return (await this.files.call('facts')).token === token;
  }

  /** Takes the next part of a batch. With no instant to protect, the batch bypasses the journal. */
  async receive(pieces: readonly Buffer[]): Promise<void> {
    const { journal } = this;
    const isDirect = this.record.instant === null && journal.stored.length + journal.incomingBytes === 0;
    const offset = this.#collectedBytes ?? 0;
    const bytes = pieces.reduce((sum, { length }) => sum + length, 0);
    if (isDirect && offset + bytes <= MEMORY_BYTES) {
      const data = Buffer.allocUnsafeSlow(bytes);
      pieces.reduce((at, piece) => at + piece.copy(data, at), 0);
      this.#collectedBytes = offset + bytes;
      // The thread may still be applying the last batch. It notices a gap before it applies this one.
      this.files.hand('collect', data, offset).catch(() => undefined);
      return;
    }
    await this.#journalCollected();
    await this.#append(Buffer.concat(pieces));
  }

  /** Ends the batch. One from memory is applied while the next arrives. */
  async store(token: string, newNodes: number): Promise<void> {
    const { journal, dir } = this;
    await this.#direct;
    const bytes = this.#collectedBytes ?? 0;
    if (bytes > 0 && (await this.reserve.fits(bytes + newNodes * NODE_BYTES))) {
      await needRoom(dir, bytes, newNodes);
      this.#collectedBytes = 0;
      const turn = Promise.withResolvers<void>();
      this.#direct = this.#inOrder(() => {
        turn.resolve();
        return this.#applyOnce(bytes, token);
      });
      this.#direct.catch((error: unknown) => this.feeder?.wire.refuse(error));
      // The next batch must not reach the thread before this call.
      return turn.promise;
    }
    await this.#journalCollected();
    const nodes = journal.stored.reduce((sum, batch) => sum + batch.newNodes, newNodes);
    const isAmple = await needRoom(dir, journal.incomingBytes, nodes);
    const batch = await journal.store({ number: this.lastNumber + 1, token, newNodes });
    this.#mustApply ||=
      !isAmple ||
      nodes > WAITING_NODES_MAX ||
      journal.bytes >= JOURNAL_BYTES ||
      !(await this.#inOrder(() => this.#orGiveUp(() => this.files.call('canWait', journal.path, batch))));
  }

  /** Throws if the batches that are about to become due would grow the mirror into the disk's reserve. */
  async mustKeepReserve(): Promise<void> {
    const { journal } = this;
    const { through } = this.record;
    if (this.lastNumber === through) return;
    const nodes = journal.stored.reduce((sum, batch) => sum + batch.newNodes, 0);
    const growthUpTo = (last: number): Promise<number> =>
      this.files.call(
        'growth',
        journal.path,
        journal.stored.filter(({ number }) => number <= last),
      );
    await this.reserve.mustAccept(journal.bytes, nodes * NODE_BYTES, () =>
      this.#inOrder(() =>
        this.#orGiveUp(async () => (await growthUpTo(Infinity)) - (await growthUpTo(through))),
      ),
    );
  }

  /**
   * Frees the space of a round that does not fit. The writer must then compare all files, so a round within the
   * journal's allocated part is seldom dropped.
   */
  async giveUpRound(): Promise<void> {
    const { journal } = this;
    const { through } = this.record;
    this.lacksRoom = true;
    const bytes = journal.stored.reduce(
      (sum, batch) => sum + (batch.number > through ? batch.bytes : 0),
      journal.incomingBytes,
    );
    if (bytes > JOURNAL_BYTES) await this.reserve.delayRetry(bytes);
    else if (this.lastNumber === through || performance.now() - this.#gaveUpAt < GIVE_UP_EVERY_MS) return;
    this.#gaveUpAt = performance.now();
    await journal.discardAfter(through);
  }

  /** Makes all that was stored durable, ahead of a change of the record. */
  async sync(isInstant: boolean): Promise<void> {
    if (isInstant) {
      await this.#direct;
      if ((this.#collectedBytes ?? 0) > 0) throw new Error('A batch is incomplete');
      await this.#freeCollected();
    }
    await this.journal.sync(null);
    this.#pacedJournal.noteSync(isInstant);
    if (isInstant && this.lastNumber > this.record.through) await this.journal.setOpen(true);
  }

  /** Moves the instant to the last batch, with one sync. It takes a turn, so it never revives an instant that is given up. */
  advance(instant: NonNullable<HeldRecord['instant']>): Promise<void> {
    return this.#inOrder(async () => {
      this.mustHaveInstant();
      const through = this.lastNumber;
      await this.journal.setOpen(true);
      await this.journal.sync({ through, at: instant.at });
      this.#pacedJournal.noteSync(true);
      await this.#parts.records.note(this.volume, { through, instant });
    });
  }

  /** After a `confirm`: applies the batches that are due, now or later. */
  async settle(isInstant: boolean): Promise<void> {
    const { instant, isDamaged } = this.record;
    if (!isInstant && (instant !== null || !this.#hasDue())) return;
    this.#applyLater();
    if (this.#mustApply || instant === null || isDamaged === true) return this.apply();
    await this.#inOrder(async () => {
      // Other programs may be filling the disk, and a failover could not apply the journal on a full one.
      if (this.#hasDue() && !(await needRoom(this.dir, 0, 0).catch(() => false))) await this.#applyDue(0);
      await this.#orGiveUp(() =>
        this.#probe(PROBED.round).catch(async (error: unknown) => {
          // A damaged mirror may still become kept data, so its files get the rounds before it is given up.
          if (hasCode(error, DAMAGE)) await this.#applyDue(0);
          throw error;
        }),
      );
    });
  }

  /** What `settle` does after a round, for a heartbeat. Deleting a name changes its folder's stamp, so that needs no index. */
  async rest(): Promise<void> {
    const { feeder } = this;
    const isClosed = this.#files?.isClosed() === true && this.#isIdle();
    if (isClosed && this.#stamps !== null && (await haveStamps(this.#stamps))) return;
    // The mirror may have been taken meanwhile.
    feeder?.wire.signal.throwIfAborted();
    const usedAt = this.#usedAt;
    await this.settle(true);
    this.#usedAt = usedAt;
    if (performance.now() - usedAt >= CLOSE_AFTER_MS) await this.#inOrder(() => this.#closeIndex(feeder));
  }

  /** Drops the batch that was arriving when its connection ended. */
  async abandon(): Promise<void> {
    await this.#direct.catch(() => undefined);
    this.#direct = Promise.resolve();
    await this.#freeCollected();
    this.#pacedJournal.noteSync(true);
    await this.journal.discardAfter(Infinity);
  }

  /** Leaves the files at the last instant. */
  stop(): Promise<void> {
    return this.#inOrder(async () => {
      if (this.#hasDue()) await this.#applyDue(0, AbortSignal.timeout(STOP_MS));
      if (!this.#isJournalLost && !this.#hasDue()) await this.journal.setOpen(false);
    });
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
      this.#stamps = null;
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
    this.#endReaders('taken away');
  }

  closeFiles(): Promise<void> {
    return this.#inOrder(async () => {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      await this.journal.close();
      await this.#files?.close();
    });
  }

  #isIdle(): boolean {
    const { journal, record } = this;
    const isWhole = record.instant !== null && record.isDamaged !== true;
    return isWhole && journal.stored.length + journal.incomingBytes + this.#readers.size === 0;
  }

  /** Only while that feeder lasts, because a new one uses the index out of turn. */
  async #closeIndex(feeder: Feeder | null): Promise<void> {
    const mayClose = (): boolean => feeder?.wire.signal.aborted === false && this.#isIdle();
    if (!mayClose() || !(await this.files.call('facts')).isChecked) return;
    const stamps = await this.files.call('probedFolders', PROBED.round);
    await this.#orGiveUp(() => this.#probe(PROBED.round));
    if (!(await haveStamps(stamps)) || !mayClose()) return;
    this.#stamps = stamps;
    await this.#files?.close();
  }

  #endReaders(why: string): void {
    for (const reader of this.#readers)
      reader.abort(new PlatformError('unavailable', `The live copy was ${why} while it was being read`));
  }

  async #recordDamage(): Promise<void> {
    const isDamaged = await this.files.call('hasDamage');
    if (isDamaged !== (this.record.isDamaged ?? false))
      await this.#parts.records.update([[this.volume, { isDamaged }]]);
  }

  async #applyAfterReaders(signal: AbortSignal): Promise<void> {
    while (this.journal.stored.length > 0) {
      await pause(READERS_POLL_MS, signal);
      signal.throwIfAborted();
      await this.apply();
    }
  }

  async #journalCollected(): Promise<void> {
    const bytes = this.#collectedBytes ?? 0;
    if (bytes === 0) return;
    this.#collectedBytes = 0;
    await this.#append(Buffer.from((await this.files.call('takeCollected', bytes)).buffer));
  }

  async #append(data: Buffer): Promise<void> {
    const before = this.journal.incomingBytes;
    if (Math.floor(before / MIB) !== Math.floor((before + data.length) / MIB)) {
      await this.reserve.mustStage(this.journal.bytes + before + data.length);
      await needRoom(this.dir, before + data.length, 0);
    }
    if (isHurried(haste)) return this.journal.append(data, this.record.through);
    try {
      for await (const slice of this.#pacedJournal.slices(data))
        await this.journal.append(slice, this.record.through);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).syscall === 'fdatasync') await this.journal.discardUnsynced();
      throw error;
    }
  }

  #hasDue(): boolean {
    return (this.journal.stored[0]?.number ?? Infinity) <= this.record.through;
  }

  #applyLater(): void {
    if (this.#timer !== undefined || !this.#hasDue()) return;
    const timer = setTimeout(() => {
      // The next round repeats a failed attempt, and tells the writer why it fails.
      this.#mustApply = true;
      void this.#inOrder(async () => {
        if (this.#timer !== timer) return;
        this.#timer = undefined;
        await this.#applyDue(0).finally(() => this.#applyLater());
      }).catch(() => undefined);
    }, APPLY_AFTER_MS).unref();
    this.#timer = timer;
  }

  async #freeCollected(): Promise<void> {
    const isHeld = this.#collectedBytes !== null && this.#files?.isClosed() === false;
    this.#collectedBytes = null;
    if (isHeld) await this.files.call('freeCollected');
  }

  #applyOnce(bytes: number, token: string): Promise<void> {
    return this.#orGiveUp(async () => {
      await this.files.call('applyOnce', bytes, token, haste);
      if (this.record.isDamaged === true) await this.#recordDamage();
    });
  }

  async #applyDue(probed: number, signal: AbortSignal = this.#parts.closing): Promise<void> {
    if (this.#readers.size > 0) return;
    const { journal } = this;
    await this.#orGiveUp(async () => {
      await this.#applyOlderBatches(signal);
      while (this.#hasDue()) {
        signal.throwIfAborted();
        const due = journal.stored.filter(({ number }) => number <= this.record.through);
        // Damage in the last round passes for a torn write, which must not undo a round that has touched the files.
        await this.#parts.records.saveNotes();
        const count = await this.files.call('apply', journal.path, due, haste);
        const unusedBytes = await journal.release(due[count - 1]?.number ?? 0);
        if (unusedBytes > JOURNAL_BYTES) await this.files.call('free', journal.path, unusedBytes);
        if (this.record.isDamaged === true) await this.#recordDamage();
      }
      clearTimeout(this.#timer);
      this.#timer = undefined;
      this.#mustApply &&= journal.stored.length > 0;
      await this.#probe(probed);
    });
  }

  /** An applied batch must not come back after a power cut, once the next has begun. Unconfirmed ones are dropped. */
  async #applyOlderBatches(signal: AbortSignal): Promise<void> {
    for (const name of this.#olderBatches) {
      signal.throwIfAborted();
      const [path, [number, token = '']] = [join(this.dir, 'batches', name), name.split('.')];
      if (Number(number) <= this.record.through)
        await this.files.call('apply', path, [{ token, offset: 0, bytes: (await stat(path)).size }]);
      await this.#removeOlderBatch(name);
    }
  }

  async #removeOlderBatch(name: string): Promise<void> {
    await rm(join(this.dir, 'batches', name), { force: true });
    await syncFolder(join(this.dir, 'batches'));
    this.#olderBatches = this.#olderBatches.filter((each) => each !== name);
  }

  async #probe(count: number): Promise<void> {
    if (this.record.instant === null || count === 0 || this.#readers.size > 0) return;
    // An index that was deleted together with the files would miss none of them.
    if (this.#stamps !== null && !(await haveStamps(this.#stamps))) await this.files.call('mustBeChecked');
    this.#stamps = null;
    await this.files.call('probe', count);
  }

  async #orGiveUp<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (hasCode(error, [...DAMAGE, ...MISFIT])) await this.#giveUpInstant(error);
      throw error;
    }
  }

  /** The next connection compares the files and repairs them. */
  async #giveUpInstant(error: unknown): Promise<void> {
    this.feeder?.wire.refuse(error);
    // Without an instant, batches go straight into the files.
    this.#endReaders('found damaged');
    await this.#parts.records.update([[this.volume, { instant: null }]]);
    this.#parts.onChange();
    await this.files.call('distrust');
    await this.journal.clear();
    for (const name of this.#olderBatches.toReversed()) await this.#removeOlderBatch(name);
  }

  async #check(signal: AbortSignal): Promise<void> {
    await this.journal.discardAfter(this.record.through);
    await this.#applyAfterReaders(signal);
    await this.#parts.bin.add(join(this.dir, 'stage'));
    await makeFolder(join(this.dir, 'stage'));
    await syncFolder(this.dir);
    while (!(await this.files.call('check'))) signal.throwIfAborted();
  }
}

async function haveStamps(stamps: ReadonlyMap<string, string | null>): Promise<boolean> {
  for (const [path, stamp] of stamps)
    if ((await lstat(path, { bigint: true }).then(stampOf, () => '')) !== stamp) return false;
  return true;
}
