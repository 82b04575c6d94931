import { randomBytes } from 'node:crypto';
import type { VolumeId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { FillFolder, ScratchFolder, VolumeRef, VolumeRestores } from '../../src/interfaces/volumes.ts';
import { mustHaveFolders, swapEntries } from './swap-entries.ts';
import type { VolumeFolders } from './volume-folders.ts';
import type { VolumeWork } from './volume-work.ts';

/** The author of commands that the agent issues itself. */
const SELF = { user: 'kith', request: null } as const;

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
          await localPeer.command({ type: 'volume.move', ...ref, by: self, hold, to }, SELF);
          await folders.take(ref.volume, copy, false);
          await localPeer.command({ type: 'volume.ready', ...ref, by: self, copy }, SELF);
        });
      } catch (error) {
        if (this.#work.must(ref).volume.place.copy !== copy) await folders.discard(ref.volume, copy);
        throw error;
      }
    });
  }

  replacePaths(ref: VolumeRef, key: string, fill: FillFolder<readonly string[]>): Promise<void> {
    return this.#work.alone(ref, `restore ${key}`, async () => {
      const { folders } = this.#parts;
      await using staged = await folders.scratch();
      const paths = await this.#fill(ref.volume, staged.path, fill);
      // Avoids stopping the dynos for nothing. The check that counts comes under the hold.
      await mustHaveFolders(folders.path(ref.volume, this.#work.must(ref).volume.place.copy), paths);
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
