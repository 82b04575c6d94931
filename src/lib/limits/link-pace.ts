import { firstPace, type Pace, PACE_LIFE_MS, type SentUnit, stepPace, UNIT_BYTES } from './pace.ts';

export type Piece = SentUnit & { readonly bytes: number };

/** Other traffic may keep a modem's buffer full for hours, and a copy must still finish. This is 1 Mbit/s. */
export const LINK_BYTES_PER_MS_MIN = 125;
const PIECE_BYTES_MIN = 2 * UNIT_BYTES;
const PIECES_PER_WINDOW = 4;

/** One window of `pace.ts` for all bulk data to one peer. The peer acknowledges pieces, which grow with the window. */
export class LinkPace {
  #pace: Pace = firstPace(0);
  #beganAt = -Infinity;
  #tripMs = 0;
  #bytesAhead = 0;

  get pieceBytes(): number {
    return Math.max(PIECE_BYTES_MIN, Math.floor(this.#windowBytes() / PIECES_PER_WINDOW));
  }

  get hasRoom(): boolean {
    return this.#bytesAhead < this.#windowBytes();
  }

  send(bytes: number, now: number): Piece {
    if (now - this.#beganAt > PACE_LIFE_MS) {
      // A closed window drains the queue, which would otherwise pass for a part of the least round trip.
      this.#pace = { ...firstPace(now), ...(this.#bytesAhead > 0 && { window: 0 }) };
      [this.#beganAt, this.#tripMs] = [now, 0];
    }
    this.#bytesAhead += bytes;
    return { at: now, ahead: this.#bytesAhead / UNIT_BYTES, bytes };
  }

  acknowledge(piece: Piece, now: number): void {
    this.forget(piece);
    if (piece.at < this.#beganAt) return;
    this.#pace = stepPace(this.#pace, piece, now);
    this.#tripMs = now - piece.at;
  }

  /** For a piece whose channel has closed. */
  forget({ bytes }: Piece): void {
    this.#bytesAhead -= bytes;
  }

  #windowBytes(): number {
    return Math.max(this.#pace.window * UNIT_BYTES, LINK_BYTES_PER_MS_MIN * this.#tripMs);
  }
}
