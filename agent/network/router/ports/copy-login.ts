/* Performs the fences of src/network/routing/ports/fences.ts at a database server's port. */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import {
  greetingWithoutTls,
  judgeLogin,
  loginRefusal,
  type LoginRule,
} from '../../../../src/network/routing/ports/fences.ts';
import type { Rewrite } from '../../../lib/splice.ts';
import type { RouterCore } from '../router-core.ts';
import { offerRedisTls } from './offer-redis-tls.ts';
import { redisLogin } from './redis-login.ts';

const TLS_RECORD = 0x16;
/** See "SSLRequest" and "GSSENCRequest" in PostgreSQL's protocol. Both have 8 bytes. */
const [ASKS_FOR_TLS, ASKS_FOR_GSS] = [80_877_103, 80_877_104];
const REQUEST_BYTES = 8;

/** Each ends a client's TLS, so that its login can be read. */
export const TLS_OFFERS: Readonly<Record<DatabaseEngine, typeof offerRedisTls>> = {
  postgresql: offerPostgresqlTls,
  redis: offerRedisTls,
  mysql: (_core, client, _server, done) => done(client),
};

const REWRITES: Readonly<Record<DatabaseEngine, (client: Duplex) => Rewrite>> = {
  postgresql: () => (chunk) => chunk,
  redis: redisLogin,
  mysql(client) {
    let hasGreeted = false;
    return (chunk, from) => {
      if (from === client || hasGreeted) return chunk;
      hasGreeted = true;
      return greetingWithoutTls(chunk);
    };
  },
};

/** Answers another user's login with an error. The server never gets the bytes that would complete it. */
export function copyLogin(rule: LoginRule, client: Duplex, server: Duplex): Rewrite {
  const rewrite = REWRITES[rule.engine](client);
  let opening = '';
  let verdict: ReturnType<typeof judgeLogin> = 'partial';
  return (chunk, from) => {
    if (verdict === 'partial' && from === client) {
      opening += chunk.toString('latin1');
      verdict = judgeLogin(rule, opening);
      if (verdict === 'other') {
        client.write(loginRefusal(rule));
        server.end();
      }
    }
    return verdict === 'other' ? null : rewrite(chunk, from);
  };
}

function offerPostgresqlTls(
  { clientTls, settings }: RouterCore,
  client: Socket,
  server: Duplex,
  done: (client: Socket | null) => void,
): void {
  let opening = Buffer.alloc(0);
  let stopWaiting = (): void => {};
  const finish = (result: Socket | null): void => {
    stopWaiting();
    clearTimeout(limit);
    client.off('data', onData).off('end', giveUp).off('close', giveUp);
    server.off('close', giveUp);
    done(result);
  };
  const giveUp = (): void => finish(null);
  const limit = setTimeout(giveUp, settings.handshakeMs);
  const shakeHands = (): void => {
    const secure = clientTls.wrap(client, ['postgresql']);
    const late = setTimeout(() => secure.destroy(), settings.handshakeMs);
    for (const event of ['secure', 'close']) secure.once(event, () => clearTimeout(late));
    finish(secure);
  };
  const onData = (chunk: Buffer): void => {
    opening = Buffer.concat([opening, chunk]);
    if (opening.length < REQUEST_BYTES) return;
    const request = opening.length === REQUEST_BYTES ? opening.readUInt32BE(4) : null;
    if (request === ASKS_FOR_GSS) {
      opening = Buffer.alloc(0);
      return void client.write('N');
    }
    client.pause();
    if (request === ASKS_FOR_TLS) client.write('S');
    else client.unshift(opening);
    if (request === ASKS_FOR_TLS || opening[0] === TLS_RECORD) stopWaiting = clientTls.whenReady(shakeHands);
    else finish(client);
  };
  // `error` is always followed by `close`.
  server.on('error', () => {}).on('close', giveUp);
  client.on('data', onData).on('end', giveUp).on('close', giveUp).resume();
}
