import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile, syncFolder } from '../../outside/replace.ts';
import type { VolumeId } from '../../src/ids.ts';
import { unlessMissing } from '../lib/volume-files/disk.ts';
import { oneAtATime } from '../lib/waiting/one-at-a-time.ts';

export type HeldRecord = {
  readonly copy: string;
  /** The batches up to this number must be applied. Later ones can be discarded. */
  readonly through: number;
  /** `at` is by this host's wall clock. */
  readonly instant: null | { readonly source: string; readonly at: number };
  /** The index lists damage. */
  readonly isDamaged?: boolean;
};
type Records = Map<VolumeId, HeldRecord>;

/** One file for all mirrors, so that one rename commits a round for all its volumes. */
export class HeldRecords {
  readonly #path: string;
  #records: Records = new Map();
  readonly #inTurn = oneAtATime();

  constructor(path: string) {
    this.#path = path;
  }

  /** Without a readable file, no mirror has an instant. */
  async load(): Promise<void> {
    const text = await unlessMissing(readFile(this.#path, 'utf8'));
    // The last agent may have died before it synced its rename. A broken disk must not keep this one from starting.
    if (text !== null) await syncFolder(dirname(this.#path)).catch(() => undefined);
    try {
      this.#records = new Map(Object.entries(JSON.parse(text ?? '{}') as object) as [VolumeId, HeldRecord][]);
    } catch {
      this.#records = new Map();
    }
  }

  get(volume: VolumeId): HeldRecord | undefined {
    return this.#records.get(volume);
  }

  /** The changes count only once they are durable. Null deletes a record. */
  update(changes: readonly (readonly [VolumeId, Partial<HeldRecord> | null])[]): Promise<void> {
    return this.#inTurn(async () => {
      const records = new Map(this.#records);
      for (const [volume, change] of changes) {
        if (change === null) records.delete(volume);
        else records.set(volume, { copy: '', through: 0, instant: null, ...records.get(volume), ...change });
      }
      const text = JSON.stringify(Object.fromEntries(records));
      if (text === JSON.stringify(Object.fromEntries(this.#records))) return;
      await replaceFile(this.#path, text);
      this.#records = records;
    });
  }
}
