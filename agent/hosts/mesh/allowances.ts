/*
 * Bounds the memory that an inbound connection can take unless it belongs to a member. libp2p limits some buffers one by
 * one, to 4 MiB each, and others not at all, such as the answers to pings that the sender never reads. So everything that
 * a stranger makes us receive, send or open is charged to one allowance, and the connection ends when that is spent.
 */
import type { ConnectionEncrypter, MessageStream, StreamMuxerFactory } from '@libp2p/interface';
import type { AbstractMessageStream, AbstractStreamMuxer } from '@libp2p/utils';
import { abortQuietly } from './abort.ts';
import type { Gate } from './gate.ts';

/** Until the gate has counted the connection. A handshake takes about 2 KiB. */
const HANDSHAKE_BYTES = 64 * 1024;
/** Enough for the largest membership check, or for a ledger of 100 MB in the answer to a join request. */
const STRANGER_BYTES = 4 * 1024 * 1024;
/** A buffer holds about this much for each piece, however short the piece is. */
const PIECE_BYTES = 512;
/** A stranger needs three streams at most, and gets about thirty. */
const STREAM_BYTES = 128 * 1024;

export class Allowances {
  readonly #gate: Gate;
  readonly #byStream = new WeakMap<MessageStream, Allowance>();

  constructor(gate: Gate) {
    this.#gate = gate;
  }

  /** Call for each inbound connection, before its handshake. */
  open(connection: MessageStream): void {
    const allowance = new Allowance(connection);
    allowance.meter(connection, 1);
    this.#byStream.set(connection, allowance);
  }

  /** Lifts a member's limit after the handshake, and follows a stranger into the encrypted stream. */
  guardEncrypter(encrypter: ConnectionEncrypter): ConnectionEncrypter {
    const secureInbound = encrypter.secureInbound.bind(encrypter);
    encrypter.secureInbound = async (connection, options) => {
      const secured = await secureInbound(connection, options);
      const allowance = this.#byStream.get(connection);
      if (this.#gate.isMember(secured.remotePeer.toString())) allowance?.add(Infinity);
      else if (allowance !== undefined) {
        allowance.meter(secured.connection, 1);
        this.#byStream.set(secured.connection, allowance);
      }
      return secured;
    };
    return encrypter;
  }

  /** Follows a stranger into the streams that it opens. */
  guardMuxer(factory: StreamMuxerFactory): StreamMuxerFactory {
    const createStreamMuxer = factory.createStreamMuxer.bind(factory);
    factory.createStreamMuxer = (connection) => {
      const muxer = createStreamMuxer(connection) as AbstractStreamMuxer;
      const allowance = this.#byStream.get(connection);
      if (allowance === undefined) return muxer;
      allowance.add(STRANGER_BYTES);
      const onRemoteStream = muxer.onRemoteStream.bind(muxer);
      muxer.onRemoteStream = (stream) => {
        // The muxer then drops the frames that follow.
        if (!allowance.spend(STREAM_BYTES)) throw new Error('A non-member opened too many streams');
        // The connection has already paid for the bytes.
        allowance.meter(stream, 0);
        onRemoteStream(stream);
      };
      return muxer;
    };
    return factory;
  }
}

class Allowance {
  readonly #connection: MessageStream;
  #bytes = HANDSHAKE_BYTES;

  constructor(connection: MessageStream) {
    this.#connection = connection;
  }

  add(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Returns false if the allowance is spent. */
  spend(bytes: number): boolean {
    if (this.#bytes < 0) return false;
    this.#bytes -= bytes;
    if (this.#bytes >= 0) return true;
    // libp2p is in the middle of a read or write.
    queueMicrotask(() => abortQuietly(this.#connection, 'A non-member sent too much'));
    return false;
  }

  /** Charges for each piece in either direction, and `perByte` for each byte received. */
  meter(metered: MessageStream, perByte: number): void {
    // A listener for `message` would take away the data that libp2p keeps for its next reader.
    const stream = metered as AbstractMessageStream;
    const [onData, send] = [stream.onData.bind(stream), stream.send.bind(stream)];
    stream.onData = (data) => {
      if (this.spend(PIECE_BYTES + perByte * data.byteLength)) onData(data);
    };
    stream.send = (data) => this.spend(PIECE_BYTES) && send(data);
  }
}
