import { pipeline, type Duplex, type Readable } from 'node:stream';
import { getSystemErrorMap } from 'node:util';
import { asError, PlatformError, type ErrorRecord } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { readHead } from './read-head.ts';
import { formatReply, type ReplyFormat } from './reply-line.ts';
import type { PeerService } from './service.ts';
import { setPaced } from './set-paced.ts';

/** Clients send their request as soon as the channel is open. */
const REQUEST_MS = 10_000;

/** A reply and the bytes that follow it. The stream is destroyed if the client goes away. */
export type StreamReply<Reply> = {
  readonly reply: Reply;
  /** Bytes for the client. */
  readonly out?: Readable | null;
  /** Whether they give way to other traffic. */
  readonly isPaced?: boolean;
  /** Bytes in both directions. */
  readonly both?: Duplex | null;
  /** Takes over the channel after the reply, and must end or destroy it. A failure destroys it. */
  readonly talk?: (channel: Duplex) => Promise<void>;
};

type Handler<Request, Result> = (request: Request, from: PeerId) => Result | Promise<Result>;

/** Answers other peers' requests. A PlatformError that the handler throws is thrown at the client. */
export function serve<Request, Reply>(
  mesh: Pick<Mesh, 'serve'>,
  service: PeerService<Request, Reply>,
  handler: Handler<Request, NoInfer<Reply>>,
): void {
  serveStream(mesh, service, async (request, from) => ({ reply: await handler(request, from) }));
}

/** Like `serve`, for services whose reply is followed by bytes. */
export function serveStream<Request, Reply>(
  mesh: Pick<Mesh, 'serve'>,
  service: PeerService<Request, Reply>,
  handler: Handler<Request, StreamReply<NoInfer<Reply>>>,
): void {
  const { name, replyFormat = 'wrapped' } = service;
  mesh.serve(name, async (channel, from) => {
    channel.on('error', () => channel.destroy());
    try {
      const served = await handler(await readRequest(channel, service), from);
      if (replyFormat !== 'none') channel.write(formatReply(replyFormat, { value: served.reply }));
      if (served.isPaced === true) setPaced(channel, true);
      if (served.talk === undefined) sendBytes(channel, served);
      else served.talk(channel).catch((error: unknown) => channel.destroy(asError(error)));
    } catch (error) {
      const isExpected = error instanceof PlatformError;
      refuse(channel, replyFormat, isExpected ? error.toRecord() : internal(error));
      // The mesh logs it.
      if (!isExpected) throw error;
    }
  });
}

function refuse(channel: Duplex, format: ReplyFormat, error: ErrorRecord): void {
  if (format === 'none') {
    channel.destroy();
    return;
  }
  channel.resume().end(formatReply(format, { error }));
  // A client that sent no valid request may never close its side.
  setTimeout(() => channel.destroy(), REQUEST_MS).unref();
}

async function readRequest<Request>(channel: Duplex, service: PeerService<Request>): Promise<Request> {
  const line = await readHead(channel, REQUEST_MS).catch((cause: unknown) => {
    throw new PlatformError('unavailable', `The host received no request for "${service.name}"`, { cause });
  });
  const request = service.request.safeParse(line);
  if (request.success) return request.data;
  throw new PlatformError('bad_request', `The host does not understand this request for "${service.name}"`, {
    hint: 'Compare the versions in `kith peers`',
  });
}

function sendBytes(channel: Duplex, { out, both }: StreamReply<unknown>): void {
  if (channel.destroyed) (both ?? out)?.destroy();
  else if (both != null) {
    forward(channel, both);
    forward(both, channel);
  } else if (out == null) channel.resume().end();
  // A failure destroys both streams, so the client never takes truncated output for complete.
  else pipeline(out, channel.resume(), () => undefined);
}

function forward(from: Duplex, to: Duplex): void {
  from.pipe(to);
  from.on('error', () => to.destroy());
  from.on('close', () => {
    if (!to.writableEnded) to.destroy();
  });
}

/** Sent in place of an unexpected error, whose message may hold secrets. The system's words for its number hold none. */
function internal(error: unknown): ErrorRecord {
  const [, cause] = getSystemErrorMap().get((error as NodeJS.ErrnoException | null)?.errno ?? 0) ?? [];
  const message = cause === undefined ? 'The host failed to answer' : `The host failed: ${cause}`;
  return { code: 'internal', message, hint: 'See its log' };
}
