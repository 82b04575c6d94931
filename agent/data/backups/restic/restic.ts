/*
 * restic runs on the host that has the files, and talks only to a server in the agent (rest-server.ts). The agent passes
 * each file on to a directory, another host or a bucket, in restic's own layout. So restic never sees a bucket's key,
 * Kith's rules for outgoing connections apply, and restic alone can still open the result.
 *
 * restic's locks keep a prune away from a backup, also during a split. The ledger says which snapshots are backups.
 */
import { dirname } from 'node:path';
import { z } from 'zod';
import { PlatformError } from '../../../../src/errors.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { resticVersion } from '../../lib/restic-version.ts';
import { type BackupParts, isReadOnly, mustBeWritable, openPassphrase } from '../parts.ts';
import { openFiles } from './open-files.ts';
import { type Repository, type RepositoryFiles, STALE_LOCK_MS } from './repository-files.ts';
import { type ServedFiles, startRestServer } from './rest-server.ts';
import { RepositoryLocked, type ResticCall, runRestic } from './run-restic.ts';
import { unlessFull } from '../../../lib/files/no-space.ts';

/** restic needs a password, but backups in a host's data directory are not sealed. The manual names this one. */
const OPEN_PASSWORD = 'kith';
/** The only time limit of a command. */
const STALL_MS = 3_600_000;
/** How long a target may fail before the command ends. */
const OUTAGE_MS = 60_000;
const RELEASE_MS = 15_000;
const VERSION_WITH_REQUEST_TIMEOUT = 18;
/** Gives up on a request after 5 minutes, which one file can take on a slow link. 0.17.0 has no flag to wait longer. */
const IMPATIENT_VERSION = 17;
/** Earlier versions can fail for as long as a damaged file is in their cache. */
const VERSION_WITH_CACHE_REPAIR = 17;

const nodeShape = z.object({
  path: z.string(),
  type: z.string(),
  size: z.number().default(0),
  mtime: z.string().default(''),
  uid: z.number().default(0),
  gid: z.number().default(0),
  mode: z.number().default(0),
  ctime: z.string().default(''),
});

export type SnapshotNode = z.infer<typeof nodeShape>;
export type StoredSnapshot = Pick<StoredBackup, 'file'> & { readonly schedule: Pick<Repository, 'target'> };
type SnapshotPlace = { readonly repository: Repository; readonly id: string; readonly folder: string };

export type RunOptions = Pick<ResticCall, 'input' | 'output'> & {
  readonly cwd?: string;
  /** Keeps restic from reading other folders than this one and its own. */
  readonly only?: string | undefined;
  readonly signal?: AbortSignal;
  /** Returns whether the line shows progress. */
  readonly onLine?: (line: string) => boolean;
  readonly onUnread?: ResticCall['onUnread'];
  /** May reject with `disk_full` to end the command. */
  readonly beforeWrite?: (file: string, bytes: number) => Promise<void>;
  readonly afterRead?: (bytes: number) => void;
};

/** Where a restic backup is. `folder` is the snapshot's top folder, which has the volume's files. */
export function locateSnapshot({ schedule, file }: StoredSnapshot): SnapshotPlace {
  const { name, passphrase, restic, sha256: id } = file;
  if (name === null || restic === undefined) throw new Error('The backup is not a restic snapshot');
  return { repository: { target: schedule.target, name, passphrase }, id, folder: restic.folder };
}

export async function mustHaveSnapshot(
  parts: BackupParts,
  backup: StoredSnapshot,
  signal: AbortSignal,
): Promise<void> {
  const { repository, id } = locateSnapshot(backup);
  if ((await openFiles(parts, repository, signal).size(`snapshots/${id}`)) === null)
    throw new PlatformError(
      'not_found',
      `The repository ${repository.name} lacks the snapshot ${id.slice(0, 8)}`,
      {
        resource: 'backup',
      },
    );
}

export async function withRestic<T>(
  parts: BackupParts,
  repository: Repository,
  signal: AbortSignal,
  work: (restic: Restic) => Promise<T>,
): Promise<T> {
  const version = await mustHaveRestic(parts);
  return parts.resticWorkspace.use(signal, () => work(new Restic(parts, repository, version, signal)));
}

/** Returns its minor version. */
export async function mustHaveRestic({ name }: BackupParts): Promise<number> {
  const version = await resticVersion();
  if (version !== null) return version;
  throw new PlatformError('unavailable', `The host "${name}" lacks restic 0.12 or newer`, {
    hint: 'Install it there: `sudo apt install restic`',
  });
}

/** Runs restic's commands on one repository. */
export class Restic {
  readonly version: number;
  readonly files: RepositoryFiles;
  /** The folder with the caches of all repositories. */
  readonly cache: string;
  readonly #parts: BackupParts;
  readonly #repository: Repository;
  readonly #signal: AbortSignal;

  constructor(parts: BackupParts, repository: Repository, version: number, signal: AbortSignal) {
    this.version = version;
    this.files = openFiles(parts, repository, signal);
    this.cache = parts.resticWorkspace.cache;
    this.#parts = parts;
    this.#repository = repository;
    this.#signal = signal;
  }

  async run(args: readonly string[], options: RunOptions = {}): Promise<void> {
    await this.#removeOwnLocks();
    if (this.version < VERSION_WITH_CACHE_REPAIR) await this.#parts.resticWorkspace.repairCache();
    try {
      await this.#runOnce(args, options);
    } catch (error) {
      if (!(error instanceof RepositoryLocked && (await this.#removeStaleLocks()))) throw error;
      await this.#runOnce(args, options);
    }
  }

  /** Reports the entries of a snapshot. Each folder comes just before its contents. */
  list(args: readonly string[], onNode: (node: SnapshotNode) => void): Promise<void> {
    return this.run(['ls', '--json', ...args], {
      onLine(line) {
        // If restic is killed in the middle of a line, `run` reports why.
        const node = nodeShape.safeParse(jsonOrNull(line)).data;
        if (node !== undefined) onNode(node);
        return true;
      },
    });
  }

  async #runOnce(args: readonly string[], options: RunOptions): Promise<void> {
    const stop = new AbortController();
    const signal = AbortSignal.any([stop.signal, this.#signal, options.signal ?? this.#signal]);
    using stall = setTimeout(
      () => stop.abort(new PlatformError('timeout', `restic ${args[0]} made no progress for an hour`)),
      STALL_MS,
    );
    const outage: { since: number | null; error: unknown } = { since: null, error: null };
    const locks: string[] = [];
    using server = await startRestServer(this.#served(options, locks, signal), (path, error) => {
      outage.error = error;
      outage.since = error === null ? null : (outage.since ?? performance.now());
      if (outage.since !== null && (isFinal(error) || performance.now() - outage.since > OUTAGE_MS))
        stop.abort(error);
      if (error === null && !path.startsWith('locks/')) stall.refresh();
    });
    const onLine = (line: string): void => {
      if (options.onLine?.(line) === true) stall.refresh();
    };
    // Few connections bound the memory, and the time that one file takes on a slow link.
    const flags = ['--option=rest.connections=2', '--cleanup-cache'];
    if (isReadOnly(this.#parts, this.#repository.target)) flags.push('--no-lock');
    if (this.version >= VERSION_WITH_REQUEST_TIMEOUT) flags.push('--stuck-request-timeout=1h');
    try {
      const { cwd, only, onUnread, input, output } = options;
      await runRestic([...args, ...flags], {
        env: this.#env(server.url),
        cwd,
        readable: only === undefined ? undefined : [only, dirname(this.#parts.resticWorkspace.cache)],
        onLine,
        onUnread,
        input,
        output,
        signal,
      });
    } catch (error) {
      throw signal.aborted ? error : (outage.error ?? error);
    } finally {
      stop.abort();
      for (const lock of locks) this.#parts.resticWorkspace.heldLocks.delete(lock);
      await this.#removeOwnLocks();
    }
  }

  #env(url: string): Record<string, string> {
    const { resticWorkspace } = this.#parts;
    const { passphrase } = this.#repository;
    return {
      RESTIC_REPOSITORY: url,
      RESTIC_PASSWORD: passphrase === null ? OPEN_PASSWORD : openPassphrase(this.#parts, passphrase),
      RESTIC_CACHE_DIR: resticWorkspace.cache,
      RESTIC_PROGRESS_FPS: '1',
      ...(this.version === IMPATIENT_VERSION && { RESTIC_FEATURES: 'backend-error-redesign=false' }),
      TMPDIR: resticWorkspace.temporary,
    };
  }

  #served({ beforeWrite, afterRead }: RunOptions, locks: string[], signal: AbortSignal): ServedFiles {
    const { resticWorkspace: workspace } = this.#parts;
    const { name } = this.#repository;
    const files = openFiles(this.#parts, this.#repository, signal);
    // The cluster can become a rehearsal during a command.
    const guard = (): void => mustBeWritable(this.#parts, this.#repository.target);
    return {
      list: (folder) => files.list(folder),
      size: (file) => files.size(file),
      async read(file, range) {
        const { bytes, chunks } = await files.read(file, range);
        async function* counted(): AsyncGenerator<Uint8Array> {
          yield* chunks;
          afterRead?.(bytes);
        }
        return { bytes, chunks: counted() };
      },
      async write(file, content) {
        guard();
        await beforeWrite?.(file, content.bytes);
        // restic would report success, and leave files that no key opens. A later prune removes stray data.
        if (/^(index|snapshots)\//.test(file) && (await files.size('config')) === null)
          throw new PlatformError('conflict', `The repository "${name}" vanished while restic wrote to it`);
        if (file.startsWith('locks/')) {
          locks.push(file);
          workspace.heldLocks.add(file);
          // Without its note, the lock of a killed command only lasts longer.
          await unlessFull(workspace.note(name, file));
        }
        if (file.startsWith('snapshots/')) await workspace.note(name, file);
        await files.write(file, content);
      },
      async remove(file) {
        guard();
        await files.remove(file);
        await workspace.dropNote(name, file);
      },
    };
  }

  /** Removes the locks of this host's killed commands. */
  async #removeOwnLocks(): Promise<void> {
    const { resticWorkspace: workspace, log } = this.#parts;
    const { name } = this.#repository;
    const files = openFiles(this.#parts, this.#repository, AbortSignal.timeout(RELEASE_MS));
    try {
      for (const lock of await workspace.noted(name, 'locks')) {
        if (workspace.heldLocks.has(lock)) continue;
        await files.remove(lock);
        await workspace.dropNote(name, lock);
      }
    } catch (err) {
      log.warn({ repository: name, err }, 'failed to remove a restic lock');
    }
  }

  /** `restic unlock` would also remove the live locks of another host with the same hostname. */
  async #removeStaleLocks(): Promise<boolean> {
    for (const { name } of await this.files.list('locks')) {
      let json = '';
      const onLine = (line: string): boolean => {
        json += line;
        return true;
      };
      // Its owner may have removed the lock meanwhile.
      await this.#runOnce(['cat', 'lock', name, '--no-lock'], { onLine }).catch(() => undefined);
      const at = Date.parse(/"time": *"([^"]+)"/.exec(json)?.[1] ?? '');
      if (at < Date.now() - STALE_LOCK_MS) await this.files.remove(`locks/${name}`);
    }
    return (await this.files.list('locks')).length === 0;
  }
}

/** restic would repeat the request for many minutes. */
function isFinal(error: unknown): boolean {
  return error instanceof PlatformError && error.code !== 'unavailable';
}
