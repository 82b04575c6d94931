import type { AppId, PeerId } from '../../../src/ids.ts';
import { isLater, type LogPosition } from '../../../src/monitoring/logs/position.ts';

/** A reader's position in one peer's log of each watched app; null if it has no position yet. */
export type Known = ReadonlyMap<AppId, LogPosition | null>;

/** The apps that have newer lines, with their latest positions. */
export type News = readonly (readonly [app: AppId, position: LogPosition])[];

type Waiting = { readonly known: Known; readonly answer: (news: News) => void };

/** Holds other peers' long polls until an app that they watch logs a line, so that idle apps cause little traffic. */
export class NewsBoard {
  readonly #position: (app: AppId) => LogPosition | null;
  readonly #waiting = new Map<PeerId, Waiting>();

  /** @param position returns this peer's latest position in an app's log, or null if it has no lines */
  constructor(position: (app: AppId) => LogPosition | null) {
    this.#position = position;
  }

  /**
   * Resolves as soon as there are newer lines, or with an empty list after `withinMs`. Each peer has at most one
   * waiting poll: a new one means that it abandoned the previous one, which resolves empty.
   */
  async ask(from: PeerId, known: Known, withinMs: number): Promise<News> {
    const news = this.#news(known);
    if (news.length > 0 || withinMs === 0) return news;
    return new Promise((resolve) => {
      const timer = setTimeout(() => answer([]), withinMs).unref();
      const answer = (found: News): void => {
        clearTimeout(timer);
        if (this.#waiting.get(from)?.answer === answer) this.#waiting.delete(from);
        resolve(found);
      };
      this.#waiting.get(from)?.answer([]);
      this.#waiting.set(from, { known, answer });
    });
  }

  /** Call after the app has logged a line on this peer. */
  said(app: AppId): void {
    for (const { known, answer } of this.#waiting.values()) if (known.has(app)) answer(this.#news(known));
  }

  close(): void {
    for (const { answer } of this.#waiting.values()) answer([]);
  }

  #news(known: Known): News {
    return [...known].flatMap(([app, reached]) => {
      const position = this.#position(app);
      const isNews = position !== null && (reached === null || isLater(position, reached));
      return isNews ? [[app, position] as const] : [];
    });
  }
}
