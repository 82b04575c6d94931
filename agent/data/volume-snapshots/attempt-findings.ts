import type { Findings } from '../../../src/data/backups/staging.ts';

/** Bounds memory. */
const LISTED_MAX = 100_000;

/** Collects the `Findings` of one attempt. */
export class AttemptFindings implements Findings {
  readonly restless = new Set<string>();
  readonly busyFolders = new Set<string>();
  readonly wholes: string[] = [];
  readonly edited: string[] = [];
  hasMoved = false;

  /** @param id null if the file is unlikely to be written again */
  noteEdit(path: string, id: string | null): void {
    if (this.edited.length >= LISTED_MAX || (id !== null && this.restless.has(id))) return;
    this.edited.push(path);
    if (id !== null) this.restless.add(id);
  }

  noteMove(folder: string): void {
    this.hasMoved = true;
    if (this.busyFolders.size < LISTED_MAX) this.busyFolders.add(folder);
  }
}
