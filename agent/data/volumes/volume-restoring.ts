import { randomBytes } from 'node:crypto';
import type { VolumeId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type {
  FillFolder,
  ScratchFolder,
  TryLive,
  VolumeRef,
  VolumeRestores,
} from '../../../src/interfaces/volumes.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { mustHaveFolders, swapEntries, ownLike } from './swap-entries.ts';
import type { VolumeFolders } from './volume-folders.ts';
import type { VolumeWork } from './volume-work.ts';
import type { View } from '../../../src/ledger/view.ts';
import { usersOf } from '../../../src/ledger/volumes/shares.ts';
import { slugFor } from '../../../src/ledger/releases/type-images.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';

type Parts = { readonly localPeer: LocalPeer; readonly folders: VolumeFolders };

/** Puts files from any source into this peer's volumes. They are complete and durable before any dyno stops. */
export class VolumeRestoring implements VolumeRestores {
  readonly #parts: Parts;
  readonly #work: VolumeWork;

  constructor(parts: Parts, work: VolumeWork) {
    this.#parts = parts;
    this.#work = work;
  }

  replaceAll(ref: VolumeRef, key: string, fill: FillFolder): Promise<void> {
    return this.#work.alone(ref, `restore ${key}`, async () => {
      const { localPeer, folders } = this.#parts;
      const copy = await this.stage(ref.volume, fill);
      try {
        await this.#work.held(ref, 'restore', async (_volume, hold) => {
          const { self } = localPeer;
          const to = { peer: self, copy };
          await localPeer.command({ type: 'volume.move', ...ref, by: self, hold, to }, BY_KITH);
          await folders.take(ref.volume, copy, false);
          await localPeer.command({ type: 'volume.ready', ...ref, by: self, copy }, BY_KITH);
        });
      } catch (error) {
        if (this.#work.must(ref).volume.place.copy !== copy) await folders.discard(ref.volume, copy);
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
      const paths = await this.#fill(ref.volume, staged.path, fill);
      const owned = this.#work.must(ref);
      const live = folders.path(ref.volume, owned.volume.place.copy);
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

  async stage(
    volume: VolumeId,
    fill: FillFolder,
    copy: string = randomBytes(8).toString('hex'),
  ): Promise<string> {
    await this.#parts.folders.receive(volume, copy, (dir) => this.#fill(volume, dir, fill));
    return copy;
  }

  unstage(volume: VolumeId, copy: string): Promise<void> {
    return this.#parts.folders.discard(volume, copy);
  }

  scratch(): Promise<ScratchFolder> {
    return this.#parts.folders.scratch();
  }

  async #fill<T>(volume: VolumeId, dir: string, fill: FillFolder<T>): Promise<T> {
    this.#work.say(volume, 'fetching');
    try {
      return await fill(dir, (bytes) =>
        this.#work.say(volume, `unpacking, ${Math.ceil(bytes / 1024 ** 2)} MB`),
      );
    } finally {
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
