/*
 * A search orders all lines by time, then peer, then `seq`. No two lines share that key, so one key is the cursor for
 * all peers. A context line belongs to the first hit that reaches it, and comes only on that hit's page.
 */
import { PlatformError } from '../../errors.ts';
import type { AppId, PeerId } from '../../ids.ts';
import type { LogFindings, LogQuery } from './query-types.ts';
import type { StoredLine } from './rows.ts';

/** A page ends with the hit that reaches one of these limits. */
export const PAGE_MAX = { lines: 10_000, chars: 2_000_000 } as const;
export const CONTEXT_MAX = 100;

export type LineKey = { readonly timeUs: number; readonly peer: string; readonly seq: number };
export type KeyedLine = StoredLine & { readonly peer: PeerId };
export type Hit = { readonly line: KeyedLine; readonly context: readonly KeyedLine[] };
export type Reach = Omit<LogFindings['seen'][number], 'peer'>;

export type PeerFindings = {
  /** In the order of the search. */
  readonly hits: readonly Hit[];
  /** The peer has searched up to and including this key. Null if it has reached the end. */
  readonly stop: LineKey | null;
  readonly reach: Reach;
};

export function compareKeys(a: LineKey, b: LineKey): number {
  return a.timeUs - b.timeUs || (a.peer === b.peer ? a.seq - b.seq : a.peer < b.peer ? -1 : 1);
}

export function directionOf({ from }: Pick<LogQuery, 'from'>): 1 | -1 {
  return from === 'oldest' ? 1 : -1;
}

/** The last key before all lines at that time, in the given direction. */
export function keyBefore(timeUs: number, direction: 1 | -1): LineKey {
  return { timeUs: direction === 1 ? timeUs : timeUs + 1, peer: '', seq: 0 };
}

export function formatCursor({ timeUs, seq, peer }: LineKey): string {
  return `${timeUs}.${seq}.${peer}`;
}

export function parseCursor(cursor: string): LineKey {
  const [, time, seq, peer] = /^(\d{1,16})\.(\d{1,16})\.([\w-]{0,128})$/.exec(cursor) ?? [];
  if (peer !== undefined) return { timeUs: Number(time), seq: Number(seq), peer };
  throw new PlatformError('bad_request', 'The cursor is not from a search of the log', {
    hint: 'Start the search again without a cursor',
  });
}

/** Counts what a page holds. */
export class PageRoom {
  #hits: number;
  #lines: number = PAGE_MAX.lines;
  #chars: number = PAGE_MAX.chars;

  constructor(limit: number) {
    this.#hits = limit;
  }

  get isFull(): boolean {
    return this.#hits <= 0 || this.#lines <= 0 || this.#chars <= 0;
  }

  /** Returns false if the page was full already. */
  take(line: StoredLine, context: readonly StoredLine[] = []): boolean {
    if (this.isFull) return false;
    this.#hits -= 1;
    this.#lines -= 1 + context.length;
    this.#chars -= context.reduce((sum, { text }) => sum + text.length, line.text.length);
    return true;
  }
}

/** The page ends where the first peer stopped, since that peer may have more hits just after it. */
export function mergeFindings(
  app: AppId,
  query: LogQuery,
  answers: ReadonlyMap<PeerId, PeerFindings | null>,
): LogFindings {
  const direction = directionOf(query);
  const compare = (a: LineKey, b: LineKey): number => direction * compareKeys(a, b);
  const [stop] = [...answers.values()].flatMap((answer) => answer?.stop ?? []).sort(compare);
  const hits = [...answers.values()]
    .flatMap((answer) => answer?.hits ?? [])
    .filter(({ line }) => stop === undefined || compare(line, stop) <= 0)
    .sort((a, b) => compare(a.line, b.line));
  const room = new PageRoom(query.limit);
  const page = hits.filter(({ line, context }) => room.take(line, context));
  const next = page.length < hits.length ? page.at(-1)?.line : stop;
  const around = new Set(page.flatMap(({ context }) => context));
  return {
    lines: [...page.map(({ line }) => line), ...around].sort(compareKeys).map((line) => {
      const { timeUs, source, process, text, peer } = line;
      const found = { app, timeUs, source, process, text, peer };
      return around.has(line) ? { ...found, isContext: true as const } : found;
    }),
    next: next === undefined ? null : formatCursor(next),
    seen: [...answers].flatMap(([peer, answer]) => (answer === null ? [] : { peer, ...answer.reach })),
    missing: [...answers].flatMap(([peer, answer]) => (answer === null ? peer : [])),
  };
}
