import { addAbortListener } from 'node:events';
import type { Duplex } from 'node:stream';
import * as cbor from '@ipld/dag-cbor';
import type { Connection, Stream } from '@libp2p/interface';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import type { Logger } from 'pino';
import { z } from 'zod';
import { ERROR_CODES, messageOf, PlatformError, type ErrorCode } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { JoinGrant, JoinRequest } from '../../../src/interfaces/mesh.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { abortQuietly } from './abort.ts';
import { answering } from './answering.ts';
import { Channel } from './channel.ts';
import { PATIENCE } from './dialer.ts';
import type { Gate } from './gate.ts';
import type { Libp2pNode } from './libp2p-node.ts';
import { PROTOCOL } from './protocols.ts';
import { readAll } from './read-all.ts';

const REQUEST_BYTES_MAX = 4 * 1024;
/** Far more than members, keys and a short ledger take. A long ledger is streamed. */
const ANSWER_BYTES_MAX = 16 * 1024 * 1024;
const REQUEST_MS = 10_000;

const requestShape = z.object({
  invite: z.string(),
  secret: z.string(),
  name: z.string(),
  format: z.int().exactOptional(),
});
const errorCodes = Object.keys(ERROR_CODES) as [ErrorCode, ...ErrorCode[]];
const answerShape = z.union([
  z.object({
    grant: z.object({
      cluster: z.string(),
      members: z.array(z.object({ peer: idShape<PeerId>(), addrs: z.array(z.string()) })),
      keys: z.record(z.string(), z.string()),
      ops: z.array(z.instanceof(Uint8Array)),
      ledger: z
        .object({ inviter: idShape<PeerId>(), heights: z.record(z.string(), z.number()) })
        .exactOptional(),
    }),
  }),
  z.object({
    refused: z.object({ code: z.enum(errorCodes), message: z.string(), hint: z.string().optional() }),
  }),
]);

export type JoinHandler = (request: JoinRequest) => Promise<JoinGrant>;

/**
 * Handles join requests on a member. The joiner's identity comes from the authenticated connection, never from the
 * request.
 */
export class JoinServer {
  readonly #tasks: Tasks;
  readonly #log: Logger;
  #handler: JoinHandler | null = null;

  constructor(tasks: Tasks, log: Logger) {
    this.#tasks = tasks;
    this.#log = log;
  }

  onJoin(handler: JoinHandler): void {
    this.#handler = handler;
  }

  /** Handles the join protocol, which is open to strangers. */
  handleStream(stream: Stream, connection: Connection): void {
    const asked = connection.streams.filter(
      ({ protocol, direction }) => protocol === PROTOCOL.join && direction === 'inbound',
    );
    if (asked.length > 1) {
      abortQuietly(stream, 'Only one join request is allowed at a time');
      return;
    }
    const channel = new Channel(stream, () => channel.destroy());
    const peer = connection.remotePeer.toString() as PeerId;
    this.#tasks.run('answer a join request', () => this.#answer(channel, peer));
  }

  async #answer(channel: Duplex, peer: PeerId): Promise<void> {
    const deadline = setTimeout(() => channel.destroy(), REQUEST_MS).unref();
    try {
      const request = requestShape.parse(cbor.decode(await readAll(channel, REQUEST_BYTES_MAX)));
      clearTimeout(deadline);
      if (this.#handler === null)
        throw new PlatformError('unavailable', 'This peer is not ready to admit new members');
      const grant = await untilClosed(channel, this.#handler({ peer, ...request }));
      channel.end(cbor.encode({ grant }));
      this.#log.info({ peer }, 'peer admitted');
    } catch (err) {
      clearTimeout(deadline);
      if (err instanceof PlatformError) {
        this.#log.warn({ peer, reason: err.message }, 'join refused');
        const { code, message, hint } = err.toRecord();
        channel.end(cbor.encode({ refused: { code, message, ...(hint === undefined ? {} : { hint }) } }));
      } else {
        // Log only the error's name. The request and the error message may contain the secret.
        this.#log.warn({ peer, reason: err instanceof Error ? err.name : 'unknown' }, 'join request failed');
        channel.destroy();
      }
    }
  }
}

/**
 * Asks the member named in the invite to admit this peer. Sends the secret only after the handshake has authenticated
 * that member.
 * @throws PlatformError the member's refusal, such as `bad_invite`, or `unavailable` if the member is unreachable
 */
export async function requestJoin(
  libp2p: Libp2pNode,
  gate: Gate,
  addrs: readonly string[],
  request: Omit<JoinRequest, 'peer'>,
  signal: AbortSignal,
): Promise<JoinGrant> {
  const targets = addrs.map(parseAddr);
  const [first] = targets;
  if (first === undefined)
    throw new PlatformError('bad_invite', 'The invite contains no address', { hint: 'Ask for a new invite' });
  const member = first.peer;
  using _ = gate.allowDial(member);
  let connection: Connection | null = null;
  try {
    const own = targets.filter(({ peer }) => peer === member).map(({ addr }) => addr);
    connection = await dialOneOf(libp2p, own, signal);
    const stream = await connection.newStream(PROTOCOL.join, { signal });
    return await ask(stream, request, signal);
  } catch (cause) {
    if (cause instanceof PlatformError) throw cause;
    throw new PlatformError(
      'unavailable',
      `Cannot join through the host that made the invite: ${reasonOf(cause, signal)}`,
      {
        hint: `Check that its agent is running and that this host can reach ${addrs.join(' or ')}`,
        cause,
      },
    );
  } finally {
    if (connection !== null) abortQuietly(connection, 'The join request finished');
  }
}

/**
 * Returns the first connection that authenticates as the member. An address from another network may lead to a
 * different host here.
 */
export async function dialOneOf(
  libp2p: Libp2pNode,
  addrs: readonly Multiaddr[],
  signal: AbortSignal,
): Promise<Connection> {
  let failure: unknown = new Error('no address is reachable');
  // Dial a single address without probing it, which gives a more specific error.
  for await (const addr of addrs.length === 1 ? addrs : answering(addrs, PATIENCE.maxMs, signal)) {
    try {
      return await libp2p.dial(addr, { signal, force: true });
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

async function ask(
  stream: Stream,
  request: Omit<JoinRequest, 'peer'>,
  signal: AbortSignal,
): Promise<JoinGrant> {
  const channel = new Channel(stream, () => channel.destroy());
  using _ = addAbortListener(signal, () => channel.destroy(new Error('Aborted')));
  try {
    channel.end(cbor.encode(request));
    const answer = answerShape.parse(cbor.decode(await readAll(channel, ANSWER_BYTES_MAX)));
    if ('refused' in answer) {
      const { code, message, hint } = answer.refused;
      throw new PlatformError(code, message, hint === undefined ? {} : { hint });
    }
    return answer.grant;
  } finally {
    channel.destroy();
  }
}

function parseAddr(text: string): { readonly peer: string; readonly addr: Multiaddr } {
  try {
    const addr = multiaddr(text);
    const peer = addr.getComponents().findLast(({ name }) => name === 'p2p')?.value;
    if (peer !== undefined) return { peer, addr };
  } catch {
    // Report a malformed address like one without a peer id.
  }
  throw new PlatformError('bad_invite', `The invite's address "${text}" has no peer id`, {
    hint: 'Paste the whole token',
  });
}

/**
 * Rejects if the channel closes first. The joiner may disconnect, or this peer may stop, while the handler is waiting.
 */
function untilClosed<T>(channel: Duplex, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    channel.once('close', () => reject(new Error('The joining peer disconnected')));
    work.then(resolve, reject);
  });
}

function reasonOf(cause: unknown, signal: AbortSignal): string {
  if (signal.aborted) return 'timed out';
  if (cause instanceof AggregateError && cause.errors.length > 0) return reasonOf(cause.errors[0], signal);
  return messageOf(cause);
}
