import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dequal } from 'dequal';
import type { Logger } from 'pino';
import { z } from 'zod';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import { contains, extended, type Lineage } from '../../../src/data/live-copies/lineage.ts';
import { unlessMissing } from '../../lib/files/disk.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import type { FedFolder, LostFolders } from './lost-folders.ts';
import { lineageShape, peerShape } from './mirror-service.ts';
import { writeSmall } from './small-files.ts';

export type LineagesParts = {
  readonly dir: string;
  readonly self: PeerId;
  readonly lostFolders: LostFolders;
  /** See `inheritsLineage`. */
  readonly inherits: (volume: VolumeId) => boolean;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

/** The counts between `writer` and `holders` have their own files, so a round does not change the note. */
const noteShape = z.object({
  source: z.string(),
  writer: peerShape,
  holders: z.array(peerShape),
  past: lineageShape,
});
type Note = z.infer<typeof noteShape>;

/** Stores the lineage (src/data/live-copies/lineage.ts) of the files that this host has of each volume, as writer or holder. */
export class Lineages {
  readonly #parts: LineagesParts;
  readonly #readCount: (name: string) => Promise<number>;
  readonly #notes = new Map<VolumeId, Note | null>();
  readonly #unsaved = new Set<VolumeId>();
  readonly #turn = new Semaphore(1);

  constructor(parts: LineagesParts, readCount: (name: string) => Promise<number>) {
    this.#parts = parts;
    this.#readCount = readCount;
  }

  /** On the writer: what its folder contains now. */
  async show({ volume, source, to }: FedFolder): Promise<Lineage> {
    const { self, inherits, lostFolders } = this.#parts;
    const note = await this.#update(volume, async (known) => {
      if (known?.source === source) return { ...known, holders: [...new Set(known.holders).add(to)] };
      const past = known !== null && inherits(volume) ? await this.#lineageOf(volume, known) : [];
      return { source, writer: self, holders: [to], past };
    });
    for (const holder of note.holders) await lostFolders.isLost({ volume, source, to: holder });
    return this.#lineageOf(volume, note);
  }

  /** On the writer: it goes on with a folder that has lost its files. */
  async forgetPast(volume: VolumeId): Promise<void> {
    await this.#update(volume, (known) => known && { ...known, past: [] });
  }

  /** On the holder, after a round. */
  async receive(volume: VolumeId, source: string, writer: PeerId, lineage: Lineage): Promise<void> {
    const { self } = this.#parts;
    const past = lineage.filter((each) => each.source !== source || each.to !== self);
    await this.#update(volume, () => ({ source, writer, holders: [self], past }));
  }

  async forget(volume: VolumeId): Promise<void> {
    await this.#update(volume, () => null);
  }

  /** On the holder: whether its mirror has rounds that these files lack. False if no lineage is stored. */
  async isAhead(volume: VolumeId, lineage: Lineage): Promise<boolean> {
    const note = await this.#update(volume, (known) => known);
    return note !== null && !contains(lineage, await this.#lastRounds(volume, note));
  }

  async #lineageOf(volume: VolumeId, note: Note): Promise<Lineage> {
    const { self, lostFolders } = this.#parts;
    const lost = new Set(
      lostFolders.lostTowardsOthers({ volume, source: note.source, to: self }).map(({ to }) => to),
    );
    const last = (await this.#lastRounds(volume, note)).filter(({ to }) => !lost.has(to));
    return extended(lost.size > 0 ? [] : note.past, last);
  }

  #lastRounds(volume: VolumeId, { source, writer, holders }: Note): Promise<Lineage> {
    return Array.fromAsync(holders, async (to) => {
      const name = writer === this.#parts.self ? `${volume}.to.${to}` : `${volume}.from.${writer}`;
      return { source, to, count: await this.#readCount(name) };
    });
  }

  /** A move away from a full disk must still work, so a failed write waits for the next call. */
  #update<T extends Note | null>(
    volume: VolumeId,
    change: (known: Note | null) => T | Promise<T>,
  ): Promise<T> {
    const { dir, closing, log } = this.#parts;
    const path = join(dir, `${volume}.lineage`);
    return this.#turn.run(closing, async () => {
      const cached = this.#notes.get(volume);
      const known =
        cached === undefined ? parseNote((await unlessMissing(readFile(path, 'utf8'))) ?? 'null') : cached;
      const note = await change(known);
      this.#notes.set(volume, note);
      if (this.#unsaved.delete(volume) || !dequal(note, known))
        await writeSmall(path, JSON.stringify(note)).catch((err: unknown) => {
          this.#unsaved.add(volume);
          log.debug({ volume, err }, 'failed to store the lineage of a volume');
        });
      return note;
    });
  }
}

/** No lineage contains a mirror whose note is damaged. */
function parseNote(text: string): Note | null {
  try {
    return noteShape.nullable().parse(JSON.parse(text));
  } catch {
    return { source: '', writer: '' as PeerId, holders: [], past: [] };
  }
}
