import type { Duplex } from 'node:stream';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { z } from 'zod';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';
import { restForApps } from './rest-for-apps.ts';
import { setPaced } from '../../lib/peer-service/set-paced.ts';

export const SERVICE = 'mirror-rounds';
const TICK_MS = 2500;
/** Longer than the time between two heartbeats. */
const REST_MS = 2 * TICK_MS;
const SILENT_TICKS_MAX = 5;
/** The lengths of the JSON and of the data that follow, in 32 bits each. */
const HEAD_BYTES = 8;
const FRAME_BYTES_MAX = 64 * 1024 ** 2;
const QUEUED_MAX = 4;
/** Each write may become a packet, so short data joins its head. */
const JOINED_BYTES_MAX = 16 * 1024;
/** A small change is mostly the empty space of a few pages. Bulk data is seldom worth the CPU time. */
const DEFLATED_BYTES = { min: 1024, max: 64 * 1024 };
const NO_DATA = new Uint8Array();

function messageShape() {
  const name = z.string().regex(/^[\w-]{1,64}$/);
  const part = z.int().min(0);
  return z.discriminatedUnion('tag', [
    // From the writer.
    z.object({
      tag: z.literal('hello'),
      parts: z.array(z.object({ volume: name, source: name, copy: name, token: name })),
      keepsReserve: z.boolean().optional(),
    }),
    // `keepsReserve` replaces that of `hello`.
    // `isUrgent` says that a stopped app waits for this round.
    z.object({
      tag: z.literal('mark'),
      keepsReserve: z.boolean().optional(),
      isUrgent: z.boolean().optional(),
    }),
    z.object({ tag: z.literal('data'), part }),
    // Stands for `data`.
    z.object({ tag: z.literal('deflated'), part }),
    z.object({ tag: z.literal('store'), part, token: name, newNodes: z.int().min(0) }),
    z.object({ tag: z.literal('confirm'), isInstant: z.boolean() }),
    // The data of `verify`, and of its `ok`, is JSON.
    z.object({ tag: z.literal('verify'), part }),
    z.object({ tag: z.literal('rescan'), part }),
    // `feeds` defaults to the last list. See heartbeat.ts.
    z.object({ tag: z.literal('beat'), feeds: z.array(name).optional() }),
    // From the holder.
    z.object({ tag: z.literal('reset'), part, key: name }),
    z.object({ tag: z.literal('index'), part }),
    z.object({ tag: z.literal('indexed'), part, token: name, lost: z.string().optional() }),
    z.object({
      tag: z.literal('ok'),
      // At a site, a holder may be too old for these. See `floorOf`.
      canRepeat: z.boolean().optional(),
      canInflate: z.boolean().optional(),
      feed: name.optional(),
    }),
    z.object({ tag: z.literal('error'), isFull: z.boolean(), message: z.string() }),
    // From both.
    z.object({ tag: z.literal('tick') }),
  ]);
}

export type Message = z.infer<ReturnType<typeof messageShape>>;
/** The data stays in the pieces in which it arrived, because most of it is copied once anyway. */
export type Frame = { readonly message: Message; readonly pieces: readonly Buffer[] };

let shape: z.ZodType<Message> | undefined;

/** Messages between a writer and a holder. Both send ticks, so that slow work differs from a dead host. */
export class Wire {
  readonly #channel: Duplex;
  #isPaced = false;
  readonly #host: string;
  readonly #ending = new AbortController();
  readonly #frames: Frame[] = [];
  #timer: NodeJS.Timeout;
  readonly #pieces: Buffer[] = [];
  #bytes = 0;
  /** Of the frame that is arriving, once its head is complete. */
  #lengths: { readonly text: number; readonly data: number } | null = null;
  #silentTicks = 0;
  #mayDeflate = false;
  #changed = Promise.withResolvers<void>();

  /** @param host the other side's name */
  constructor(channel: Duplex, host: string) {
    this.#host = host;
    this.#channel = channel;
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
    channel.on('drain', () => this.#wake());
    channel.on('data', (data: Buffer) => {
      try {
        this.#take(data);
      } catch (error) {
        this.close(error);
      }
    });
    for (const event of ['error', 'end', 'close']) channel.on(event, () => this.close());
  }

  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  setPaced(isPaced: boolean): void {
    this.#isPaced = isPaced;
    setPaced(this.#channel, isPaced);
  }

  async send(message: Message, data: Uint8Array = NO_DATA): Promise<void> {
    if (this.#isPaced && data.length > DEFLATED_BYTES.max) await restForApps();
    while (this.#channel.writableNeedDrain && !this.signal.aborted) await this.#changed.promise;
    this.signal.throwIfAborted();
    const isSmall = data.length >= DEFLATED_BYTES.min && data.length <= DEFLATED_BYTES.max;
    if (message.tag !== 'data' || !isSmall || !this.#mayDeflate) this.#write(message, data);
    else this.#write({ ...message, tag: 'deflated' }, deflateRawSync(data, { level: 1 }));
  }

  async receive(): Promise<Frame> {
    for (;;) {
      this.signal.throwIfAborted();
      const frame = this.#frames.shift();
      if (this.#frames.length < QUEUED_MAX) this.#channel.resume();
      if (frame !== undefined) return frame;
      await this.#changed.promise;
    }
  }

  async ask(message: Message, data: Uint8Array = NO_DATA): Promise<Buffer> {
    await this.send(message, data);
    const reply = await this.receive();
    if (reply.message.tag !== 'ok') throw new Error(`Unexpected message "${reply.message.tag}"`);
    return Buffer.concat(reply.pieces);
  }

  /** A heartbeat has shown that both sides live, so the next tick can wait. */
  rest(): void {
    if (this.signal.aborted) return;
    clearInterval(this.#timer);
    this.#silentTicks = 0;
    this.#timer = setTimeout(() => {
      this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
      this.#tick();
    }, REST_MS).unref();
  }

  /** Tells the other side, which then closes the channel. */
  refuse(error: unknown): void {
    if (this.signal.aborted) return;
    const { code, message } = forUsers(error, 'receiving');
    this.#write({ tag: 'error', isFull: code === 'disk_full', message }, NO_DATA);
    this.#end(error);
    this.#channel.resume();
    setTimeout(() => this.#channel.destroy(), TICK_MS * SILENT_TICKS_MAX).unref();
  }

  close(
    reason: unknown = new PlatformError('unavailable', `The connection to "${this.#host}" was lost`),
  ): void {
    this.#end(reason);
    this.#channel.destroy();
  }

  #end(reason: unknown): void {
    clearInterval(this.#timer);
    this.#ending.abort(reason);
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  #tick(): void {
    if (!this.#channel.isPaused()) this.#silentTicks += 1;
    if (this.#silentTicks >= SILENT_TICKS_MAX)
      this.close(new PlatformError('unavailable', `The host "${this.#host}" does not respond`));
    else if (!this.#channel.writableNeedDrain) this.#write({ tag: 'tick' }, NO_DATA);
  }

  #write(message: Message, data: Uint8Array): void {
    const head = Buffer.from(' '.repeat(HEAD_BYTES) + JSON.stringify(message));
    head.writeUInt32BE(head.length - HEAD_BYTES, 0);
    head.writeUInt32BE(data.length, 4);
    for (const piece of data.length > JOINED_BYTES_MAX ? [head, data] : [Buffer.concat([head, data])])
      this.#channel.write(piece);
  }

  #take(piece: Buffer): void {
    if (this.signal.aborted) return;
    this.#silentTicks = 0;
    this.#pieces.push(piece);
    this.#bytes += piece.length;
    for (let frame = this.#nextFrame(); frame !== null; frame = this.#nextFrame()) {
      const { message } = frame;
      if (message.tag === 'error')
        throw new PlatformError(message.isFull ? 'disk_full' : 'unavailable', message.message);
      if (message.tag === 'tick') continue;
      if (message.tag === 'ok' && message.canInflate === true) this.#mayDeflate = true;
      this.#frames.push(frame);
      if (this.#frames.length >= QUEUED_MAX) this.#channel.pause();
      this.#wake();
    }
  }

  #nextFrame(): Frame | null {
    if (this.#lengths === null) {
      if (this.#bytes < HEAD_BYTES) return null;
      const head = Buffer.concat(this.#shift(HEAD_BYTES));
      this.#lengths = { text: head.readUInt32BE(0), data: head.readUInt32BE(4) };
    }
    const { text, data } = this.#lengths;
    if (HEAD_BYTES + text + data > FRAME_BYTES_MAX) throw new Error('A message is too long');
    if (this.#bytes < text + data) return null;
    this.#lengths = null;
    const message = (shape ??= messageShape()).parse(JSON.parse(Buffer.concat(this.#shift(text)).toString()));
    const pieces = this.#shift(data);
    if (message.tag !== 'deflated') return { message, pieces };
    const plain = inflateRawSync(Buffer.concat(pieces), { maxOutputLength: DEFLATED_BYTES.max });
    return { message: { ...message, tag: 'data' }, pieces: [plain] };
  }

  /** Removes this many bytes from the start of what has arrived. */
  #shift(bytes: number): Buffer[] {
    const taken: Buffer[] = [];
    let [lacking, whole] = [bytes, 0];
    for (const piece of this.#pieces) {
      if (lacking === 0) break;
      taken.push(piece.subarray(0, lacking));
      if (piece.length > lacking) this.#pieces[whole] = piece.subarray(lacking);
      else whole += 1;
      lacking -= Math.min(lacking, piece.length);
    }
    this.#pieces.splice(0, whole);
    this.#bytes -= bytes;
    return taken;
  }
}

export function forUsers(cause: unknown, side: 'sending' | 'receiving'): PlatformError {
  if (cause instanceof PlatformError) return cause;
  if (isNoSpace(cause))
    return new PlatformError('disk_full', `The ${side} host has no space left`, { cause });
  const found = messageOf(cause).replace(/, \w+ '\/proc\/self.*/s, '');
  return new PlatformError('unavailable', `Cannot copy the files on the ${side} host: ${found}`, { cause });
}
