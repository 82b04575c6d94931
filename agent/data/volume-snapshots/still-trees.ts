import { randomUUID } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { MirrorEngine, Mirrors } from '../../../src/interfaces/mirrors.ts';
import type {
  FileWatch,
  StillReading,
  StillResult,
  StillTrees,
} from '../../../src/interfaces/still-trees.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { mirrorOf, writerOf } from '../../../src/ledger/volumes/holders.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { isDatabasePath } from '../../../src/lib/limits/mount-paths.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { DELETED, type WatchRequest, type WatchState } from './protocol.ts';
import { readInUse } from './read-in-use.ts';
import { TreeThread } from './tree-thread.ts';
import { backupReader } from '../../../src/data/live-copies/mirror-hosts.ts';
import { removeTree } from '../../lib/files/remove-tree.ts';
import { isPresent } from '../../lib/files/is-present.ts';

export type StillTreeParts = {
  /** On the volumes' file system. */
  readonly dir: string;
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers'>;
  readonly folders: {
    path(volume: VolumeId, copy: string): string;
    held(): readonly { readonly volume: VolumeId }[];
  };
  readonly freezer: Freezer;
  readonly mirrors: Pick<Mirrors, 'refresh' | 'mend'>;
  readonly mirrorEngine: Pick<MirrorEngine, 'holdStill'>;
  readonly tasks: Tasks;
};

/** The app may change a damaged file between two attempts. */
const MIRROR_ATTEMPTS = 3;

export class AgentStillTrees implements StillTrees {
  readonly #parts: StillTreeParts;
  readonly #turns = new Map<VolumeId, Semaphore>();
  readonly #swept: Promise<unknown>;

  constructor(parts: StillTreeParts) {
    this.#parts = parts;
    const swept = this.#sweep();
    parts.tasks.run('clean up after interrupted backups', () => swept);
    this.#swept = Promise.allSettled([swept]);
  }

  readerOf(ref: VolumeRef): PeerId {
    return backupReader(this.#parts.localPeer.peers(), this.#mustFind(ref));
  }

  async read<T>(ref: VolumeRef, reading: StillReading<T>): Promise<StillResult<T>> {
    const turn = this.#turns.get(ref.volume) ?? new Semaphore(1);
    this.#turns.set(ref.volume, turn);
    await this.#swept;
    return await turn.run(reading.signal, async () =>
      writerOf(this.#mustFind(ref)) === this.#parts.localPeer.self
        ? await this.#readOwn(ref, reading)
        : { result: await this.#readMirror(ref, reading) },
    );
  }

  async watch(refs: readonly VolumeRef[], signal: AbortSignal): Promise<FileWatch> {
    await this.#swept;
    const dir = join(this.#parts.dir, `watch-${randomUUID()}`);
    const sources = new Map(
      refs.map((ref) => [ref.volume, this.#parts.folders.path(ref.volume, this.#mustFind(ref).place.copy)]),
    );
    const thread = new TreeThread<WatchRequest, WatchState>({ dir, sources }, signal, 'watch-main');
    return {
      async enter(tag) {
        await thread.ask({ tag });
      },
      async save() {
        const { saved, gap } = await thread.ask({ tag: 'save' });
        const volumes = sources.keys().filter((id) => saved.includes(id));
        return { folders: new Map(volumes.map((id) => [id, join(dir, DELETED + id)])), gap };
      },
      [Symbol.asyncDispose]: () => thread[Symbol.asyncDispose](),
    };
  }

  async #readOwn<T>(ref: VolumeRef, reading: StillReading<T>): Promise<StillResult<T>> {
    const { dir, folders, freezer } = this.#parts;
    const { id, place, mount } = this.#mustFind(ref);
    const mustBeCurrent = (): void => {
      const volume = this.#mustFind(ref);
      if (!volume.ready || volume.place.copy !== place.copy) throw moved(volume);
    };
    const paths = {
      source: folders.path(id, place.copy),
      dir: join(dir, id),
      lastPath: join(dir, `${id}.last`),
    };
    const isDatabase = isDatabasePath(mount?.path ?? '');
    return await readInUse({ ...paths, isDatabase, freezer, mustBeCurrent }, reading);
  }

  async #readMirror<T>(ref: VolumeRef, { work, signal, since }: StillReading<T>): Promise<T> {
    const { localPeer, mirrors, mirrorEngine } = this.#parts;
    const at = Date.now();
    for (let attempt = 1; ; attempt += 1) {
      const reached = { work: false };
      const read = (folder: string, lost: AbortSignal): Promise<T> => {
        reached.work = true;
        return work({ folder, at, signal: AbortSignal.any([signal, lost]) });
      };
      try {
        await mirrors.refresh(ref, signal);
        const volume = this.#mustFind(ref);
        if (mirrorOf(volume)?.peer !== localPeer.self) throw moved(volume);
        return await mirrorEngine.holdStill(volume.id, read, { since: since(), at, signal });
      } catch (error) {
        if (reached.work || signal.aborted || attempt === MIRROR_ATTEMPTS) throw error;
        await mirrors.mend(ref, signal).catch(() => {
          throw error;
        });
      }
    }
  }

  /** Removes all trees, and the lists of volumes that have left this host. */
  async #sweep(): Promise<void> {
    const { dir, folders } = this.#parts;
    if (!isPresent(dir)) return;
    for (const name of await readdir(dir)) {
      const isKept = folders.held().some(({ volume }) => name.startsWith(`${volume}.last`));
      if (!isKept) await removeTree(join(dir, name));
    }
  }

  #mustFind({ app, volume }: VolumeRef): Volume {
    const found = this.#parts.localPeer.view().apps.get(app)?.volumes.get(volume);
    if (found !== undefined) return found;
    throw new PlatformError('not_found', 'Cannot read the volume: it has been destroyed', {
      resource: 'volume',
    });
  }
}

function moved({ name }: Volume): PlatformError {
  return new PlatformError('unavailable', `Cannot read volume "${name}": it is being moved or restored`, {
    hint: 'Try again when that has finished',
  });
}
