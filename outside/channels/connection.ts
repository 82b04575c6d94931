/*
 * Carries many channels over one socket, and notices when the other end has gone silent. Links to sites use it,
 * and so does `ps:forward`.
 *
 * libp2p's yamux does not bound what a stream buffers (see agent/hosts/mesh/flow.ts), and the other end of a link is not
 * trusted. With HTTP/2, only one end can open streams.
 */
import type { Duplex } from 'node:stream';
import { PlatformError } from '../../src/errors.ts';
import { wireBytes } from '../../src/sites/link/costs.ts';
import {
  encodeFrame,
  FRAME,
  frameReader,
  PAYLOAD_BYTES_MAX,
  type Frame,
} from '../../src/sites/link/frames.ts';
import { LinkChannel } from './link-channel.ts';

/** Time is counted in ticks, so that a stalled agent does not blame the other end. */
const TICK_MS = 5_000;
/** Many NAT routers and proxies forget a connection after a minute of silence. */
const QUIET_TICKS = 11;
/** Enough for four retransmissions at a round trip of 600 ms. */
const PATIENCE_TICKS = 6;
/** For each end. */
const CHANNELS_MAX = 128;
/** Each channel waits after one frame, so only an end that asks without reading gets this far. */
const UNSENT_BYTES_MAX = 6 * 1024 * 1024;
const EMPTY = Buffer.alloc(0);

export type ConnectionOptions = {
  readonly isDialler: boolean;
  readonly onChannel: (channel: Duplex) => void;
  /** Asks after every silent tick. That notices a loss within 35 s, and costs some traffic. */
  readonly isWatchful?: boolean;
  /** The most that a frame carries. `CHANNELS_MAX` such frames must stay below `UNSENT_BYTES_MAX`. */
  readonly payloadBytes?: number;
  /** Called every few seconds while there is traffic. */
  readonly onTraffic?: (bytes: number, wasHeard: boolean) => void;
};

export class Connection {
  readonly #socket: Duplex;
  readonly #options: ConnectionOptions;
  readonly #closed = new AbortController();
  readonly #own = new Map<number, LinkChannel>();
  readonly #theirs = new Map<number, LinkChannel>();
  readonly #writers: (() => void)[] = [];
  readonly #timer: NodeJS.Timeout;
  /** The dialler's channels are odd. */
  #nextId: number;
  #bytes = 0;
  #sinceSent = 0;
  #sinceHeard = 0;
  #sincePing: number | null = null;

  constructor(socket: Duplex, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#nextId = options.isDialler ? 1 : 2;
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
    const read = frameReader();
    socket.on('data', (chunk: Buffer) => {
      this.#bytes += wireBytes(chunk.length);
      this.#sinceHeard = 0;
      this.#sincePing = null;
      for (const frame of read(chunk)) if (!this.closed.aborted) this.#take(frame);
    });
    socket.on('drain', () => {
      for (const writer of this.#writers.splice(0)) writer();
    });
    for (const event of ['end', 'error', 'close']) socket.on(event, () => this.close());
    if (socket.destroyed || socket.readableEnded) queueMicrotask(() => this.close());
    socket.resume();
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  get hasRoom(): boolean {
    return this.#own.size < CHANNELS_MAX;
  }

  open(): Duplex {
    this.closed.throwIfAborted();
    if (!this.hasRoom)
      throw new PlatformError('unavailable', `The link already carries ${CHANNELS_MAX} requests`);
    const id = this.#nextId;
    this.#nextId = (id + 2) % 2 ** 32;
    // Someone is waiting now, so find out soon whether the connection has died.
    if (this.#sinceHeard > 0 && this.#sincePing === null) this.#ping();
    this.#send(FRAME.open, id);
    return this.#add(this.#own, id);
  }

  close(): void {
    if (this.closed.aborted) return;
    const error = new PlatformError('unavailable', 'The connection to the other cluster was lost');
    clearInterval(this.#timer);
    this.#socket.destroy();
    this.#options.onTraffic?.(this.#bytes, false);
    this.#closed.abort(error);
    for (const channel of [...this.#own.values(), ...this.#theirs.values()]) channel.cut(error);
    for (const writer of this.#writers.splice(0)) writer();
  }

  #take(frame: Frame): void {
    const { type, channel: id } = frame;
    const channels = id % 2 === this.#nextId % 2 ? this.#own : this.#theirs;
    if (type === FRAME.ping) this.#send(FRAME.pong, 0);
    else if (type !== FRAME.open) channels.get(id)?.receive(frame);
    else if (channels === this.#own || channels.has(id)) this.close();
    else if (channels.size >= CHANNELS_MAX) this.#send(FRAME.reset, id);
    else this.#options.onChannel(this.#add(channels, id));
  }

  #add(channels: Map<number, LinkChannel>, id: number): LinkChannel {
    const channel: LinkChannel = new LinkChannel({
      payloadBytes: this.#options.payloadBytes ?? PAYLOAD_BYTES_MAX,
      send: (type, payload, done) => {
        this.#send(type, id, payload);
        if (done === undefined) return;
        if (this.#socket.writableNeedDrain) this.#writers.push(done);
        else done();
      },
      forget: () => void (channels.get(id) === channel && channels.delete(id)),
    });
    channels.set(id, channel);
    return channel;
  }

  #send(type: number, channel: number, payload: Buffer = EMPTY): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    if (socket.writableLength > UNSENT_BYTES_MAX) return void socket.destroy();
    const bytes = encodeFrame({ type, channel, payload });
    const isFirst = socket.writableCorked === 0;
    this.#bytes += isFirst || payload.length > 1_000 ? wireBytes(bytes.length) : bytes.length;
    this.#sinceSent = 0;
    // The frames of one turn share a packet.
    if (isFirst) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    socket.write(bytes);
  }

  #ping(): void {
    this.#sincePing ??= 0;
    this.#send(FRAME.ping, 0);
  }

  #tick(): void {
    const { isDialler, isWatchful = false } = this.#options;
    // On a slow uplink, the sender's pings wait behind its data. So the receiver speaks up unasked.
    if (this.#sinceHeard === 0 && this.#sinceSent >= 2) this.#send(FRAME.pong, 0);
    if (this.#bytes > 0) this.#options.onTraffic?.(this.#bytes, this.#sinceHeard === 0);
    this.#bytes = 0;
    this.#sinceSent += 1;
    this.#sinceHeard += 1;
    if (this.#sincePing !== null) {
      this.#sincePing += 1;
      if (this.#sincePing >= PATIENCE_TICKS) this.close();
    } else if (this.#sinceHeard >= (isWatchful ? 1 : QUIET_TICKS + (isDialler ? 0 : 2))) this.#ping();
  }
}
