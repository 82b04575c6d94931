import { once } from 'node:events';
import type { TLSSocket } from 'node:tls';
import type { AbortOptions, MessageStream } from '@libp2p/interface';
import { AbstractMessageStream, type SendResult } from '@libp2p/utils';
import type { Uint8ArrayList } from 'uint8arraylist';
import { noteSpentBuffers } from '../../lib/processes/spent-buffers.ts';

/** The most that one TLS record holds. A full record means that more is probably on its way. */
const RECORD_BYTES = 16 * 1024;
/** The windows of the streams, not this, bound the bulk data ahead of a probe. */
const JOINED_BYTES_MAX = 256 * 1024;

/**
 * Adapts a TLS socket to libp2p. A small message passes at once, as one TLS record. Bulk data is joined in both directions
 * until the event loop turns, because each layer above and below has a fixed cost for every piece.
 */
export class SecureStream extends AbstractMessageStream {
  readonly #transport: MessageStream;
  readonly #socket: TLSSocket;
  #records: Buffer[] = [];
  #recordBytes = 0;
  #delivery: NodeJS.Immediate | undefined;

  /** @param transport the underlying libp2p connection, which reports how it closed */
  constructor(transport: MessageStream, socket: TLSSocket) {
    const { log, inactivityTimeout, maxReadBufferLength, direction } = transport;
    super({ log, inactivityTimeout, maxReadBufferLength, direction });
    this.#transport = transport;
    this.#socket = socket;
    socket.on('data', (bytes: Buffer) => this.#receive(bytes));
    socket.on('drain', () => this.dispatchEvent(new Event('drain')));
    socket.on('error', (error) => {
      this.#deliver();
      transport.abort(error);
    });
    transport.addEventListener('close', ({ error, local }) => {
      socket.destroy();
      if (local !== true) this.#deliver();
      if (error === undefined) this.onTransportClosed();
      else if (local === true) this.abort(error);
      else this.onRemoteReset();
    });
  }

  override async close(options?: AbortOptions): Promise<void> {
    if (!this.#socket.closed) {
      this.#socket.destroySoon();
      await once(this.#socket, 'close', { signal: options?.signal });
    }
    await this.#transport.close(options);
  }

  override sendData(data: Uint8ArrayList): SendResult {
    const socket = this.#socket;
    const sentBytes = data.byteLength;
    let hasRoom = true;
    if (sentBytes < RECORD_BYTES) hasRoom = socket.write(data.subarray());
    else {
      if (socket.writableCorked === 0) {
        socket.cork();
        process.nextTick(() => socket.uncork());
      }
      for (const part of data) hasRoom = socket.write(part);
    }
    noteSpentBuffers(sentBytes);
    return { sentBytes, canSendMore: hasRoom || socket.writableLength < JOINED_BYTES_MAX };
  }

  override sendReset(error: Error): void {
    this.#socket.destroy();
    this.#transport.abort(error);
  }

  override sendPause(): void {
    this.#socket.pause();
  }

  override sendResume(): void {
    this.#socket.resume();
  }

  #receive(record: Buffer): void {
    this.#records.push(record);
    this.#recordBytes += record.length;
    if (record.length < RECORD_BYTES || this.#recordBytes >= JOINED_BYTES_MAX) this.#deliver();
    else this.#delivery ??= setImmediate(() => this.#deliver());
  }

  #deliver(): void {
    const [records, bytes] = [this.#records, this.#recordBytes];
    const [first] = records;
    if (first === undefined) return;
    clearImmediate(this.#delivery);
    this.#delivery = undefined;
    this.#records = [];
    this.#recordBytes = 0;
    this.onData(records.length === 1 ? first : Buffer.concat(records, bytes));
    noteSpentBuffers(bytes);
  }
}
