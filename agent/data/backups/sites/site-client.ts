import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { type BackOff, backOffMs } from '../../../../src/back-off.ts';
import { type ErrorCode, messageOf, PlatformError } from '../../../../src/errors.ts';
import { mustFindBackupSite, isOfficeTarget } from '../../../../src/ledger/backups/backup-sites.ts';
import { FAULT_LENGTH_MAX, usageShape } from '../../../../src/api/sites/usage-part.ts';
import type { BackupUsage } from '../../../../src/data/backup-sites/usage-types.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { plainLine } from '../../../../src/lib/text/plain-text.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { inParts } from '../in-parts.ts';
import type { BackupParts, Chunks } from '../parts.ts';
import {
  type BackupStorage,
  type ByteRange,
  type Content,
  type Folder,
  type ListedFile,
  type TargetState,
  FILE_ID,
} from '../storage.ts';
import {
  exchange,
  FILE_SERVICE,
  type FileRequest,
  PIECE_BYTES,
  OFFICE_FILE_SERVICE,
} from './file-service.ts';
import { parseListing } from './parse-listing.ts';
import { OFFICE_BACKUP_PART } from '../../../../src/api/sites/office-backup.ts';
import { sendPaced } from './paced-body.ts';
import { fallsShort, knownArchives, timeAfter } from '../../../../src/data/backup-sites/newest-backup.ts';
import { officeSchedule } from '../../../../src/data/backup-sites/office-schedule.ts';
import { OFFICE_FULL_HINT } from '../../../../src/data/backup-sites/quota.ts';

/** Outlasts the restart of a router or of the box, and ends before restic's lock counts as stale. */
const OUTAGE_MS = 15 * 60_000;
const RETRY: BackOff = { firstMs: 250, maxMs: 15_000 };
const DISCARD_MS = 10_000;
const FINAL: readonly ErrorCode[] = ['not_found', 'disk_full', 'conflict', 'gone', 'bad_request'];

const NAME = /^kith-[\w.-]{1,240}$/;

type Parts = Pick<BackupParts, 'localPeer' | 'siteLinks' | 'log'>;

/** A backup site as its office sees it. Work fails at once if the site is away, but work that has begun waits for it. */
export class SiteClient implements BackupStorage {
  readonly #parts: Parts;
  readonly #site: string;
  readonly #signal: AbortSignal;
  #hasBegun = false;

  constructor(parts: Parts, site: string, signal: AbortSignal) {
    this.#parts = parts;
    this.#site = site;
    this.#signal = signal;
  }

  async prepare(): ReturnType<BackupStorage['prepare']> {
    await this.#send({ do: 'prepare' });
    return { isVersioned: false };
  }

  async check(): Promise<TargetState> {
    this.#mustFitBudget(0);
    await this.mustNotDisplace();
    return { roomBytes: (await this.usage()).roomBytes, isVersioned: false };
  }

  /** Rejects on an old copy of a site's card, while the office has a backup of newer data. */
  async mustNotDisplace(): Promise<void> {
    const view = this.#parts.localPeer.view();
    const { id, side } = mustFindBackupSite(view, this.#site);
    if (side !== 'site' || officeSchedule(view, id) === undefined) return;
    const known = knownArchives(view);
    if (!fallsShort(known, this.#parts.siteLinks.orderOf(id, OFFICE_BACKUP_PART))) return;
    if (timeAfter((await this.names()).keys()) <= timeAfter(known)) return;
    throw new PlatformError(
      'conflict',
      "Backups are on hold, because this box has older data than the office's backup",
      {
        hint: 'Replace it with a blank box, or keep its data with `kith sites:add SITE --empty`',
      },
    );
  }

  /** Continues work that began before the agent's restart. */
  async untilBack(): Promise<void> {
    this.#hasBegun = true;
    await this.usage();
  }

  usage(): Promise<BackupUsage> {
    return this.ask({ do: 'usage' }, usageShape);
  }

  async names(): Promise<ReadonlyMap<string, number>> {
    return new Map((await this.#list({ do: 'names' }, NAME)).map(({ name, size }) => [name, size]));
  }

  list(repository: string, folder: Folder): Promise<readonly ListedFile[]> {
    return this.#list({ do: 'list', repository, folder }, FILE_ID);
  }

  size(path: string): Promise<number | null> {
    return this.ask({ do: 'size', path }, z.int().min(0).nullable());
  }

  async write(path: string, chunks: Content): Promise<void> {
    const upload = randomBytes(16).toString('hex');
    let offset = 0;
    try {
      for await (const { part, isLast } of inParts(chunks, PIECE_BYTES)) {
        if (!path.includes('/locks/')) this.#mustFitBudget(part.length);
        // A channel that has failed may still hold the piece, so it gets a copy.
        await this.#send(
          { do: 'write', path, upload, offset, bytes: part.length, isLast },
          Buffer.from(part),
        );
        offset += part.length;
      }
    } catch (error) {
      await new SiteClient(this.#parts, this.#site, AbortSignal.timeout(DISCARD_MS))
        .#send({ do: 'discard', upload })
        .catch((err: unknown) =>
          this.#parts.log.info({ err }, 'left an upload for the backup site to remove'),
        );
      throw error;
    }
  }

  async *read(path: string, range: ByteRange | null = null): Chunks {
    const { start, end } = range ?? { start: 0, end: Infinity };
    for (let offset = start; offset <= end; offset += PIECE_BYTES) {
      const bytes = Math.min(PIECE_BYTES, end + 1 - offset);
      const piece = await this.#send({ do: 'read', path, offset, bytes });
      if (piece.length > 0) yield piece;
      if (piece.length < bytes) return;
    }
  }

  async remove(path: string): Promise<void> {
    await this.#send({ do: 'remove', path });
  }

  async ask<Reply>(asked: FileRequest, reply: z.ZodType<Reply>): Promise<Reply> {
    const parsed = reply.safeParse(jsonOrNull(String(await this.#send(asked))));
    if (parsed.success) return parsed.data;
    throw this.#failure(parsed.error, FINAL);
  }

  #mustFitBudget(bytes: number): void {
    const { localPeer, siteLinks } = this.#parts;
    const { id, side } = mustFindBackupSite(localPeer.view(), this.#site);
    // A restore has no schedule yet, and no budget stops it.
    if (side !== 'site' || officeSchedule(localPeer.view(), id)?.isEnded !== false) return;
    const budgetMiB = siteLinks.orderOf(id, OFFICE_BACKUP_PART)?.budgetMiB;
    if (budgetMiB == null || siteLinks.contact(id).bytesThisMonth + bytes <= budgetMiB * 1024 ** 2) return;
    throw new PlatformError(
      'conflict',
      `The link has used its sites-budget of ${budgetMiB} MiB for this month`,
    );
  }

  async #list(asked: FileRequest, name: RegExp): Promise<readonly ListedFile[]> {
    const files = parseListing(await this.#send(asked), name);
    if (files !== null) return files;
    throw this.#failure(new Error('Its list of files is invalid'), FINAL);
  }

  async #send(asked: FileRequest, body: Buffer = Buffer.alloc(0)): Promise<Buffer> {
    const { localPeer, siteLinks } = this.#parts;
    let deadline: number | null = null;
    for (let attempt = 1; ; attempt += 1) {
      this.#signal.throwIfAborted();
      const { id, side } = mustFindBackupSite(localPeer.view(), this.#site);
      // Only the site's folder may say that a file is missing. The link uses the same code for other things.
      let final: readonly ErrorCode[] = [];
      try {
        const isToOffice = side === 'site';
        const { channel } = await siteLinks.open(
          id,
          isToOffice ? OFFICE_FILE_SERVICE : FILE_SERVICE,
          asked,
          this.#signal,
        );
        final = FINAL;
        if (isToOffice && body.length > 0) await sendPaced(channel, body);
        const result = await exchange(channel, asked, isToOffice ? Buffer.alloc(0) : body);
        this.#hasBegun = true;
        return result;
      } catch (cause) {
        this.#signal.throwIfAborted();
        const error = this.#failure(cause, final);
        deadline ??= performance.now() + OUTAGE_MS;
        if (performance.now() > deadline) this.#hasBegun = false;
        if (error.code !== 'unavailable' || !this.#hasBegun) throw error;
        if (attempt === 1)
          this.#parts.log.warn({ site: this.#site, err: error }, 'waiting for the backup site');
      }
      await pause(backOffMs(RETRY, attempt, Math.random()), this.#signal);
    }
  }

  /** The site's words are untrusted. */
  #failure(cause: unknown, final: readonly ErrorCode[]): PlatformError {
    const { code, hint } = cause instanceof PlatformError ? cause : { code: null, hint: 'See `kith sites`' };
    const reason = cause instanceof z.ZodError ? 'Its answer is invalid' : messageOf(cause);
    const isOffice = isOfficeTarget({ type: 'site', name: this.#site });
    return new PlatformError(
      final.find((each) => each === code) ?? 'unavailable',
      `Cannot use ${isOffice ? "the office's disk" : `the backup site "${this.#site}"`}. ${plainLine(reason, FAULT_LENGTH_MAX)}`,
      {
        hint: isOffice && code === 'disk_full' ? OFFICE_FULL_HINT : hint && plainLine(hint, FAULT_LENGTH_MAX),
      },
    );
  }
}
