import { randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { PlatformError } from '../../src/errors.ts';
import { encodeFrame, FRAME } from '../../src/api/dynos/attach-frames.ts';
import { reasonOf } from './open-streams.ts';

export type AttachSession = {
  /** Carries the frames defined in `src/api/dynos/attach-frames.ts`. */
  readonly stream: Duplex;
  /** The stream carries another protocol, so an added frame would corrupt it. */
  readonly isRaw?: true;
  readonly hasTty: boolean;
  /** The client's stdin is not a terminal. It sends a lone ^D at end of input, and fails if we have closed by then. */
  readonly endsInput: boolean;
  /** Aborts when the caller loses access; see `src/api/people/grant.ts`. */
  readonly ended: AbortSignal;
};

export const ATTACH_WITHIN_MS = 60_000;
const SESSIONS_MAX = 500;
/** A stream that has not accepted its last frame within this time is destroyed. */
const LAST_FRAME_MS = 5_000;

/** Processes waiting for a client to attach, keyed by the secret in their attach URL. Disposing closes all sessions. */
export class AttachSessions implements Disposable {
  readonly #waiting = new Map<string, AttachSession & { readonly timer: NodeJS.Timeout }>();
  readonly #attached = new Set<Duplex>();
  readonly #withinMs: number;

  constructor(withinMs = ATTACH_WITHIN_MS) {
    this.#withinMs = withinMs;
  }

  /** Returns a single-use secret. If no client attaches within a minute, the process is notified and disconnected. */
  open(session: AttachSession): string {
    if (this.#waiting.size >= SESSIONS_MAX) {
      session.stream.destroy();
      throw new PlatformError(
        'rate_limit',
        `Cannot attach: ${SESSIONS_MAX} dynos are already waiting for a client on this host`,
        {
          hint: 'Try again in a minute',
        },
      );
    }
    // HTTP methods start with a letter, so the 0 distinguishes an attach from a request on the shared port.
    const secret = `0${randomBytes(32).toString('base64url')}`;
    const timer = setTimeout(() => giveUp(session.stream), this.#withinMs);
    // `close` follows every error. The code that attaches adds its own listeners.
    session.stream.on('error', () => {});
    this.#waiting.set(secret, { ...session, timer });
    const forget = (): void => this.#forget(secret, session.stream);
    if (session.stream.closed) forget();
    else session.stream.once('close', forget);
    return secret;
  }

  /** Redeems a secret. Returns null if it is unknown or already used. */
  take(secret: string): AttachSession | null {
    const session = this.#waiting.get(secret);
    if (session === undefined) return null;
    clearTimeout(session.timer);
    this.#waiting.delete(secret);
    this.#attached.add(session.stream);
    return session;
  }

  [Symbol.dispose](): void {
    for (const { stream } of this.#waiting.values()) stream.destroy();
    for (const stream of this.#attached) stream.destroy();
  }

  #forget(secret: string, stream: Duplex): void {
    clearTimeout(this.#waiting.get(secret)?.timer);
    this.#waiting.delete(secret);
    this.#attached.delete(stream);
  }
}

/** When the client loses access, sends it the reason and disconnects the process. */
export function onAbort(ended: AbortSignal, stream: Duplex, tell: (error: PlatformError) => void): void {
  const end = (): void => {
    tell(reasonOf(ended));
    stream.destroy();
  };
  if (ended.aborted) end();
  else ended.addEventListener('abort', end, { once: true });
  stream.once('close', () => ended.removeEventListener('abort', end));
}

/** Reports that no client attached, so that the dyno's peer can log R13, then closes the stream. */
function giveUp(stream: Duplex): void {
  const cut = setTimeout(() => stream.destroy(), LAST_FRAME_MS);
  stream.once('close', () => clearTimeout(cut));
  stream.end(encodeFrame(FRAME.absent), () => stream.destroy());
}
