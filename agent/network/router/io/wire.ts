import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import type { ByteWriter } from '../../../../src/network/routing/http1/byte-writer.ts';
import { END_OF_INPUT, readBare, socketOf, type BareConnection, type BareReader } from './bare-connection.ts';
import { beginEvent, endEvent, eventTime } from './event-time.ts';
import { hearOut } from './patient-socket.ts';
import { isBorrowed, SHARED, sizeReads, viewOf } from './read-buffer.ts';
import { PACED_BYTES_MIN, ReadPace } from './read-pace.ts';
import { descriptorOf, readInto, writesAtOnce } from './socket-internals.ts';
import { cut } from '../../../lib/splice.ts';
import { PIECE, TurnInput } from './turn-input.ts';
import { OUTPUT, TurnOutput } from './turn-output.ts';
import { writeLater } from './write-later.ts';
import { isClear, writeNow } from './write-now.ts';

/** Receives the events of a `Wire`. */
export interface Receiver {
  /** The next read on any connection overwrites `data`. Use `keep` for bytes that must outlive this call. */
  onData(data: Buffer): void;
  /** The other side has finished sending. */
  onEnd(): void;
  /** The connection has closed, perhaps after an error. */
  onClose(): void;
  onDrain(): void;
}

/** A stream whose `_writev` keeps no reference to the bytes that it gets, so they may be borrowed. */
export interface Copier {
  readonly copiesWrites: true;
}

/** A smaller TLS record is passed on at once, unless it follows a larger one. */
const JOINED_RECORD_BYTES_MIN = 4 * 1024;

/** A TLS connection reads no more in one turn, so a slow receiver holds about as much as with a plain one. */
const TURN_BYTES_MAX = 256 * 1024;

/** Small writes are joined up to this size, which is one TLS record. */
const JOINED_BYTES_MAX = 16 * 1024;

/** Copying this much costs less than a second system call. Twice as much must fit in `OUTPUT`. */
const COPIED_BYTES_MAX = 64 * 1024;

/** A reset drops what the other side has not received. This much fits in Linux's default receive buffer. */
const RESET_BYTES_MAX = 64 * 1024;

const NOW = Promise.resolve();
const WIRE = Symbol('wire');
type Wired = Duplex & { [WIRE]?: Wire };

/** Returns the same bytes in memory that later reads leave alone. */
export function keep(data: Buffer): Buffer {
  return isBorrowed(data) ? Buffer.from(data) : data;
}

export function wireOf(socket: Wired): Wire {
  return socket[WIRE] ?? new Wire(socket);
}

/**
 * Reads and writes a socket without the cost of Node's streams. Whenever bytes have to wait, in either direction, they
 * are copied into the stream, which keeps their order and provides backpressure.
 */
export class Wire implements BareReader {
  receiver: Receiver | null = null;
  /** Lets `abort` reset the connection, which frees its port at once. */
  mayReset = false;
  /** A bare connection gets its stream only when it needs one. Both are null once it has closed without one. */
  #bare: BareConnection | null = null;
  #stream: Duplex | null = null;
  readonly #onClosed: () => void;
  readonly #descriptor: number;
  readonly #isSocket: boolean;
  #isPaused = false;
  #hasEnded = false;
  #isHeardOut = false;
  #closesAfterFlush = false;
  readonly #unsent = new TurnOutput();
  #records: TurnInput | null = null;
  /** A receiver gets its first record at once, so bytes on an idle connection never reach its next user. */
  #isReceiving = false;
  #sentBytes = 0;
  #pace: ReadPace | null = null;

  /** @param onClosed called once, even after `release` or `destroy` */
  constructor(connection: Duplex | BareConnection, onClosed: () => void = ignore) {
    const isStream = connection instanceof Duplex;
    this.#onClosed = onClosed;
    this.#isSocket = !isStream || connection instanceof Socket;
    this.#descriptor = isStream ? descriptorOf(connection) : connection.fd;
    if (isStream) this.#adopt(connection);
    else readBare((this.#bare = connection), SHARED, this);
  }

  get socket(): Duplex {
    if (this.#bare !== null) this.#adopt(socketOf(this.#bare));
    return (this.#stream ??= new Duplex().destroy());
  }

  /** Whether `onDrain` is due. */
  get isFull(): boolean {
    return this.#stream?.writableNeedDrain ?? false;
  }

  /** Whether the connection is open and has no unread input. */
  get isQuiet(): boolean {
    if (this.#bare !== null) return !this.#hasEnded;
    return this.socket.readable && this.socket.readableLength === 0 && (this.#records?.length ?? 0) === 0;
  }

  /** Whether reads are large. Node can shrink them only after the next read. */
  get isFast(): boolean {
    return this.#pace?.isFast ?? false;
  }

  /** Whether the current receiver has had a large read. */
  get isBulky(): boolean {
    return this.#pace !== null;
  }

  /** Sends all further events to `receiver`, and resumes reading. */
  attach(receiver: Receiver): this {
    if (this.receiver === null && this.#stream !== null) {
      this.#stream.on('data', onData);
      this.#isPaused = true;
    }
    this.receiver = receiver;
    this.#isReceiving = false;
    if (!this.isFast) this.#pace = null;
    this.resume();
    return this;
  }

  /** See `hearOut`. */
  hearOut(isHeardOut: boolean): void {
    this.#isHeardOut = isHeardOut;
    if (this.#stream !== null) hearOut(this.#stream, isHeardOut);
  }

  /** Returns the socket for use as an ordinary stream. */
  release(): Duplex {
    this.flush();
    this.receiver = null;
    this.socket.off('data', onData);
    this.#queueRecords();
    return this.socket;
  }

  /** Closes the connection without telling the receiver. */
  destroy(): void {
    this.receiver = null;
    this.abort();
  }

  /** Closes the connection, and drops the output that the kernel does not take at once. */
  abort(): void {
    this.flush();
    this.#records?.take();
    const resets = this.mayReset && this.#sentBytes <= RESET_BYTES_MAX;
    if (resets && this.#stream !== null) cut(this.#stream);
    else this.#stream?.destroy();
    if (this.#bare === null) return;
    if (resets) this.#bare.reset();
    else this.#bare.close();
    // As with a stream, the caller finishes before anyone hears of the close.
    void NOW.then(() => {
      this.#onClosed();
      this.receiver?.onClose();
    });
    this.#bare = null;
  }

  pause(): void {
    this.#isPaused = true;
    this.socket.pause();
    this.#queueRecords();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.socket.resume();
  }

  /** Bytes that the kernel has not taken yet. */
  get unsentBytes(): number {
    return this.#unsent.length + (this.#stream?.writableLength ?? 0);
  }

  /**
   * Writes bytes or latin1 text. If this returns false, wait for `onDrain`. Small writes wait until all ready input has
   * been handled. A head and its body then take one system call, and the other side wakes once for many messages.
   */
  write(data: Buffer | string): boolean {
    const mayWait = this.#mayJoin(data.length);
    if (!mayWait && !this.#mayFollowHead(data.length)) {
      this.flush();
      return this.#send(typeof data === 'string' ? Buffer.from(data, 'latin1') : data);
    }
    const out = this.#unsent.extend(data.length, this);
    if (typeof data === 'string') out.addLatin1(data);
    else out.addBytes(data, 0, data.length);
    if (mayWait) return true;
    this.flush();
    return !this.isFull;
  }

  /** Like `write`. The caller may reuse `built` afterwards. */
  writeBuilt(built: ByteWriter): void {
    if (this.#mayJoin(built.length)) return this.#unsent.extend(built.length, this).add(built);
    this.flush();
    const sent = this.#writeNow(built.bytes, 0, built.length);
    if (sent < built.length) this.socket.write(Buffer.from(built.bytes.subarray(sent, built.length)));
  }

  /** Call before ending or destroying `socket` directly. */
  flush(): void {
    const { start, length } = this.#unsent;
    this.#unsent.length = 0;
    const sent = length === 0 ? 0 : this.#writeNow(OUTPUT.bytes, start, length);
    if (sent < length)
      this.socket.write(OUTPUT.bytes.toString('latin1', start + sent, start + length), 'latin1');
    if (!this.#closesAfterFlush) return;
    this.#closesAfterFlush = false;
    this.close();
  }

  /** Drops the output that waits for the end of this turn. Returns whether there was any. */
  takeBack(): boolean {
    if (this.#unsent.length === 0) return false;
    this.#unsent.length = 0;
    return true;
  }

  end(): void {
    this.flush();
    this.socket.end();
  }

  /**
   * Like `end`, for when the other side has nothing more to send. Closing at once saves two system calls, but a stray byte
   * would then make the kernel drop what it still holds. So that is done only after little output.
   */
  close(): void {
    if (this.#unsent.length > 0) this.#closesAfterFlush = true;
    else if (this.#descriptor !== -1 && this.unsentBytes === 0 && this.#sentBytes <= JOINED_BYTES_MAX)
      this.abort();
    else this.socket.end();
  }

  /** Handles input, which may be borrowed. Returns false if it had to wait and the stream is now full. */
  receive(data: Buffer): boolean {
    const { receiver } = this;
    if (receiver === null || !this.#isFlowing) return this.socket.push(keep(data));
    beginEvent();
    receiver.onData(data);
    endEvent();
    return true;
  }

  /** Delivers the input that waits for the end of this turn. */
  flushInput(): void {
    this.#records?.flush();
  }

  onBareRead(result: number): void {
    if (result > 0) this.#onRead(result);
    else if (result === END_OF_INPUT) {
      this.#hasEnded = true;
      this.receiver?.onEnd();
    } else this.abort();
  }

  #adopt(socket: Wired): void {
    socket[WIRE] = this;
    this.#stream = socket;
    this.#bare = null;
    if (this.#isHeardOut) hearOut(socket, true);
    if (this.#descriptor !== -1) readInto(socket, SHARED, (bytes) => this.#onRead(bytes));
    else if (this.#isSocket) readInto(socket, PIECE, (bytes) => this.#onRecord(bytes));
    // libuv reports the end of input only once. A stream that has missed it would never close by itself.
    if (this.#hasEnded) socket.push(null);
    else socket.on('end', onEnd);
    socket.on('close', this.#onClosed).on('close', onClose);
    socket.on('drain', onDrain).on('error', ignore);
    if (this.receiver !== null) socket.on('data', onData);
  }

  #mayJoin(bytes: number): boolean {
    return this.#isSocket && this.unsentBytes + bytes <= JOINED_BYTES_MAX;
  }

  /** Whether to copy a larger write behind the waiting output, such as a page behind its head, to save a system call. */
  #mayFollowHead(bytes: number): boolean {
    return this.#descriptor !== -1 && this.#unsent.length > 0 && this.unsentBytes + bytes <= COPIED_BYTES_MAX;
  }

  #send(data: Buffer): boolean {
    const sent = this.#writeNow(data, 0, data.length);
    if (sent === data.length) return true;
    const rest = sent === 0 ? data : data.subarray(sent);
    if (!isBorrowed(rest) || copiesAtOnce(this.socket)) return this.socket.write(rest);
    return this.#isSocket ? writeLater(this.socket, rest) : this.socket.write(Buffer.from(rest));
  }

  #writeNow(bytes: Buffer, start: number, length: number): number {
    this.#sentBytes += length;
    return this.#bare !== null || isClear(this.socket) ? writeNow(this.#descriptor, bytes, start, length) : 0;
  }

  #onRead(bytes: number): boolean {
    if (bytes >= PACED_BYTES_MIN) this.#pace ??= new ReadPace();
    if (this.#pace?.add(bytes, eventTime()) === true) sizeReads(this.socket, this.#pace.isFast);
    return this.receive(viewOf(bytes));
  }

  #onRecord(bytes: number): boolean {
    const isWorthJoining = bytes >= JOINED_RECORD_BYTES_MIN && this.#isReceiving && this.#isFlowing;
    this.#isReceiving = true;
    if (!isWorthJoining && (this.#records?.length ?? 0) === 0)
      return this.receive(Buffer.from(PIECE.subarray(0, bytes)));
    this.#records ??= new TurnInput((data) => {
      // Reading nothing starts a socket that has stopped at `TURN_BYTES_MAX`.
      if (this.receive(data) && this.#isFlowing) this.socket.read(0);
    });
    this.#records.add(bytes);
    return this.#records.length < TURN_BYTES_MAX;
  }

  get #isFlowing(): boolean {
    return this.receiver !== null && !this.#isPaused && (this.#stream?.readableLength ?? 0) === 0;
  }

  /** Moves joined records to the stream. The end of input may be there already, and must stay behind them. */
  #queueRecords(): void {
    if (this.#records === null) return;
    for (const data of this.#records.take().toReversed()) this.socket.unshift(data);
  }
}

/** OpenSSL encrypts a write into its own memory before the call returns. test/network/router/wire.test.ts checks that. */
function copiesAtOnce(stream: Duplex & Partial<Copier>): boolean {
  const copies = stream instanceof TLSSocket ? !stream.connecting : stream.copiesWrites === true;
  return copies && writesAtOnce(stream);
}

// All sockets share these listeners, which saves memory for each idle connection.

function onData(this: Duplex, data: Buffer): void {
  wireOf(this).receiver?.onData(data);
}

function onEnd(this: Duplex): void {
  wireOf(this).flushInput();
  wireOf(this).receiver?.onEnd();
}

function onClose(this: Duplex): void {
  wireOf(this).flushInput();
  wireOf(this).receiver?.onClose();
}

function onDrain(this: Duplex): void {
  wireOf(this).receiver?.onDrain();
}

export function ignore(): void {
  // Errors are handled by the `close` event that follows.
}
