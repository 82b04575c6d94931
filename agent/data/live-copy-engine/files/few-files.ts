import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { folderStampOf, timesMappings } from './compare-node.ts';
import type { FileIndex } from './file-index.ts';

/** Asking for the times of more files costs as much as reading a dyno's memory maps. */
const NODES_MAX = 32;

/**
 * Spares a volume with few files the inspection of its dynos. The first write through a new mapping or descriptor sets
 * the file's times. So while all times stay, the last lists of mapped and opened files lack none that was written.
 * A mapping that was read-only at the time of the list is the exception: see `DIRTY_MS` in ../feed.ts.
 */
export class FewFiles {
  /** Null if there are too many, or if the file system does not set the times. */
  readonly #paths: readonly string[] | null;
  #stamps: string | null = null;

  /** Valid until the index gains or loses a name. */
  constructor(folder: string, index: FileIndex) {
    const ids = index.firstIds(NODES_MAX + 1);
    const fits = ids.length <= NODES_MAX && timesMappings(folder);
    this.#paths = fits ? ids.map((id) => join(folder, index.pathTo(id))) : null;
  }

  /** Whether no file's times have changed since the last call. */
  haveRested(): boolean {
    const before = this.#stamps;
    this.#stamps = this.#read();
    return before !== null && before === this.#stamps;
  }

  #read(): string | null {
    try {
      const stats = this.#paths?.map((path) => lstatSync(path, { bigint: true })) ?? [];
      const isProof = stats.every((stat) => stat.dev === stats[0]?.dev && folderStampOf(stat) !== null);
      return (isProof && stats.map((stat) => `${stat.ino} ${stat.ctimeNs}`).join()) || null;
    } catch {
      // The pass finds out what has happened to the name.
      return null;
    }
  }
}
