/*
 * Both ends of a TLS 1.3 connection prove their link keys by signing a value that is unique to it (RFC 9266). The
 * server's certificate plays no part, so neither do clocks, and any port with TLS can serve links.
 *
 *   1. The dialler sends its greeting, and the other end answers with one.
 *   2. An end whose former key is still pinned proves that key too.
 *   3. Each sends its verdict.
 */
import type { Socket } from 'node:net';
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import type { z } from 'zod';
import { cipherOptions } from '../../../outside/ciphers.ts';
import { openLink } from '../../../outside/open-link.ts';
import { isSignedBy, type Signer } from '../../../src/ledger/signing.ts';
import { linkServerName } from '../../../src/ledger/sites/links.ts';
import type { PublicKey, Side, SiteId } from '../../../src/ledger/sites/site-types.ts';
import type { Proven } from '../../../src/sites/link/judge-greeting.ts';
import {
  greetingShape,
  LINK_VERSION,
  proofShape,
  verdictShape,
  type Greeting,
  type Proof,
  type Verdict,
} from '../../../src/sites/link/messages.ts';
import { readHead } from '../../lib/peer-service/read-head.ts';
import { sendJson } from '../../lib/processes/json-lines.ts';

const LINE_MS = 30_000;
const LINE_BYTES_MAX = 8 * 1024;

export type Credentials = Pick<Greeting, 'site' | 'pin' | 'isEmpty' | 'isDirect' | 'speaker'> & {
  readonly side: Side;
  readonly key: Signer;
  readonly ticket: Signer | null;
  readonly formerKey: (key: PublicKey) => Signer | null;
};

let context: SecureContext | undefined;

/** Connects to `HOST:PORT`, through the environment's HTTPS proxy if there is one. */
export async function dialLink(address: string, site: SiteId, signal: AbortSignal): Promise<TLSSocket> {
  const secureContext = (context ??= createSecureContext({ minVersion: 'TLSv1.3', ...cipherOptions() }));
  const startTls = (socket: Socket): TLSSocket => {
    socket.allowHalfOpen = true;
    return connect({ socket, secureContext, servername: linkServerName(site), rejectUnauthorized: false });
  };
  const { socket } = await openLink(new URL(`https://${address}`), { rules: null, signal, startTls });
  return socket as TLSSocket;
}

export function readGreeting(socket: TLSSocket): Promise<Greeting> {
  return readLine(socket, greetingShape);
}

/** @param heard the dialler's greeting, at the end that accepted the connection */
export async function greet(socket: TLSSocket, own: Credentials, heard?: Greeting): Promise<Proven> {
  if (socket.getProtocol() !== 'TLSv1.3') throw new Error('a link needs TLS 1.3');
  const { site, side, pin, isEmpty, isDirect } = own;
  const binding = socket
    .exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0))
    .toString('hex');
  const statement = (by: Side): Buffer => Buffer.from(`kith/link/1:${site}:${by}:${binding}`);
  const prove = (signer: Signer | null): Proof | null =>
    signer && { key: signer.peer, signature: Buffer.from(signer.sign(statement(side))).toString('base64') };
  const check = ({ key, signature }: Proof): PublicKey => {
    if (isSignedBy(key, statement(side === 'site' ? 'office' : 'site'), Buffer.from(signature, 'base64')))
      return key;
    throw new Error('the signature is wrong, so something on the way may be opening TLS');
  };

  sendJson(socket, {
    version: LINK_VERSION,
    site,
    pin,
    proof: prove(own.key),
    ticket: prove(own.ticket),
    isEmpty,
    isDirect,
    speaker: own.speaker,
  });
  const theirs = heard ?? (await readGreeting(socket));
  const key = check(theirs.proof);
  if (theirs.pin !== null && theirs.pin !== own.key.peer) sendJson(socket, prove(own.formerKey(theirs.pin)));
  const former = pin !== null && pin !== key ? await readLine(socket, proofShape.nullable()) : null;
  return {
    key,
    formerKey: former && check(former),
    ticket: theirs.ticket && check(theirs.ticket),
    isEmpty: theirs.isEmpty,
    speaker: theirs.speaker,
  };
}

export function exchangeVerdicts(socket: TLSSocket, own: Verdict): Promise<Verdict> {
  sendJson(socket, own);
  return readLine(socket, verdictShape);
}

async function readLine<Line>(socket: TLSSocket, shape: z.ZodType<Line>): Promise<Line> {
  try {
    return shape.parse(await readHead(socket, LINE_MS, LINE_BYTES_MAX));
  } catch (cause) {
    throw new Error('no agent that knows this link answered', { cause });
  }
}
