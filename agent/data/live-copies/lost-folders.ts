import { opendir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import { namesOf, readOrEmpty, unlessMissing } from '../../lib/files/disk.ts';
import { writeSmall } from './small-files.ts';

export type FedFolder = { readonly volume: VolumeId; readonly source: string; readonly to: PeerId };

type Parts = {
  readonly dir: string;
  readonly folderOf: (volume: VolumeId, copy: string) => string;
  readonly log: Logger;
};
/** An `away` folder may come back, as when its disk is mounted late. An `emptied` one cannot. */
type Sight = { readonly state: 'empty' | 'filled' | 'away' | 'emptied'; readonly inode: string };
type Note = Sight & FedFolder;

/**
 * Notices that a writer's folder has lost its files other than through its app: it vanished, an empty one replaced it,
 * or it was emptied while the agent was off. The finding is stored, because the app soon makes new files.
 */
export class LostFolders implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #notes = new Map<string, Note>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Must finish before any dyno starts. A broken disk does not make it fail. */
  async load(): Promise<void> {
    const { dir, log } = this.#parts;
    for (const name of await namesOf(dir).catch(() => [])) {
      if (name.endsWith('.new')) continue;
      try {
        const note = JSON.parse(await readOrEmpty(join(dir, name))) as Note;
        if (nameOf(note) !== name) throw new Error('The note is damaged');
        this.#notes.set(name, note);
        await this.#look(note, false);
      } catch (err) {
        log.warn({ name, err }, 'failed to check the folder of a volume');
      }
    }
  }

  async isLost(folder: FedFolder): Promise<boolean> {
    return isLoss(await this.#look(folder, true));
  }

  /** The same folder's feeds to other peers, from before its loss. */
  lostTowardsOthers({ volume, source, to }: FedFolder): readonly FedFolder[] {
    return [...this.#notes.values()].filter(
      (note) => note.volume === volume && note.source === source && note.to !== to && isLoss(note),
    );
  }

  /** Takes the folder as it is now. */
  async accept(folder: FedFolder): Promise<void> {
    await this.#note(folder, await this.#see(folder));
  }

  /** An app may delete its last file as it stops. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#notes.values().map((note) => this.#look(note, true)));
  }

  async #look(folder: FedFolder, wasWatched: boolean): Promise<Sight> {
    const found = await this.#see(folder);
    const known = this.#notes.get(nameOf(folder));
    const sight = known?.source === folder.source ? judge(known, found, wasWatched) : found;
    await this.#note(folder, sight);
    return sight;
  }

  async #see({ volume, source }: FedFolder): Promise<Sight> {
    const path = this.#parts.folderOf(volume, source);
    const found = await unlessMissing(stat(path, { bigint: true }));
    if (found === null) return { state: 'away', inode: '' };
    // A new folder often gets the number of a deleted one.
    const inode = `${found.ino}.${found.birthtimeNs}`;
    for await (const { name } of await opendir(path))
      if (name !== 'lost+found') return { state: 'filled', inode };
    return { state: 'empty', inode };
  }

  /** A move away from a full disk must still work. */
  async #note({ volume, source, to }: FedFolder, { state, inode }: Sight): Promise<void> {
    const { dir, log } = this.#parts;
    const note = { volume, source, to, state, inode };
    const [name, text] = [nameOf(note), JSON.stringify(note)];
    if (text === JSON.stringify(this.#notes.get(name))) return;
    this.#notes.set(name, note);
    await writeSmall(join(dir, name), text).catch((err: unknown) =>
      log.debug({ name, err }, 'failed to store the state of a folder'),
    );
  }
}

function isLoss({ state }: Sight): boolean {
  return state === 'away' || state === 'emptied';
}

function judge(known: Sight, found: Sight, wasWatched: boolean): Sight {
  const isSame = found.inode === known.inode;
  if (known.state === 'empty') return found;
  if (known.state === 'emptied') return known;
  if (known.state === 'away') return isSame && found.state === 'filled' ? found : known;
  if (found.state === 'filled' || (isSame && wasWatched)) return found;
  return { state: isSame ? 'emptied' : 'away', inode: known.inode };
}

function nameOf({ volume, to }: FedFolder): string {
  return `${volume}.to.${to}`;
}
