import { LineSplitter } from '../../../src/lib/text/line-splitter.ts';

const ROW_CHARS_MAX = 2 ** 24;

export type ServerEvent = {
  /** Send this as Last-Event-ID to resume after the event. */ readonly id: string | null;
  readonly lines: readonly string[];
};

/** Incremental parser for server-sent events. https://html.spec.whatwg.org/#parsing-an-event-stream */
export class SseParser {
  /** The reconnection delay, if the server has sent one. */
  retryMs: number | null = null;
  readonly #rows = new LineSplitter(ROW_CHARS_MAX);
  #id: string | null = null;
  #lines: string[] = [];

  /** Returns the events that this chunk completes. */
  push(text: string): readonly ServerEvent[] {
    const events: ServerEvent[] = [];
    for (const field of this.#rows.push(text)) {
      if (field !== '') this.#take(field);
      else if (this.#lines.length > 0) {
        events.push({ id: this.#id, lines: this.#lines });
        this.#lines = [];
      }
    }
    return events;
  }

  #take(row: string): void {
    const colon = row.indexOf(':');
    const name = colon === -1 ? row : row.slice(0, colon);
    const value = colon === -1 ? '' : row.slice(colon + (row[colon + 1] === ' ' ? 2 : 1));
    if (name === 'data') this.#lines.push(value);
    // Kith's extension for text that a `data` field cannot carry verbatim.
    if (name === 'json') this.#lines = [String(JSON.parse(value))];
    if (name === 'id') this.#id = value;
    if (name === 'retry' && /^\d+$/.test(value)) this.retryMs = Number(value);
  }
}
