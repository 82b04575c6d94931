import type { Socket } from 'node:net';
import { sendJson } from '../../../lib/processes/json-lines.ts';
import type { KeptDyno } from './kept-dyno.ts';
import type { KeeperRecord, Told } from './protocol.ts';

const BATCH_BYTES = 32 * 1024;

type Follow = {
  readonly dyno: KeptDyno;
  /** Number of the last line that was sent. */ seq: number;
  started: boolean;
  listening: boolean;
  readonly exited: boolean;
};

/**
 * Sends dyno events to one agent, in order for each dyno: started, listening, output, exited. Unsent events stay in
 * each dyno's ring buffer and flags, so a slow agent costs no extra memory. It sees gaps when a ring overflows.
 */
export class AgentLink {
  readonly #socket: Socket;
  readonly #follows = new Map<string, Follow>();
  #isBlocked = false;
  #isScheduled = false;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('drain', () => {
      this.#isBlocked = false;
      this.wake();
    });
  }

  send(record: KeeperRecord): void {
    if (!this.#socket.writable) return;
    if (!sendJson(this.#socket, record)) this.#isBlocked = true;
  }

  /** Sends a dyno's events that come after `told`. With null, sends all of them, including `started`. */
  follow(dyno: KeptDyno, told: Told | null): void {
    const { seq, listening, exited } = told ?? { seq: 0, listening: false, exited: false };
    this.#follows.set(dyno.id, { dyno, seq, started: told !== null, listening, exited });
    this.wake();
  }

  unfollow(dyno: string): void {
    this.#follows.delete(dyno);
  }

  /** Schedules a send of anything new. */
  wake(): void {
    if (this.#isScheduled || this.#isBlocked) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#pump();
    });
  }

  close(): void {
    this.#follows.clear();
    this.#socket.destroy();
  }

  /** Sends one batch per dyno in turn, so that a noisy dyno cannot starve the others. */
  #pump(): void {
    for (const [id, follow] of this.#follows) {
      if (this.#isBlocked || !this.#socket.writable) return;
      // Moves the dyno to the end, where this loop or the next one reaches it after all others.
      if (this.#advance(follow) && this.#follows.delete(id)) this.#follows.set(id, follow);
    }
  }

  /** Sends a dyno's next event. Returns false if there is none. */
  #advance(follow: Follow): boolean {
    const { dyno } = follow;
    if (!dyno.isStarted) return false;
    const { port, listening, host, exited } = dyno.record();
    if (!follow.started) {
      follow.started = true;
      this.send({ tag: 'started', dyno: dyno.id, port });
      return true;
    }
    if (listening && !follow.listening) {
      follow.listening = true;
      this.send({ tag: 'listening', dyno: dyno.id, host: host ?? null });
      return true;
    }
    const lines = dyno.ring.read(follow.seq + 1, BATCH_BYTES);
    const last = lines.at(-1);
    if (last !== undefined) {
      follow.seq = last[0];
      this.send({ tag: 'output', dyno: dyno.id, lines });
      return true;
    }
    if (exited === null) return false;
    this.#follows.delete(dyno.id);
    if (!follow.exited) this.send({ tag: 'exited', dyno: dyno.id, ...exited });
    return true;
  }
}
