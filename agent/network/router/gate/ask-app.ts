import { Duplex } from 'node:stream';
import type { AppId } from '../../../../src/ids.ts';
import { scanBody } from '../../../../src/network/routing/http1/body-framing.ts';
import { ResponseHeadParser } from '../../../../src/network/routing/http1/head-parser.ts';
import { Inbound, type InboundOwner } from '../clients/inbound.ts';
import { NearPlan } from '../clients/near-plan.ts';
import { rejectionReply } from '../clients/reply.ts';
import { wireOf } from '../io/wire.ts';
import { Exchange } from '../requests/exchange.ts';
import type { RouterCore } from '../router-core.ts';
import type { Answer, Question } from './verdict.ts';

/**
 * Sends a GET to an app of this cluster, past the app's own rules. The request enters the router like a client's, over
 * a connection in memory, so it finds a dyno on any host and is retried and logged as usual.
 */
export async function askApp(
  core: RouterCore,
  app: AppId,
  target: string,
  question: Question,
): Promise<Answer> {
  const { headers, client, signal, bytesMax } = question;
  if (core.routes.table?.apps[app] === undefined) throw new Error('its app is gone');
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const chunks: Buffer[] = [];
  let bytes = 0;
  const connection = new Duplex({
    signal,
    read(): void {},
    write(chunk: Buffer, _encoding, done): void {
      chunks.push(Buffer.from(chunk));
      bytes += chunk.length;
      done(bytes > bytesMax ? new Error('its response is too large') : null);
    },
    final(done): void {
      resolve(Buffer.concat(chunks));
      done();
    },
  });
  connection.on('error', reject).once('close', () => reject(new Error('its response was cut off')));
  const owner: InboundOwner = {
    takesMore: () => false,
    onRequest: (inbound, head) =>
      new Exchange(
        core,
        inbound,
        head,
        new NearPlan(core, client, null, head, app, null, { isAuthCheck: true }),
      ),
    refuse: (rejection) => rejectionReply(rejection, 'GET'),
    onClose(): void {},
  };
  const inbound = new Inbound(wireOf(connection), owner, core);
  const lines = headers.map(({ name, value }) => `${name}: ${value}\r\n`).join('');
  connection.push(`GET ${target} HTTP/1.1\r\nHost: ${client.host}\r\n${lines}\r\n`, 'latin1');
  return parseAnswer(await promise.finally(() => inbound.destroy()));
}

function parseAnswer(response: Buffer): Answer {
  const parsed = new ResponseHeadParser('GET').parse(response);
  if (parsed?.tag !== 'parsed') throw new Error('its response is invalid');
  const { status, headers, body } = parsed.head;
  if (status < 200) return parseAnswer(response.subarray(parsed.end));
  const pieces: Buffer[] = [];
  scanBody(body).push(response, parsed.end, (piece) => pieces.push(piece));
  return { status, headers, body: Buffer.concat(pieces).toString('latin1') };
}
