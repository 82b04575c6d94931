import { basename, dirname, relative, resolve } from 'node:path';
import { z } from 'zod';
import { INSTANT_TAG } from '../../../../src/data/backups/backup-names.ts';
import { withUnsettled } from '../../../../src/data/backups/unsettled-files.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { BlobId } from '../../../../src/ids.ts';
import type { StillTree } from '../../../../src/interfaces/still-trees.ts';
import type { BackupFile, UnsettledFiles } from '../../../../src/ledger/backups/backup-types.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import type { BackupParts } from '../parts.ts';
import type { BackupJob } from '../running-backups.ts';
import { backupPaths } from './backup-paths.ts';
import type { Restic } from './restic.ts';
import { removeUnrecorded } from './upkeep.ts';

const VERSION_WITH_NO_SCAN = 15;

const report = z.object({
  files_done: z.number().default(0),
  bytes_done: z.number().default(0),
  total_bytes: z.number().optional(),
  total_bytes_processed: z.number().optional(),
  total_files_processed: z.number().optional(),
});

/** With `--verbose`, restic prints such a line for each of a million files, so most are not parsed. */
const [FILE_REPORT, UNCHANGED] = ['{"message_type":"verbose_status"', '"action":"unchanged"'];
const readFile = z.object({ action: z.enum(['new', 'modified']), item: z.string() });

export type LiveFolder = {
  readonly live: string;
  readonly flags?: readonly string[];
  /** Set if a dyno could lead restic out of the folder. */
  readonly isConfined?: boolean;
  /** Gets each path that vanished or could not be read, relative to the folder. */
  readonly onUnread?: (path: string) => void;
  /** Gets each new or changed file once restic has read it, relative to the folder. */
  readonly onRead?: (path: string) => void;
};
type Parent = { readonly id: BlobId; readonly folder: string | undefined; readonly at: number | null };
export type MadeSnapshot = {
  readonly id: BlobId;
  readonly folder: string;
  readonly at: number;
  readonly bytes: number;
  readonly files: number;
  readonly unread: UnsettledFiles | undefined;
};
type Parts = BackupParts & {
  readonly restic: Restic;
  readonly repository: string;
  readonly job: BackupJob;
  readonly beforeWrite: (file: string, bytes: number) => Promise<void>;
};

/** The attempts at one snapshot. Each is the parent of the next, so a repeat reads only what has changed since. */
export class SnapshotSeries implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #written: BlobId[] = [];
  #parent: Parent | null;
  #kept: BlobId | null = null;

  constructor(parts: Parts, parent: BackupFile | null) {
    this.#parts = parts;
    this.#parent = parent && {
      id: parent.sha256,
      folder: parent.restic?.folder,
      at: parent.restic?.treeAt ?? null,
    };
  }

  /** The time of the tree that the next attempt is compared with. */
  since(): number | null {
    return this.#parent?.at ?? null;
  }

  /** @param live set if others may change the folder, so a file that cannot be read is only listed */
  async backUp(tree: StillTree, live?: LiveFolder): Promise<MadeSnapshot> {
    const { name, resticWorkspace, restic, job, beforeWrite } = this.#parts;
    const [parent, at] = [this.#parent, Math.floor(tree.at)];
    await using paths = await backupPaths(
      tree,
      live === undefined ? parent?.folder : undefined,
      resticWorkspace.temporary,
    );
    const flags = [
      `--tag=${INSTANT_TAG}${at}`,
      `--host=${name}`,
      parent === null ? '--force' : `--parent=${parent.id}`,
      ...(tree.ignoresCtime === true ? ['--ignore-ctime'] : []),
      ...(tree.bytes !== undefined && restic.version >= VERSION_WITH_NO_SCAN ? ['--no-scan'] : []),
      ...(live?.flags ?? []),
      ...(live?.onRead === undefined ? [] : ['--verbose']),
    ];
    const seen: { id?: BlobId; bytes?: number; files?: number; progress?: number; unread?: UnsettledFiles } =
      {};
    const onUnread = (path: string): void => {
      const inside = relative(tree.folder, resolve(dirname(tree.folder), path));
      seen.unread = withUnsettled(seen.unread, inside);
      live?.onUnread?.(inside);
    };
    try {
      await restic.run(['backup', '--json', ...flags, ...paths.args], {
        cwd: paths.cwd,
        signal: tree.signal,
        ...(live && { onUnread, only: live.isConfined === true ? live.live : undefined }),
        beforeWrite: (file, bytes) => {
          if (!file.startsWith('snapshots/')) return beforeWrite(file, bytes);
          // Old versions print only the start of the id.
          seen.id = basename(file) as BlobId;
          this.#written.push(seen.id);
          return beforeWrite(file, bytes);
        },
        onLine(line) {
          if (line.startsWith(FILE_REPORT)) {
            const path = line.includes(UNCHANGED)
              ? undefined
              : readFile.safeParse(jsonOrNull(line)).data?.item;
            if (path?.endsWith('/') === false) live?.onRead?.(path.slice(paths.top.length + 2));
            return true;
          }
          const { data } = report.safeParse(jsonOrNull(line));
          if (data === undefined) return false;
          const before = seen.progress;
          seen.progress = data.files_done + data.bytes_done;
          if (data.total_bytes_processed !== undefined) seen.bytes = data.total_bytes_processed;
          if (data.total_files_processed !== undefined) seen.files = data.total_files_processed;
          job.report(seen.bytes ?? data.bytes_done, seen.bytes ?? tree.bytes ?? data.total_bytes ?? null);
          return seen.progress !== before;
        },
      });
    } finally {
      // restic prints its summary once the snapshot is stored, also if that lacks some files.
      if (seen.id !== undefined && seen.bytes !== undefined)
        this.#parent = { id: seen.id, folder: paths.top, at };
    }
    const { id, bytes = 0, files = 0, unread } = seen;
    if (id === undefined) throw new PlatformError('unavailable', 'restic ended without a snapshot');
    return { id, folder: paths.top, at, bytes, files, unread };
  }

  keep(id: BlobId): void {
    this.#kept = id;
  }

  /** Removes the other snapshots. If that fails, the next backup does. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { restic, repository, log } = this.#parts;
    if (this.#written.every((id) => id === this.#kept)) return;
    await removeUnrecorded(this.#parts, repository, restic.files, repository, this.#kept).catch(
      (err: unknown) => log.warn({ repository, err }, 'failed to remove a spoiled snapshot'),
    );
  }
}
