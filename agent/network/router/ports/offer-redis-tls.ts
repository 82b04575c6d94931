import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { asksForRedisTls } from '../../../../src/lib/databases/redis/tls.ts';
import type { RouterCore } from '../router-core.ts';

/**
 * Waits until either side speaks, and wraps the client in TLS if it asks for that. A plain connection keeps its socket,
 * so its later bytes cost nothing more. A silent client may stay for as long as the server lets it.
 * @param done called once with the client's socket to splice, or with null if a side has closed
 */
export function offerRedisTls(
  { clientTls, settings }: RouterCore,
  client: Socket,
  server: Duplex,
  done: (client: Socket | null) => void,
): void {
  let opening: Buffer | null = null;
  let limit: NodeJS.Timeout | undefined;
  let stopWaiting = (): void => {};

  const finish = (result: Socket | null): void => {
    stopWaiting();
    clearTimeout(limit);
    client.off('data', onClientData).off('end', stayPlain).off('close', giveUp);
    server.off('data', onServerData).off('end', stayPlain).off('close', giveUp);
    done(result);
  };
  const stayPlain = (): void => finish(client);
  const giveUp = (): void => finish(null);
  /** Redis speaks first only to refuse a client. */
  const onServerData = (chunk: Buffer): void => {
    client.write(chunk);
    stayPlain();
  };
  const shakeHands = (): void => {
    const secure = clientTls.wrap(client);
    const late = setTimeout(() => secure.destroy(), settings.handshakeMs);
    for (const event of ['secure', 'close']) secure.once(event, () => clearTimeout(late));
    finish(secure);
  };
  const onClientData = (chunk: Buffer): void => {
    opening = opening === null ? chunk : Buffer.concat([opening, chunk]);
    const asks = asksForRedisTls(opening);
    if (asks !== false) limit ??= setTimeout(giveUp, settings.handshakeMs);
    if (asks === 'partial') return;
    client.pause().unshift(opening);
    // On a booting host, the router listens before it has certificates.
    if (asks) stopWaiting = clientTls.whenReady(shakeHands);
    else stayPlain();
  };

  if (server.readableEnded) return done(client);
  server.allowHalfOpen = true;
  // `error` is always followed by `close`.
  server.on('error', () => {});
  server.on('data', onServerData).on('end', stayPlain).on('close', giveUp).resume();
  client.on('data', onClientData).on('end', stayPlain).on('close', giveUp).resume();
}
