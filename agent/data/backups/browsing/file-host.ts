import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Duplex, PassThrough, Readable } from 'node:stream';
import { getSystemErrorMap } from 'node:util';
import { mustFindApp } from '../../../../src/api/app.ts';
import { mustFindVolume } from '../../../../src/api/data/volume.ts';
import {
  type BackupSource,
  type DiskSource,
  type FileSource,
  findFileSource,
} from '../../../../src/api/files/file-sources.ts';
import type { FileChangeResource, FileDeletionResource } from '../../../../src/api/files/file-types.ts';
import type { RawEntry } from '../../../../src/api/files/folder-page.ts';
import { type NameMatcher, nameMatcher } from '../../../../src/api/files/name-matcher.ts';
import { rawOf, shownOf } from '../../../../src/api/files/raw-path.ts';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import type { FileContent, Upload, VolumeAccess } from '../../../../src/interfaces/file-browser.ts';
import type { FillFolder, VolumeRef } from '../../../../src/interfaces/volumes.ts';
import { failsOver } from '../../../../src/ledger/volumes/holders.ts';
import { PROMISE_MS } from '../../../../src/lib/limits/lease-waits.ts';
import { whyUnwritable } from '../../../../src/data/volumes/why-unwritable.ts';
import { unpackArchive } from '../../lib/volume-tar.ts';
import { isNoSpace } from '../../../lib/files/no-space.ts';
import { formatReply, type Outcome } from '../../../lib/peer-service/reply-line.ts';
import type { StreamReply } from '../../../lib/peer-service/serve.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { failWhenStalled } from '../../../lib/waiting/stall.ts';
import { downloadCopy } from '../copies/download-copy.ts';
import { readCopy } from '../copies/read-copy.ts';
import { filesOf, pathOf, pathsWith } from '../copies/unpack-copy.ts';
import { type BackupParts, presentOf } from '../parts.ts';
import { BackupListings } from './backup-listings.ts';
import { listFolder, packEntry, pin, readEntry } from './disk-files.ts';
import { type FileRequest, type FindReply, LIST_MS, SILENCE_MS } from './file-service.ts';
import { collectMatches, findOnDisk, lookUp, type OnFound } from './find-entries.ts';
import { deleteEntry, renameEntry, undeleteEntry } from './move-entry.ts';
import { mustStandAlone } from '../../lib/must-stand-alone.ts';
import { isWrapper } from './trash-wrappers.ts';
import { arrived } from '../arrived.ts';
import { addMissing, mustAccept, type WriteTarget, writeUpload } from './write-file.ts';

export type BrowserParts = BackupParts & { readonly volumeAccess: VolumeAccess };
type Pack = (source: DiskSource, path: string) => Promise<Readable>;

/** Outlasts the time for which a restarted voter abstains. */
const LEASE_WAIT_MS = PROMISE_MS + 5_000;
/** Each keeps its unpacked files on the disk until it ends. */
const DOWNLOADS_MAX = 4;

/** Answers the file browser's requests on the host that has the files. */
export class FileHost {
  readonly #parts: BrowserParts;
  readonly #pack: Pack;
  readonly #listings: BackupListings;
  /** Each may run restic, which needs about 100 MB. */
  readonly #backupTurns = new Semaphore(2);
  /** Leaves threads for the agent's other file work. */
  readonly #diskTurns = new Semaphore(2);
  /** A long search must not hold up the listing of folders. */
  readonly #walkTurns = new Semaphore(2);
  #downloads = 0;

  constructor(parts: BrowserParts, pack: Pack) {
    this.#parts = parts;
    this.#pack = pack;
    this.#listings = new BackupListings(parts);
  }

  answer(asked: FileRequest): Promise<StreamReply<unknown>> {
    return this.#answer(asked).catch((error: unknown) => Promise.reject(this.#explain(error)));
  }

  async #answer(asked: FileRequest): Promise<StreamReply<unknown>> {
    const source = await this.#find(asked.source);
    if (asked.do === 'restore') return { reply: await this.#restore(source, asked.path, asked.into) };
    if (asked.do === 'find')
      return { reply: await this.#search(source, nameMatcher(asked.name), asked.withinMs) };
    const signal = AbortSignal.any([this.#parts.closing, AbortSignal.timeout(LIST_MS)]);
    if (asked.do === 'list')
      return {
        reply: await (source.kind === 'backup'
          ? this.#backupTurns.run(signal, () => this.#listings.list(source, asked, signal))
          : this.#diskTurns.run(signal, () => listFolder(this.#rootOf(source), asked, signal))),
      };
    if (asked.do === 'read') {
      const { out, ...reply } = await (source.kind === 'backup'
        ? this.#backupTurns.run(signal, () => this.#readBackup(source, asked.path))
        : readEntry(this.#rootOf(source), asked.path));
      return { reply, out };
    }
    if (source.kind === 'backup') throw new PlatformError('bad_request', `Cannot ${asked.do} a backup`);
    if (asked.do === 'write') return { reply: null, both: await this.#write(source, asked) };
    if (asked.do === 'lookUp') return { reply: await lookUp(this.#rootOf(source), asked.paths) };
    if (asked.do === 'rename')
      return { reply: await this.#move(source, (target) => renameEntry(target, asked.path, asked.to)) };
    if (asked.do === 'delete') return { reply: await this.#delete(source, asked.path) };
    if (asked.do === 'undelete') return { reply: await this.#undelete(source, asked.path, signal) };
    // Its folders lack the files that did not change, which a restore of a folder would remove.
    if (source.kind === 'unclear') await (await pin(this.#rootOf(source), asked.path, ['file'])).close();
    if (source.kind === 'replaced') await mustBeComplete(this.#rootOf(source), asked.path, signal);
    return { reply: null, out: await packEntry(this.#rootOf(source), asked.path) };
  }

  async #search(source: FileSource, matches: NameMatcher, withinMs: number): Promise<FindReply> {
    const late = new AbortController();
    using cleanup = new DisposableStack();
    cleanup.use(setTimeout(() => late.abort(), withinMs));
    return await collectMatches(
      (onFound, signal) =>
        source.kind === 'backup'
          ? this.#backupTurns.run(signal, () => this.#listings.find(source, matches, onFound, signal))
          : this.#walk(source, matches, onFound, signal),
      AbortSignal.any([this.#parts.closing, late.signal]),
      (error) => this.#explain(error).message,
    );
  }

  /** Leaves out the folders that cannot be restored, because the source has only some of their files. */
  #walk(source: DiskSource, matches: NameMatcher, onFound: OnFound, signal: AbortSignal): Promise<void> {
    const [root, isReplaced] = [this.#rootOf(source), source.kind === 'replaced'];
    const onEntry = async (entry: RawEntry): Promise<void> => {
      const isPartial =
        entry.type === 'folder' &&
        (source.kind === 'unclear' || (isReplaced && (await isWrapper(root, entry.name, signal))));
      if (!isPartial) onFound(entry);
    };
    // Deleted files are few and the likeliest find, so they do not queue behind whole volumes.
    return (isReplaced ? this.#diskTurns : this.#walkTurns).run(signal, () =>
      findOnDisk(root, matches, onEntry, signal),
    );
  }

  async #delete(live: DiskSource, path: string): Promise<FileDeletionResource> {
    const { volumeAccess, localPeer } = this.#parts;
    const trash = volumeAccess.replacedPath(live.volume);
    const change = await this.#move(live, (target) => deleteEntry(target, path, trash));
    return { ...change, trash: `trash.${localPeer.self}.${basename(trash)}` };
  }

  async #undelete(trash: DiskSource, path: string, signal: AbortSignal): Promise<FileChangeResource> {
    const live = await this.#find(`volume.${trash.volume}`);
    assert(live.kind === 'volume');
    if (live.peer !== trash.peer)
      throw new PlatformError('conflict', `Volume "${live.name}" has moved to another host`, {
        hint: 'Search for the file, and restore it',
      });
    await mustBeComplete(this.#rootOf(trash), path, signal);
    return this.#move(live, (target) => undeleteEntry(target, path, this.#rootOf(trash)));
  }

  async #move(live: DiskSource, move: (target: WriteTarget) => Promise<void>): Promise<FileChangeResource> {
    await this.#untilLeased(live);
    return this.#change({ app: live.app.id, volume: live.volume }, () => move(this.#targetOf(live)));
  }

  async #readBackup({ copy, volume }: BackupSource, path: string): Promise<FileContent> {
    if (this.#downloads === DOWNLOADS_MAX)
      throw new PlatformError(
        'rate_limit',
        `"${this.#parts.name}" is already sending ${DOWNLOADS_MAX} downloads from backups`,
        { hint: 'Wait until one has ended' },
      );
    let isArchive = path === '';
    const chunks = isArchive
      ? readCopy(this.#parts, copy, volume)
      : downloadCopy(this.#parts, copy, { volume, path: shownOf(path), onPacking: () => (isArchive = true) });
    // The reader sees a later error.
    const out = Readable.from(chunks, { objectMode: false }).on('error', () => undefined);
    this.#downloads += 1;
    out.once('close', () => (this.#downloads -= 1));
    await once(out, 'readable');
    return { isArchive, bytes: null, out };
  }

  async #write(source: DiskSource, upload: Upload): Promise<Duplex> {
    const target = this.#targetOf(source);
    await this.#untilLeased(source);
    await mustAccept(target, upload);
    const [input, output] = [new PassThrough(), new PassThrough()];
    // A failed write destroys its source, but the channel must still carry the reason.
    const body = input.pipe(new PassThrough()).on('error', () => undefined);
    input.on('error', (error) => body.destroy(error));
    const end = (outcome: Outcome): void => void output.end(formatReply('wrapped', outcome));
    this.#change({ app: source.app.id, volume: source.volume }, async () => {
      await using scratch = await this.#parts.volumes.restores.scratch();
      await writeUpload(target, upload, failWhenStalled(SILENCE_MS)(body), scratch.path);
    }).then(
      (value) => end({ value }),
      (error: unknown) => end({ error: this.#explain(error).toRecord() }),
    );
    return Duplex.from({ writable: input, readable: output }).on('error', () => undefined);
  }

  /** The lease comes a moment after failover is turned on, which the policy may do at any time. */
  async #untilLeased(source: DiskSource): Promise<void> {
    const { localPeer, volumeAccess, closing } = this.#parts;
    const isSettled = (): boolean => {
      const app = localPeer.view().apps.get(source.app.id);
      const volume = app?.volumes.get(source.volume);
      if (app === undefined || volume === undefined || !failsOver(volume)) return true;
      const { copy } = volume.place;
      const wouldLeaseHelp =
        whyUnwritable({ app, volume }, { self: localPeer.self, copy, hasLease: true }) === null;
      return !wouldLeaseHelp || volumeAccess.hasLease(volume.id, copy);
    };
    await localPeer.when(isSettled, { withinMs: LEASE_WAIT_MS, signal: closing });
  }

  #targetOf(source: DiskSource): WriteTarget {
    const { localPeer, volumeAccess } = this.#parts;
    const root = this.#rootOf(source);
    const copy = source.folder.slice(source.volume.length + 1);
    return {
      root,
      trash: () => volumeAccess.replacedPath(source.volume),
      whileThawed: (work) => volumeAccess.whileThawed(root, work),
      mustBeWriter() {
        const app = mustFindApp(localPeer.view(), source.app.id);
        const volume = mustFindVolume(app, source.volume);
        const why = whyUnwritable(
          { app, volume },
          { self: localPeer.self, copy, hasLease: volumeAccess.hasLease(volume.id, copy) },
        );
        if (why === null) return;
        throw new PlatformError('conflict', `Cannot write to volume "${volume.name}": ${why}`, {
          hint: `Try again when \`kith volumes:info ${volume.name} -a ${app.name}\` shows that it is ready`,
        });
      },
    };
  }

  async #restore(source: FileSource, path: string | null, into: VolumeRef): Promise<FileChangeResource> {
    const { restores } = this.#parts.volumes;
    const live = await this.#find(`volume.${into.volume}`);
    assert(live.kind === 'volume');
    if (path !== null) await this.#untilLeased(live);
    // Spares the fetch. `replacePaths` checks again.
    if (path !== null) await mustStandAlone(this.#rootOf(live), path);
    return this.#change(into, () =>
      path === null
        ? restores.replaceAll(into, source.id, this.#allOf(source))
        : restores.replacePaths(into, `${source.id} ${path}`, this.#partOf(source, path), (staged, paths) =>
            addMissing(this.#targetOf(live), staged, paths),
          ),
    );
  }

  #allOf(source: FileSource): FillFolder {
    return source.kind === 'backup'
      ? filesOf(this.#parts, source.copy, source.volume)
      : this.#fetched(source, '');
  }

  #partOf(source: FileSource, path: string): FillFolder<readonly string[]> {
    if (source.kind === 'backup') return pathOf(this.#parts, source.copy, source.volume, path);
    return async (dir, onBytes) => {
      const parent = dirname(join(dir, path));
      await mkdir(parent, { recursive: true });
      await this.#fetched(source, path)(parent, onBytes);
      return pathsWith(dir, path);
    };
  }

  #fetched(source: DiskSource, path: string): FillFolder {
    return async (dir, onBytes) => {
      const archive = await this.#pack(source, rawOf(path));
      await unpackArchive(failWhenStalled(LIST_MS)(archive), dir, onBytes).finally(() => archive.destroy());
    };
  }

  async #change(ref: VolumeRef, change: () => Promise<void>): Promise<FileChangeResource> {
    const { changeAndMirror } = await import('../copies/restore-volume.ts');
    const isSafe = await changeAndMirror(this.#parts, ref, change);
    return { warnings: isSafe ? [] : ['The live copy does not have this change yet'] };
  }

  #find(id: string): Promise<FileSource> {
    const parts = this.#parts;
    return arrived(parts, () => findFileSource(parts.localPeer.view(), presentOf(parts), id));
  }

  #rootOf({ folder }: DiskSource): string {
    return join(this.#parts.dir.path, 'volumes', folder);
  }

  #explain(cause: unknown): PlatformError {
    if (cause instanceof PlatformError) return cause;
    const { name, log } = this.#parts;
    log.warn({ err: cause }, 'failed to access files');
    // Node's own message would name a path in /proc.
    const reason =
      getSystemErrorMap().get((cause as NodeJS.ErrnoException).errno ?? 0)?.[1] ?? messageOf(cause);
    return new PlatformError(
      isNoSpace(cause) ? 'disk_full' : 'conflict',
      `Cannot access the files on "${name}": ${reason}`,
      { cause },
    );
  }
}

async function mustBeComplete(root: string, path: string, signal: AbortSignal): Promise<void> {
  if (!(await isWrapper(root, path, signal))) return;
  throw new PlatformError('conflict', 'This folder has only the files that were replaced or deleted', {
    hint: 'Open it, and restore what is inside',
  });
}
