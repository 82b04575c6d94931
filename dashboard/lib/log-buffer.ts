import { withoutCodes } from './format.ts';

export type Line = {
  readonly key: number;
  readonly time: string;
  readonly source: string;
  readonly text: string;
};

export const LINES_MAX = 2_000;

/** The newest lines of a log session. `src/monitoring/logs/log-event.ts` writes the events. */
export class LogBuffer {
  lines: readonly Line[] = [];
  #cursor = '';
  #rest = '';
  #count = 0;

  /** Drops an incomplete event. @returns the `Last-Event-ID` for the next connection */
  resume(): string {
    this.#rest = '';
    return this.#cursor;
  }

  push(chunk: string): void {
    const events = (this.#rest + chunk).split('\n\n');
    this.#rest = events.pop() ?? '';
    const fresh: Line[] = [];
    for (const field of events.flatMap((event) => event.split('\n'))) {
      if (field.startsWith('id: ')) this.#cursor = field.slice('id: '.length);
      const [, time, source = '', text = ''] = /^data: (\S+) (.+?\]): ?(.*)$/s.exec(field) ?? [];
      if (time !== undefined) fresh.push({ key: (this.#count += 1), time, source, text: withoutCodes(text) });
    }
    if (fresh.length > 0) this.lines = [...this.lines, ...fresh].slice(-LINES_MAX);
  }
}

/** Keeps the lines that contain every word of `filter`, and none of the words that start with a minus. */
export function filterLines(lines: readonly Line[], filter: string): readonly Line[] {
  const words = filter
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== '' && word !== '-');
  return lines.filter(({ source, text }) => {
    const line = `${source} ${text}`.toLowerCase();
    return words.every((word) =>
      word.startsWith('-') ? !line.includes(word.slice(1)) : line.includes(word),
    );
  });
}
