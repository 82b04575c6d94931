/* A host folder is one more snapshot in a backup of the cluster. A host that has the folder reads and restores it. */
import type { RawEntry } from '../../../../src/api/files/folder-page.ts';
import { UNUSED_RESTORE_FIELDS } from '../../../../src/previous-release.ts';
import { peerRef } from '../../../../src/api/peer-names.ts';
import {
  expectedBytes,
  foldersOfSchedule,
  folderStates,
  hostOfFolder,
  howToPlace,
  parentOfFolder,
} from '../../../../src/data/backups/folder-rules.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type {
  FolderBackups,
  FolderRestore,
  RestoredFiles,
} from '../../../../src/interfaces/folder-backups.ts';
import type { BackupSchedule, FolderSnapshot } from '../../../../src/ledger/backups/backup-types.ts';
import { folderBackups } from '../../../../src/ledger/backups/folder-backups.ts';
import type { Progress } from '../../../../src/lib/text/time-left.ts';
import { askPeer } from '../../../lib/peer-service/ask.ts';
import { serve } from '../../../lib/peer-service/serve.ts';
import { within } from '../../../lib/waiting/within.ts';
import { mustReachPeer } from '../backup-service.ts';
import { entriesReply, LOOK_UP_PATHS_MAX } from '../browsing/file-service.ts';
import { type BackupParts, RESTIC_MS } from '../parts.ts';
import type { Repository } from '../restic/repository-files.ts';
import { repositoryOf } from '../restic/restic-hosts.ts';
import { pendingNotes } from '../restic/upkeep.ts';
import { type BackupJob, jobOfPart, type RunningBackups } from '../running-backups.ts';
import {
  type FolderReading,
  type FolderRequest,
  folderService,
  progressReply,
  type ReadOrder,
  readingReply,
  restoreReply,
} from './folder-service.ts';
import { arrived } from '../arrived.ts';
import { reachFolder } from './reach-folder.ts';
import { untilProbed } from '../../../lib/waiting/until-probed.ts';

/** Allows for a disk that spins up. */
const ANSWER_MS = 45_000;

export type ReadFolders = { readonly folders: readonly FolderSnapshot[]; readonly faults: readonly string[] };

export class AgentFolderBackups implements FolderBackups {
  readonly #parts: BackupParts;
  readonly #running: RunningBackups;
  /** The folders that this host is restoring. */
  readonly #restoring = new Map<string, () => Progress>();

  constructor(parts: BackupParts, running: RunningBackups) {
    this.#parts = parts;
    this.#running = running;
  }

  serve(): void {
    serve(this.#parts.mesh, folderService, (request) => this.#answer(request));
  }

  async mustRead(peer: PeerId, name: string): Promise<void> {
    await this.#ask(peer, { do: 'check', name }, ANSWER_MS);
  }

  async lookUp(peer: PeerId, name: string, paths: readonly string[]): Promise<readonly RawEntry[]> {
    const found: RawEntry[] = [];
    for (let at = 0; at < paths.length; at += LOOK_UP_PATHS_MAX) {
      const some = paths.slice(at, at + LOOK_UP_PATHS_MAX);
      found.push(
        ...entriesReply.parse(await this.#ask(peer, { do: 'lookUp', name, paths: some }, ANSWER_MS)),
      );
    }
    return found;
  }

  async restore(peer: PeerId, restore: FolderRestore): Promise<RestoredFiles> {
    return restoreReply.parse(await this.#ask(peer, { do: 'restore', ...restore }, RESTIC_MS));
  }

  async progress(peer: PeerId, name: string): Promise<Progress | null> {
    return progressReply.parse(await this.#ask(peer, { do: 'progress', name }, ANSWER_MS));
  }

  /** The snapshots for one backup of the cluster. A folder that fails leaves the rest of that backup intact. */
  async readAll(schedule: BackupSchedule, repository: Repository, job: BackupJob): Promise<ReadFolders> {
    const { localPeer, resticWorkspace } = this.#parts;
    const all = { folders: [] as FolderSnapshot[], faults: [] as string[] };
    for (const name of foldersOfSchedule(localPeer.view(), schedule)) {
      const at = Date.now();
      const { snapshot, faults } = await this.#readOne(name, schedule, repository, job).catch(
        (error: unknown) => {
          job.signal.throwIfAborted();
          return { snapshot: null, faults: [`The host folder "${name}" is left out: ${explain(error)}`] };
        },
      );
      all.faults.push(...faults);
      if (snapshot === null) continue;
      await resticWorkspace.note(pendingNotes(repository.name), `snapshots/${snapshot.id}`);
      all.folders.push({ ...snapshot, at });
    }
    return all;
  }

  async #readOne(
    name: string,
    schedule: BackupSchedule,
    repository: Repository,
    job: BackupJob,
  ): Promise<FolderReading> {
    const { localPeer } = this.#parts;
    const view = localPeer.view();
    const choice = view.backedUpFolders?.get(name);
    if (choice === undefined) return { snapshot: null, faults: [] };
    const host = hostOfFolder(view, localPeer.peers(), name, schedule);
    if ('obstacle' in host) {
      const hasHost = folderStates(view, localPeer.peers(), name).length > 0;
      const hint = hasHost ? 'See `kith folders`' : `Run ${howToPlace(view, name)}`;
      return { snapshot: null, faults: [`${host.obstacle}, so it is left out. ${hint}`] };
    }
    const order: ReadOrder = {
      do: 'read',
      name,
      schedule: schedule.id,
      repository: repository.name,
      choice,
      parent: parentOfFolder(view, name, schedule.id, host.peer),
      expectedBytes: expectedBytes(view, name),
    };
    return host.peer === localPeer.self
      ? await this.#read(order, repository, job)
      : readingReply.parse(await this.#ask(host.peer, order, RESTIC_MS));
  }

  async #read(order: ReadOrder, repository: Repository, job: BackupJob): Promise<FolderReading> {
    const { readFolder } = await import('./read-folder.ts');
    this.#mustBeAtRest(order.name);
    return await readFolder(this.#parts, repository, order, jobOfPart(job, `host folder ${order.name}`));
  }

  async #answer(asked: FolderRequest): Promise<unknown> {
    const parts = this.#parts;
    const { localPeer } = parts;
    if (asked.do === 'progress') return this.#restoring.get(asked.name)?.() ?? null;
    if (asked.do === 'read') {
      const repository = await arrived(this.#parts, () => {
        const schedule = localPeer.view().backups.schedules.get(asked.schedule);
        return schedule?.repository === asked.repository ? (repositoryOf(schedule) ?? undefined) : undefined;
      });
      using _ = parts.resticWorkspace.claim(repository.name);
      using job = this.#running.start(asked.schedule);
      return await this.#read(asked, repository, job);
    }
    await arrived(this.#parts, () => localPeer.view().folders.get(asked.name)?.get(localPeer.self));
    if (asked.do === 'restore') return { ...UNUSED_RESTORE_FIELDS, ...(await this.#restore(asked)) };
    const { calls, root } = await reachFolder(parts, asked.name);
    return asked.do === 'check' ? null : await calls.lookUp(root, asked.paths);
  }

  async #restore(asked: FolderRestore): Promise<RestoredFiles> {
    const backup = await arrived(this.#parts, () =>
      folderBackups(this.#parts.localPeer.view(), asked.name).find(
        ({ snapshot }) => snapshot.id === asked.snapshot,
      ),
    );
    this.#mustBeAtRest(asked.name);
    const began = performance.now();
    const report = (doneBytes: number, totalBytes: number | null): void =>
      void this.#restoring.set(asked.name, () => ({
        doneBytes,
        totalBytes,
        elapsedMs: performance.now() - began,
      }));
    report(0, null);
    try {
      const { restoreFolder } = await import('./restore-folder.ts');
      return await restoreFolder(this.#parts, backup, asked, report);
    } finally {
      this.#restoring.delete(asked.name);
    }
  }

  #mustBeAtRest(name: string): void {
    if (!this.#restoring.has(name)) return;
    throw new PlatformError('conflict', `"${this.#parts.name}" is still restoring the folder "${name}"`, {
      hint: 'Try again when that has ended',
    });
  }

  async #ask(peer: PeerId, request: FolderRequest, withinMs: number): Promise<unknown> {
    const { localPeer, mesh, closing } = this.#parts;
    const host = peerRef(localPeer.view(), peer).name;
    const late = (): Error =>
      new PlatformError('timeout', `The folder "${request.name}" does not respond on "${host}"`);
    if (peer === localPeer.self) return within(this.#answer(request), withinMs, late);
    await untilProbed(this.#parts, peer);
    mustReachPeer(this.#parts, peer);
    return askPeer(mesh, peer, folderService, request, { withinMs, host, signal: closing });
  }
}
