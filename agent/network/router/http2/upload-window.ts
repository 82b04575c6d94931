/*
 * A stream's window is both the most that it can send in a round trip, and the most that the router must hold if the dyno
 * stops reading. So windows are narrow, and become wide only during a fast upload, and only for a few uploads at once.
 *
 * Node can only set the window of all streams of a connection together. A wide connection therefore takes one of the
 * router's seats for each upload, and becomes narrow again if a new upload finds none. The connection's own window
 * reopens as soon as bytes arrive, so a stalled stream never holds up another.
 */
import type { ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { STREAM_WINDOW_BYTES, WIDE } from './limits.ts';

/** A request whose body may be larger than a narrow window. */
export type Upload = { readonly unreadBytes: number };

/** An upload is fast if it sends a narrow window within this time. */
const FAST_MS = 500;
/** How long a connection stays wide after its last fast upload. */
const LINGER_MS = 3_000;
const CHECK_MS = 250;
/** A client that has not confirmed the narrow window after this much input is ignoring it. */
const UNCONFIRMED_BYTES_MAX = 4 * WIDE.connectionBytes;

const router = { freeSeats: WIDE.seats as number };

/** The window for uploads on one client's connection. */
export class UploadWindow {
  readonly #session: ServerHttp2Session;
  readonly #socket: Socket;
  readonly #uploads = new Set<Upload>();
  /** `narrowing` lasts until the client confirms. */
  #state: 'narrow' | 'wide' | 'narrowing' = 'narrow';
  #seats = 0;
  /** Runs while the connection has seats. */
  #timer: NodeJS.Timeout | undefined;
  #sample = { since: -Infinity, bytes: 0 };
  #fastAt = 0;
  #readWhenNarrowed = 0;

  constructor(session: ServerHttp2Session, socket: Socket) {
    this.#session = session;
    this.#socket = socket;
  }

  add(upload: Upload): void {
    if (this.#uploads.size === 0) this.#sample = { since: performance.now(), bytes: 0 };
    this.#uploads.add(upload);
    if (this.#state === 'wide' && !this.#holdSeats(this.#uploads.size)) this.#narrow();
  }

  delete(upload: Upload): void {
    this.#uploads.delete(upload);
  }

  /** Counts bytes of an upload as they arrive. */
  count(bytes: number): void {
    this.#sample.bytes += bytes;
    if (this.#sample.bytes < STREAM_WINDOW_BYTES) return;
    const now = performance.now();
    const isFast = now - this.#sample.since <= FAST_MS;
    this.#sample = { since: now, bytes: 0 };
    if (!isFast) return;
    this.#fastAt = now;
    if (this.#state === 'narrow') this.#widen();
  }

  #widen(): void {
    const session = this.#session;
    if (session.destroyed || this.#uploads.size === 0 || !this.#holdSeats(this.#uploads.size)) return;
    this.#state = 'wide';
    this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref();
    session.settings({ initialWindowSize: WIDE.streamBytes });
    session.setLocalWindowSize(WIDE.connectionBytes);
  }

  #narrow(): void {
    this.#state = 'narrowing';
    this.#readWhenNarrowed = this.#socket.bytesRead;
    if (this.#session.destroyed) return;
    this.#session.settings({ initialWindowSize: STREAM_WINDOW_BYTES }, () => (this.#state = 'narrow'));
  }

  #check(): void {
    if (this.#session.destroyed || this.#state === 'narrow') {
      // Bytes that arrived through the wide window keep their seat until the dyno has read them.
      const holders = [...this.#uploads].filter(({ unreadBytes }) => unreadBytes > 2 * STREAM_WINDOW_BYTES);
      this.#holdSeats(Math.min(this.#seats, holders.length));
    } else if (this.#state === 'wide') {
      this.#holdSeats(Math.max(1, this.#uploads.size));
      if (performance.now() - this.#fastAt > LINGER_MS) this.#narrow();
    } else if (this.#socket.bytesRead - this.#readWhenNarrowed > UNCONFIRMED_BYTES_MAX)
      this.#socket.destroy();
    if (this.#seats > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** Takes or frees seats until the connection has this many. Changes nothing if too few are free. */
  #holdSeats(seats: number): boolean {
    if (seats - this.#seats > router.freeSeats) return false;
    router.freeSeats -= seats - this.#seats;
    this.#seats = seats;
    return true;
  }
}
