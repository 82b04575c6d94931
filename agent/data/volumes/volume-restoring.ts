import { hash, randomBytes } from 'node:crypto';
import type { VolumeId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type {
  FillFolder,
  OnFilled,
  Origin,
  RunningRestore,
  Staging,
  ScratchFolder,
  TryLive,
  VolumeRef,
  VolumeRestores,
} from '../../../src/interfaces/volumes.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { journalNames } from '../../../src/lib/restores/files-together.ts';
import { hasJournal, mustStandAlone } from '../lib/must-stand-alone.ts';
import { mustHaveFolders, swapEntries, ownLike } from './swap-entries.ts';
import type { VolumeFolders } from './volume-folders.ts';
import type { VolumeWork } from './volume-work.ts';
import type { View } from '../../../src/ledger/view.ts';
import { usersOf } from '../../../src/ledger/volumes/shares.ts';
import { slugFor } from '../../../src/ledger/releases/type-images.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { describeFetched } from '../../../src/api/data/running-restore.ts';
import { secondsLeft } from '../../../src/lib/text/time-left.ts';

type Parts = { readonly localPeer: LocalPeer; readonly folders: VolumeFolders };

/** Puts files from any source into this peer's volumes. They are complete and durable before any dyno stops. */
export class VolumeRestoring implements VolumeRestores {
  readonly #parts: Parts;
  readonly #work: VolumeWork;
  readonly #running = new Set<{ readonly now: RunningRestore }>();

  constructor(parts: Parts, work: VolumeWork) {
    this.#parts = parts;
    this.#work = work;
  }

  replaceAll(ref: VolumeRef, key: string, fill: FillFolder, origin?: Origin): Promise<void> {
    return this.#work.alone(ref, `restore ${key}`, async () => {
      const { localPeer, folders } = this.#parts;
      const replaces = this.#work.must(ref).volume.place.copy;
      const copy = await this.stage(ref.volume, fill, { ...origin, replaces });
      try {
        await this.#work.held(ref, 'restore', async (_volume, hold) => {
          const { self } = localPeer;
          const to = { peer: self, copy };
          await localPeer.command({ type: 'volume.move', ...ref, by: self, hold, to }, BY_KITH);
          await folders.take(ref.volume, copy, false);
          await localPeer.command({ type: 'volume.ready', ...ref, by: self, copy }, BY_KITH);
        });
      } catch (error) {
        // A repeat finds the copy of a snapshot. Otherwise it expires.
        if (origin?.snapshot == null && this.#work.must(ref).volume.place.copy !== copy)
          await folders.discard(ref.volume, copy);
        throw error;
      }
    });
  }

  replacePaths(
    ref: VolumeRef,
    key: string,
    fill: FillFolder<readonly string[]>,
    tryLive?: TryLive,
  ): Promise<void> {
    return this.#work.alone(ref, `restore ${key}`, async () => {
      const { localPeer, folders } = this.#parts;
      await using staged = await folders.scratch();
      const filled = await this.#fill(ref.volume, null, (onBytes) => fill(staged.path, onBytes));
      const owned = this.#work.must(ref);
      const live = folders.path(ref.volume, owned.volume.place.copy);
      const [path = ''] = filled;
      await mustStandAlone(live, path);
      // An encrypted database shows itself only by its journal.
      const paths = (await hasJournal(staged.path, path, live)) ? [path, ...journalNames(path)] : filled;
      if (hasOneOwner(localPeer.view(), owned)) await ownLike(staged.path, live);
      // Avoids stopping the dynos for nothing. The check that counts comes under the hold.
      await mustHaveFolders(live, paths);
      if ((await tryLive?.(staged.path, paths)) === true) return;
      await this.#work.held(ref, 'restore', ({ id, place }) =>
        swapEntries(
          { staged: staged.path, live: folders.path(id, place.copy), trash: folders.replacedPath(id) },
          paths,
        ),
      );
    });
  }

  async stage(volume: VolumeId, fill: FillFolder, staging: Staging = {}): Promise<string> {
    const { localPeer, folders } = this.#parts;
    const { backup = null, snapshot = null, replaces } = staging;
    const seed =
      snapshot === null || replaces === undefined
        ? randomBytes(16)
        : [localPeer.self, volume, replaces, snapshot].join();
    const copy = staging.copy ?? hash('sha256', seed).slice(0, 16);
    await folders.receive(
      volume,
      copy,
      (dir, work) => this.#fill(volume, backup, (onBytes) => fill(dir, onBytes, work)),
      snapshot,
    );
    return copy;
  }

  arrive(ref: VolumeRef, fill: FillFolder, origin: Origin): Promise<void> {
    const { copy } = this.#work.must(ref).volume.place;
    return this.#work.alone(ref, 'arrive', async () => {
      await this.stage(ref.volume, fill, { ...origin, copy });
    });
  }

  running(): readonly RunningRestore[] {
    return [...this.#running].map(({ now }) => now);
  }

  unstage(volume: VolumeId, copy: string): Promise<void> {
    return this.#parts.folders.discard(volume, copy);
  }

  scratch(): Promise<ScratchFolder> {
    return this.#parts.folders.scratch();
  }

  async #fill<T>(
    volume: VolumeId,
    backup: string | null,
    fill: (onBytes: OnFilled) => Promise<T>,
  ): Promise<T> {
    const entry: { now: RunningRestore } = {
      now: { volume, backup, doneBytes: 0, totalBytes: null, secondsLeft: null },
    };
    let began: number | undefined;
    this.#running.add(entry);
    this.#work.say(volume, 'fetching');
    try {
      return await fill((doneBytes, extent) => {
        began ??= performance.now();
        const progress = { doneBytes, totalBytes: null, ...extent, elapsedMs: performance.now() - began };
        const [{ totalBytes }, seconds] = [progress, secondsLeft(progress)];
        entry.now = { volume, backup, doneBytes, totalBytes, secondsLeft: seconds };
        this.#work.say(volume, `unpacking, ${describeFetched(doneBytes, totalBytes, seconds)}`);
      });
    } finally {
      this.#running.delete(entry);
      this.#work.say(volume, null);
    }
  }
}

/** Dynos of slugs own all of their volume, under an id that may differ from the backup's. Images choose their own users. */
function hasOneOwner(view: View, owned: OwnedVolume): boolean {
  const users = usersOf(view, owned.app, owned.volume);
  return (
    users.length > 0 &&
    users.every(({ app, type }) => {
      const slug = app.current === null ? null : app.releases.get(app.current)?.slug;
      return slug != null && slugFor(slug, type).format !== 'image';
    })
  );
}
