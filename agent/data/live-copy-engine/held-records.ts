import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { z } from 'zod';
import { replaceFile, syncFolder } from '../../../outside/replace.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { jsonOrNull } from '../../../src/lib/text/json-or-null.ts';
import { isUnreadable } from '../../lib/files/unreadable.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';

export type JournalPlace = {
  /** Entries with another id are left over from before. */
  readonly id: string;
  /** The offset of the first entry that counts, and the number of the last batch before it. */
  readonly start: number;
  readonly applied: number;
  /** The instant may need batches in the journal. */
  readonly isOpen: boolean;
};
export type HeldRecord = {
  readonly copy: string;
  /** The batches up to this number must be applied. Later ones can be discarded. */
  readonly through: number;
  /** `at` is by this host's wall clock. */
  readonly instant: null | { readonly source: string; readonly at: number };
  /** The index lists damage. */
  readonly isDamaged?: boolean;
  readonly journal?: JournalPlace | undefined;
};
type StoredRecord = Omit<HeldRecord, 'journal'> & {
  readonly journal?: (Omit<JournalPlace, 'isOpen'> & Partial<Pick<HeldRecord, 'instant'>>) | undefined;
};
type Records = Map<VolumeId, HeldRecord>;

const instantShape = z.object({ source: z.string(), at: z.number() }).nullable();
const storedShape = z.object({
  copy: z.string(),
  through: z.number(),
  instant: instantShape,
  journal: z
    .object({ id: z.string(), start: z.number(), applied: z.number(), instant: instantShape.optional() })
    .optional(),
});

/** One file for all mirrors, so that one rename commits a round that has changed several volumes. */
export class HeldRecords {
  readonly #path: string;
  #records: Records = new Map();
  #wasWhole = true;
  readonly #noted = new Set<VolumeId>();
  readonly #inTurn = oneAtATime();

  constructor(path: string) {
    this.#path = path;
  }

  async load(): Promise<void> {
    const text = await readFile(this.#path, 'utf8').catch((error: unknown) =>
      isUnreadable(error) ? null : Promise.reject(error),
    );
    // The last agent may have died before it synced its rename. A broken disk must not keep this one from starting.
    if (text !== null) await syncFolder(dirname(this.#path)).catch(() => undefined);
    const found = z.record(z.string(), z.unknown()).safeParse(jsonOrNull(text ?? '')).data;
    const stored = Object.entries(found ?? {}) as [VolumeId, StoredRecord][];
    const whole = stored.filter(([, record]) => storedShape.safeParse(record).success);
    this.#records = new Map(whole.map(([volume, record]) => [volume, fromStored(record)]));
    this.#wasWhole = found !== undefined && whole.length === stored.length;
  }

  /** Whether `load` could read all records. Only then does the lack of one mean that its mirror has ended. */
  get wasWhole(): boolean {
    return this.#wasWhole;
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
      if (textOf(records) !== textOf(this.#records)) await this.#write(records);
    });
  }

  /** For a change that the next start can read from the journal. */
  note(volume: VolumeId, change: Partial<HeldRecord>): Promise<void> {
    return this.#inTurn(async () => {
      const record = this.#records.get(volume);
      if (record !== undefined) this.#records.set(volume, { ...record, ...change });
      this.#noted.add(volume);
    });
  }

  /** Whether the file lacks a change of this record. */
  hasNote(volume: VolumeId): boolean {
    return this.#noted.has(volume);
  }

  saveNotes(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#noted.size > 0) await this.#write(this.#records);
    });
  }

  async #write(records: Records): Promise<void> {
    await replaceFile(this.#path, textOf(records));
    this.#records = records;
    this.#noted.clear();
  }
}

function textOf(records: Records): string {
  return JSON.stringify(
    Object.fromEntries(records.entries().map(([volume, each]) => [volume, toStored(each)])),
  );
}

function toStored(record: HeldRecord): StoredRecord {
  if (record.journal === undefined) return record;
  const { isOpen, ...journal } = record.journal;
  if (!isOpen) return { ...record, journal };
  return { ...record, instant: null, journal: { ...journal, instant: record.instant } };
}

/** After a rollback, an older agent may store a newer instant beside the field `journal`. That instant wins. */
function fromStored({ journal, ...record }: StoredRecord): HeldRecord {
  if (journal === undefined) return record;
  const { instant, ...place } = journal;
  const isOpen = instant !== undefined && record.instant === null;
  return { ...record, ...(isOpen && { instant }), journal: { ...place, isOpen } };
}
