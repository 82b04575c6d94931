import { connect, type Socket } from 'node:net';
import { Duplex, Transform } from 'node:stream';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import { FRAME, framesOf } from '../../../../src/api/dynos/attach-frames.ts';
import { onJsonLines, sendJson } from '../../../lib/processes/json-lines.ts';
import { within } from '../../../lib/waiting/within.ts';
import {
  KEEPER_PROTOCOL,
  SET_UP_MS_MAX,
  type AttachAnswer,
  type KeeperRecord,
  type Request,
} from '../keeper/protocol.ts';
import { readLine } from '../keeper/read-line.ts';

const ANSWER_MS_MAX = 30_000;
const ATTACH_MS_MAX = 10_000;
const LOST = "lost the connection to this host's keeper process";

type Waiting = { readonly resolve: (value: unknown) => void; readonly reject: (error: Error) => void };
export type KeeperEvent = Exclude<KeeperRecord, { tag: 'reply' | 'refused' | 'superseded' }>;

/** One connection to a keeper, carrying requests, responses and events. */
export class KeeperClient {
  readonly #socket: Socket;
  readonly #waiting = new Map<number, Waiting>();
  readonly #onEvent: (event: KeeperEvent) => void;
  #lastId = 0;
  #isSuperseded = false;

  /** @param onLost called once when the connection closes; with true if another agent took over the keeper */
  constructor(
    socket: Socket,
    onEvent: (event: KeeperEvent) => void,
    onLost: (isSuperseded: boolean) => void,
  ) {
    this.#socket = socket;
    this.#onEvent = onEvent;
    // `close` follows every error and handles it.
    socket.on('error', () => {});
    socket.once('close', () => {
      for (const { reject } of this.#waiting.values()) reject(new Error(LOST));
      onLost(this.#isSuperseded);
    });
    sendJson(socket, { tag: 'agent', protocol: KEEPER_PROTOCOL });
    onJsonLines(socket, (value) => this.#receive(value as KeeperRecord));
  }

  /** Resolves with the response, or rejects with the keeper's reason as the error message. */
  async request(request: Request): Promise<unknown> {
    const id = (this.#lastId += 1);
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const withinMs = ANSWER_MS_MAX + (request.tag === 'spawn' ? SET_UP_MS_MAX : 0);
    const silent = (): Error => new Error(`the keeper did not respond within ${withinMs / 1000} s`);
    this.#waiting.set(id, { resolve, reject });
    if (this.#socket.destroyed) reject(new Error(LOST));
    else sendJson(this.#socket, { ...request, id });
    try {
      return await within(promise, withinMs, silent);
    } finally {
      this.#waiting.delete(id);
    }
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(record: KeeperRecord): void {
    switch (record.tag) {
      case 'reply':
        this.#waiting.get(record.id)?.resolve(record.value);
        return;
      case 'refused':
        this.#waiting.get(record.id)?.reject(new Error(record.reason));
        return;
      case 'superseded':
        this.#isSuperseded = true;
        return;
      default:
        this.#onEvent(record);
    }
  }
}

/**
 * Opens a separate connection for a one-off dyno's stdio, with backpressure in both directions.
 * @param splitsOutput whether to return attach frames instead of raw output
 */
export async function attachToKeeper(
  socketPath: string,
  dyno: string,
  splitsOutput: boolean,
): Promise<Duplex> {
  const socket = connect({ path: socketPath, allowHalfOpen: true });
  socket.write(`${JSON.stringify({ tag: 'attach', dyno })}\n`);
  try {
    const answer = JSON.parse(await readLine(socket, 4_096, ATTACH_MS_MAX)) as AttachAnswer;
    if (answer.reason !== undefined) throw new Error(answer.reason);
    return splitsOutput && answer.isSplit !== true ? inFrames(socket) : socket;
  } catch (cause) {
    socket.destroy();
    throw new PlatformError('conflict', `Cannot attach to dyno "${dyno}": ${messageOf(cause)}`, { cause });
  }
}

/** Frames the output of a keeper that sends stdout and stderr as one raw stream. A keeper outlives upgrades. */
function inFrames(socket: Socket): Duplex {
  const framed = new Transform({
    transform(bytes: Buffer, _encoding, done) {
      done(null, framesOf(FRAME.data, bytes));
    },
  });
  const stdio = Duplex.from({ readable: socket.pipe(framed), writable: socket });
  // Unlike a socket, this Duplex emits an error if it is destroyed before it ends.
  return stdio.on('error', () => undefined);
}
