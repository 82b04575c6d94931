/*
 * Host folders. An unmounted mount point is an ordinary empty folder, so three things keep dynos away from it:
 *
 * 1. The ledger records the mount that held the folder when it was added (src/dynos/folders/sighting.ts).
 * 2. This watch compares that with the host every few seconds, and publishes the result as a fact. Placement starts dynos
 *    only where their folders are ready, and stops them where one is lost (src/lib/reports/folder-state.ts).
 * 3. The runtime checks again at each start. A running container keeps the mount that it got, so it is restarted when
 *    the host has another (agent/dynos/runtimes/docker/folder-mounts.ts).
 */
import { dequal } from 'dequal';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import { stateText, type FolderState } from '../../../src/lib/reports/folder-state-text.ts';
import { judgeSighting, type Found, type Sighting } from '../../../src/dynos/folders/sighting.ts';
import type { HostFolders } from '../../../src/interfaces/host-folders.ts';
import type { FolderPlace } from '../../../src/ledger/folders/folder-types.ts';
import { UNTIL_STUCK, type KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { Looker } from './looker.ts';

/** Each look starts several small processes, so a host with many folders takes longer for a round. */
const [ROUND_MS_MIN, LOOK_EVERY_MS] = [5_000, 1_000];

type Parts = {
  readonly looker: Looker;
  readonly chores: Chores;
  readonly dataDir: string;
  readonly report: (states: Readonly<Record<string, FolderState>>) => void;
  /** Records that the folder now lies on a deeper mount. */
  readonly record: (name: string, place: FolderPlace) => Promise<unknown>;
  readonly log: Logger;
};

type Watched = {
  place: FolderPlace;
  state: FolderState;
  mark: string | null;
};

export class FolderWatch implements HostFolders, Disposable {
  readonly #parts: Parts;
  readonly #folders = new Map<string, Watched>();
  #onFound: Parameters<HostFolders['onFound']>[0] | null = null;
  readonly #looks: KeptChore;
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#looks = parts.chores.keepEach({
      name: 'check host folders',
      due: () => this.#folders,
      // A look at the former path may hang.
      workOf: ([name, { place }]) => `check the folder "${name}" at ${place.path}`,
      inputsOf: ([, folder]) => [folder],
      run: ([name, folder]) => this.#tend(name, folder),
      everyMs: () => Math.max(ROUND_MS_MIN, this.#folders.size * LOOK_EVERY_MS),
      retry: { firstMs: ROUND_MS_MIN, maxMs: ROUND_MS_MIN },
      withinMs: UNTIL_STUCK,
    });
  }

  /** Sets this host's folders. */
  follow(places: ReadonlyMap<string, FolderPlace>): void {
    if (this.#isClosed) return;
    for (const name of this.#folders.keys()) if (!places.has(name)) this.#folders.delete(name);
    for (const [name, place] of places) {
      const known = this.#folders.get(name);
      if (known !== undefined && isSamePlace(known.place, place)) known.place = place;
      else this.#folders.set(name, { place, state: 'unchecked', mark: null });
    }
    this.#report();
    this.#looks.wake();
  }

  /** Looks at a path that an admin wants to add. */
  async check(path: string): Promise<Sighting> {
    const { looker, dataDir } = this.#parts;
    return judgeSighting(await looker.look(path, 'list'), { path, dataDir });
  }

  /** Looks at one of this host's folders now. */
  async sight(name: string): Promise<Sighting> {
    const folder = this.#folders.get(name);
    return folder === undefined ? { state: 'unlisted' } : await this.#look(name, folder);
  }

  async mustFind(name: string): Promise<Found> {
    const seen = await this.sight(name);
    const state = stateFor(seen.state, this.#folders.get(name)?.place);
    if (seen.state === 'ready' && state === 'ready') return seen;
    throw new PlatformError('unavailable', `The folder "${name}" ${stateText(state)} on this host`, {
      hint: 'See `kith folders`',
    });
  }

  onFound(handler: (name: string, found: Found) => Promise<void>): void {
    this.#onFound = handler;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    void this.#looks.stop();
    this.#folders.clear();
  }

  /** A failed helper says nothing about the folder, so its state stays. */
  async #tend(name: string, folder: Watched): Promise<void> {
    const seen = await this.#look(name, folder);
    if (seen.state !== 'ready' || this.#folders.get(name) !== folder) return;
    if (seen.place.mountPoint !== folder.place.mountPoint)
      await this.#parts.record(name, { ...folder.place, ...seen.place });
    if (seen.mark !== folder.mark && this.#onFound !== null) {
      await this.#onFound(name, seen);
      folder.mark = seen.mark;
    }
  }

  async #look(name: string, folder: Watched): Promise<Sighting> {
    const { looker, dataDir, log } = this.#parts;
    const { path } = folder.place;
    const seen = judgeSighting(await looker.look(path, 'stat'), { path, dataDir, expected: folder.place });
    if (seen.state !== folder.state && this.#folders.get(name) === folder) {
      log.info({ folder: name, path, state: seen.state }, 'folder changed');
      folder.state = seen.state;
      this.#report();
    }
    return seen;
  }

  #report(): void {
    this.#parts.report(
      Object.fromEntries(
        [...this.#folders].map(([name, { state, place }]) => [name, stateFor(state, place)]),
      ),
    );
  }
}

function isSamePlace(a: FolderPlace, b: FolderPlace): boolean {
  return dequal({ ...a, forgottenMounts: [] }, { ...b, forgottenMounts: [] });
}

/** Only a restore may use a folder that waits for its files. */
function stateFor(seen: FolderState, place: FolderPlace | undefined): FolderState {
  return seen === 'ready' && place?.isUnfilled === true ? 'unfilled' : seen;
}
