import type { PeerId } from '../../../../src/ids.ts';
import type { Reach } from '../../../../src/monitoring/logs/findings.ts';
import type { LogFilter } from '../../../../src/monitoring/logs/line.ts';
import { formatRow, type Extent, type StoredLine } from '../../../../src/monitoring/logs/rows.ts';

/** Rows that are read together. */
export type Block = Readonly<Pick<Extent, 'minUs' | 'maxUs' | 'firstSeq' | 'lastSeq'>> & {
  readonly lane: string;
  /** Never rejects. Unreadable rows are absent. The caller may free the buffer. */
  read(): Promise<Buffer>;
};

/** One peer's lines of an app, as a search sees them. */
export type Shelf = {
  readonly peer: PeerId;
  /** The blocks that may have such lines. */
  blocks(filter: LogFilter): readonly Block[];
  /** False for a row that has expired, or that another block also has. */
  shows(block: Block, row: Pick<StoredLine, 'timeUs' | 'seq'>): boolean;
  /** Ask after the search, which may find damage. */
  reach(): Reach;
};

export function blocksOf(lines: readonly StoredLine[]): readonly Block[] {
  if (lines.length === 0) return [];
  const times = lines.map(({ timeUs }) => timeUs);
  const read = async (): Promise<Buffer> => Buffer.from(lines.map(formatRow).join(''));
  const [firstSeq, lastSeq] = [lines[0]?.seq ?? 0, lines.at(-1)?.seq ?? 0];
  return [{ minUs: Math.min(...times), maxUs: Math.max(...times), firstSeq, lastSeq, lane: 'ring', read }];
}

export function ringShelf(peer: PeerId, lines: readonly StoredLine[], cutBy: Reach['cutBy']): Shelf {
  const blocks = blocksOf(lines);
  const reach = { sinceUs: blocks[0]?.minUs ?? null, ...(cutBy && { cutBy }) };
  return { peer, blocks: () => blocks, shows: () => true, reach: () => reach };
}
