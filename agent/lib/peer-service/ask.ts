import { addAbortSignal, type Duplex } from 'node:stream';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { sendJson } from '../processes/json-lines.ts';
import { readHead } from './read-head.ts';
import { parseReply } from './reply-line.ts';
import type { PeerService } from './service.ts';
import { travelMs } from '../../../src/hosts/membership/timing.ts';

const OPEN_MS_MAX = 10_000;
/** One round trip each for the stream, the service and the request. */
const ASK_TRIPS = 3;

export type AskingMesh = Pick<Mesh, 'open' | 'nameOf'> & Partial<Pick<Mesh, 'distanceMs'>>;

export type AskOptions = {
  /** The time limit for opening the channel and receiving the reply, but not for later bytes. Distant peers get longer. */
  readonly withinMs: number;
  /** Destroys the channel, also after the reply. */
  readonly signal?: AbortSignal;
  /** Errors then name only this host, and not the service. */
  readonly host?: string;
};

/** The request was never sent, so it is safe to send it to another peer. */
export class PeerUnreachable extends PlatformError {}

/** Sends one request and returns the reply. Rejects with the peer's own error, or with `unavailable`. */
export async function askPeer<Request, Reply>(
  mesh: AskingMesh,
  peer: PeerId,
  service: PeerService<Request, Reply>,
  request: NoInfer<Request>,
  options: AskOptions,
): Promise<Reply> {
  const { reply, channel } = await openStream(mesh, peer, service, request, options);
  channel.destroy();
  return reply;
}

/** Like `askPeer`, but keeps the channel open for the bytes that follow. The caller ends or destroys it. */
export async function openStream<Request, Reply>(
  mesh: AskingMesh,
  peer: PeerId,
  service: PeerService<Request, Reply>,
  request: NoInfer<Request>,
  options: AskOptions,
): Promise<{ readonly reply: Reply; readonly channel: Duplex }> {
  const { name, replyFormat = 'wrapped' } = service;
  const withinMs = options.withinMs + travelMs(mesh.distanceMs?.(peer) ?? 0, ASK_TRIPS);
  const deadline = performance.now() + withinMs;
  const channel = await openChannel(mesh, peer, name, { ...options, withinMs });
  try {
    sendJson(channel, request);
    const leftMs = Math.max(0, deadline - performance.now());
    const outcome =
      replyFormat === 'none' ? { value: null } : parseReply(replyFormat, await readHead(channel, leftMs));
    if ('error' in outcome) throw PlatformError.fromRecord(outcome.error);
    return { reply: service.reply.parse(outcome.value), channel };
  } catch (cause) {
    channel.destroy();
    if (cause instanceof PlatformError) throw cause;
    const { host } = options;
    const message =
      host === undefined
        ? `Host "${mesh.nameOf(peer)}" did not answer "${name}"`
        : `The host "${host}" did not answer`;
    throw new PlatformError('unavailable', message, {
      hint: 'Check its state and version with `kith peers`',
      cause,
    });
  }
}

async function openChannel(
  mesh: AskingMesh,
  peer: PeerId,
  name: string,
  { withinMs, signal, host }: AskOptions,
): Promise<Duplex> {
  const late = AbortSignal.timeout(Math.min(withinMs, OPEN_MS_MAX));
  try {
    const channel = await mesh.open(
      peer,
      name,
      signal === undefined ? late : AbortSignal.any([late, signal]),
    );
    // The reader of the channel sees its error. Without a listener, an error between two reads would crash the agent.
    channel.on('error', () => undefined);
    return signal === undefined ? channel : addAbortSignal(signal, channel);
  } catch (cause) {
    const message =
      host === undefined
        ? `Cannot reach host "${mesh.nameOf(peer)}" for "${name}"`
        : `Cannot reach the host "${host}"`;
    throw new PeerUnreachable('unavailable', message, {
      hint: 'See `kith peers`, and try again in a moment',
      cause,
    });
  }
}
