/*
 * Keeps the ledger's record of missing backups true. Each host looks at its own folders, and one host at each bucket
 * and backup site. A look may wake a disk, so regular ones are rare. The mount table and inotify cost nothing, and show
 * when another is worth it.
 */
import { type FSWatcher, watch } from 'node:fs';
import { join } from 'node:path';
import { type Mount, mountOf, parseMounts } from '../../../src/dynos/folders/mount-table.ts';
import { isOfficeTarget } from '../../../src/ledger/backups/backup-sites.ts';
import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import { hostOfTarget, locationOfRun } from '../../../src/ledger/backups/describe-backup.ts';
import { placeId } from '../../../src/ledger/backups/schedule-names.ts';
import { repositoryOfFile } from '../../../src/ledger/backups/snapshots.ts';
import { type StoredBackup, storedBackups } from '../../../src/ledger/backups/stored-backups.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';
import { anyReply } from '../../lib/peer-service/service.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { askBackupPeer } from './backup-service.ts';
import { findMissing } from './find-missing.ts';
import { helperCalls } from './folder-helper/helper-calls.ts';
import { type BackupParts, isPeerAlive } from './parts.ts';

const HOUR_MS = 3_600_000;
/** A directory may be on a disk or NAS that sleeps. */
const DIRECTORY_MS = 6 * HOUR_MS;
/** A target that has not answered. */
const AGAIN_MS = HOUR_MS / 4;
/** A folder can return without a mount. */
const AWAY_MS = 60_000;
/** After a start, mounts may come late, and apps need the disk more. */
const FIRST_MS = 90_000;
const LOOK_MS = 5 * 60_000;
/** Kith deletes a file just before its record. */
const FORGET_MS = 500;
/** Lets a deletion of many files end. */
const SETTLE_MS = 3_000;
/** Setting a watch blocks the agent until the file system answers, so shares and FUSE get none. */
const WATCHABLE = /^(?:ext[234]|xfs|btrfs|zfs|f2fs|vfat|exfat|ntfs3|tmpfs|overlay)$/;

type Place = { readonly target: BackupTarget; readonly backups: readonly StoredBackup[] };
type Sight = {
  readonly turns: Semaphore;
  /** A look that has not begun, which later requests share. */
  waiting: Promise<void> | null;
  /** By `performance.now()`. */
  dueAt: number;
  /** The folder without links, and its mount at the last look. */
  folder: { readonly path: string; readonly mount: string } | null;
  watchers: readonly FSWatcher[];
  timer?: NodeJS.Timeout;
};

export class PresenceWatch {
  readonly #parts: BackupParts;
  /** By `placeId`. */
  readonly #sights = new Map<string, Sight>();
  #known: { readonly of: unknown; readonly places: ReadonlyMap<string, Place> } | undefined;

  constructor(parts: BackupParts) {
    this.#parts = parts;
    parts.closing.addEventListener('abort', () => this.#sights.forEach(unwatch), { once: true });
  }

  /** Never rejects: a place that does not answer keeps its record. */
  async look(target: BackupTarget, withinMs: number = LOOK_MS): Promise<void> {
    const parts = this.#parts;
    const [place, host] = [placeId(target), hostOfTarget(target) ?? parts.localPeer.self];
    if (host === parts.localPeer.self) return await this.lookHere(place);
    await askBackupPeer(parts, host, { do: 'look', place }, anyReply, withinMs).catch((err: unknown) =>
      parts.log.debug({ place, err }, 'peer did not look for backups'),
    );
  }

  async lookEverywhere(withinMs: number): Promise<void> {
    await Promise.all(
      this.#places()
        .values()
        .map(({ target }) => this.look(target, withinMs)),
    );
  }

  lookHere(id: string): Promise<void> {
    if (!this.#places().has(id)) return Promise.resolve();
    const sight = this.#sightOf(id);
    const { closing, log } = this.#parts;
    sight.waiting ??= Promise.resolve()
      .then(() =>
        sight.turns.run(closing, () => {
          sight.waiting = null;
          return this.#look(id, sight);
        }),
      )
      .catch((err: unknown) => log.info({ place: id, err }, 'failed to look for backups'));
    return sight.waiting;
  }

  /** A site leaves the backups in its office alone, to spare its uplink. */
  #places(): ReadonlyMap<string, Place> {
    const view = this.#parts.localPeer.view();
    if (this.#known?.of === view.backups) return this.#known.places;
    const places = new Map<string, Place & { backups: StoredBackup[] }>();
    for (const backup of storedBackups(view)) {
      const target = locationOfRun(backup.schedule, backup.run);
      if (isOfficeTarget(target)) continue;
      const id = placeId(target);
      const place = places.get(id) ?? { target, backups: [] };
      place.backups.push(backup);
      // An ended schedule may have a bucket's former key.
      places.set(id, backup.schedule.isEnded ? place : { ...place, target });
    }
    this.#known = { of: view.backups, places };
    return places;
  }

  #sightOf(id: string): Sight {
    const sight = this.#sights.get(id) ?? {
      turns: new Semaphore(1),
      waiting: null,
      dueAt: FIRST_MS,
      folder: null,
      watchers: [],
    };
    this.#sights.set(id, sight);
    return sight;
  }

  /** Starts the looks that are due. It touches no disk itself. */
  tick(): void {
    const parts = this.#parts;
    const places = this.#places();
    for (const [id, sight] of this.#sights) if (!places.has(id) && this.#sights.delete(id)) unwatch(sight);
    const { self } = parts.localPeer;
    const isFirst = !parts.localPeer.peers().some(({ peer }) => peer < self && isPeerAlive(parts, peer));
    let mounts: readonly Mount[] | undefined;
    for (const [id, { target }] of places) {
      const host = hostOfTarget(target);
      if (host === null ? !isFirst : host !== self) continue;
      const { dueAt, folder } = this.#sightOf(id);
      const hasMoved = folder !== null && mountText((mounts ??= readMounts()), folder.path) !== folder.mount;
      if (hasMoved || performance.now() >= dueAt) void this.lookHere(id);
    }
  }

  async #look(id: string, sight: Sight): Promise<void> {
    const parts = this.#parts;
    const { localPeer, closing } = parts;
    const { target, backups = [] } = this.#places().get(id) ?? {};
    if (target === undefined) return;
    sight.dueAt = performance.now() + AGAIN_MS;
    await this.#watch(id, sight, { target, backups });
    const signal = AbortSignal.any([closing, AbortSignal.timeout(LOOK_MS)]);
    let found = await findMissing(parts, target, backups, signal);
    if (found.some((each) => backups.find(({ run }) => run.id === each.id)?.run.missing === undefined)) {
      await pause(FORGET_MS, closing);
      found = await findMissing(parts, target, this.#places().get(id)?.backups ?? [], signal);
    }
    await localPeer.command({ type: 'backup.missing', place: id, runs: found }, BY_KITH);
    const restMs = target.type === 'directory' ? DIRECTORY_MS : HOUR_MS;
    sight.dueAt = performance.now() + (found.some(({ why }) => why === 'away') ? AWAY_MS : restMs);
  }

  async #watch(id: string, sight: Sight, { target, backups }: Place): Promise<void> {
    if (target.type !== 'directory' && target.type !== 'peer') return;
    const given = target.type === 'peer' ? join(this.#parts.dir.path, 'backups') : target.path;
    const real =
      target.type === 'peer'
        ? given
        : await helperCalls(given)
            .realpath(given)
            .catch(() => null);
    const [path, mounts] = [real ?? sight.folder?.path ?? given, readMounts()];
    // An automounter unmounts an idle disk, and a look would mount it again.
    const isAutomatic = mounts.some(
      ({ fileSystem, point }) => fileSystem === 'autofs' && `${path}/`.startsWith(`${point}/`),
    );
    sight.folder = isAutomatic ? null : { path, mount: mountText(mounts, path) };
    unwatch(sight);
    if (real === null || isAutomatic || !WATCHABLE.test(mountOf(mounts, path)?.fileSystem ?? '')) return;
    if (this.#parts.closing.aborted) return;
    const repositories = new Set(backups.flatMap(({ file }) => repositoryOfFile(file) ?? []));
    const folders = ['', ...[...repositories].flatMap((name) => [name, join(name, 'snapshots')])];
    const onEvent = (event: string): void => {
      if (event !== 'rename') return;
      clearTimeout(sight.timer);
      sight.timer = setTimeout(() => void this.lookHere(id), SETTLE_MS).unref();
    };
    sight.watchers = folders.flatMap((folder) => {
      try {
        return watch(join(path, folder), { persistent: false }, onEvent).on('error', () => undefined);
      } catch {
        // The folder is gone, or the watches are used up. The regular looks remain.
        return [];
      }
    });
  }
}

function unwatch(sight: Sight): void {
  clearTimeout(sight.timer);
  for (const watcher of sight.watchers) watcher.close();
  sight.watchers = [];
}

function readMounts(): readonly Mount[] {
  return parseMounts(textOrEmpty('/proc/self/mountinfo'));
}

function mountText(mounts: readonly Mount[], path: string): string {
  const mount = mountOf(mounts, path);
  return `${mount?.device} ${mount?.point}`;
}
