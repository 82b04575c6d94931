import type { AppId } from '../../../../src/ids.ts';
import { roleOf } from '../../../../src/network/routing/http1/header-role.ts';
import { routerLogLine } from '../../../../src/lib/reports/router-log-line.ts';
import { hasNoBody } from '../../../../src/network/routing/http1/response-head.ts';
import { requestIdOf } from '../../../../src/network/routing/http1/rewrite.ts';
import type { Inbound } from '../clients/inbound.ts';
import { NearPlan } from '../clients/near-plan.ts';
import { httpDate } from '../clients/http-date.ts';
import { REASONS } from '../clients/reply.ts';
import { newRequestId } from '../clients/request-id.ts';
import type { Responder } from '../clients/responder.ts';
import { eventDate } from '../io/event-time.ts';
import { Exchange } from '../requests/exchange.ts';
import { keepsAlive } from '../requests/response-relay.ts';
import { judge } from './judge.ts';
import type { Answer, Arrival, Verdict } from './verdict.ts';

/** Starts the request's exchange once `judge` admits it. Returns null if the response has already been sent. */
export function passGate(
  request: Omit<Arrival, 'gone'>,
  inbound: Inbound,
  app: AppId,
  tlsVersion: string | null,
): Responder | null {
  let leaving: AbortController | null = null;
  const gone = (): AbortController => (leaving ??= new AbortController());
  const { core, table, head, client, address } = request;
  const arrival = { core, table, head, client, address, gone: () => gone().signal };
  const follow = (verdict: Verdict): Responder | null => {
    if (verdict.tag === 'answer') return answer(arrival, inbound, verdict, tlsVersion);
    const plan = new NearPlan(core, client, tlsVersion, verdict.head, verdict.app, null, verdict);
    return new Exchange(core, inbound, verdict.head, plan);
  };
  const verdict = judge(arrival, app);
  return verdict instanceof Promise ? new AwaitedVerdict(inbound, verdict, follow, gone()) : follow(verdict);
}

/** Stands in for the exchange while a login is checked. No body arrives before the exchange asks for it. */
class AwaitedVerdict implements Responder {
  readonly #gone: AbortController;
  #next: Responder | null = null;

  constructor(
    inbound: Inbound,
    verdict: Promise<Verdict>,
    follow: (verdict: Verdict) => Responder | null,
    gone: AbortController,
  ) {
    this.#gone = gone;
    void verdict.then((found) => {
      if (gone.signal.aborted) return;
      inbound.holdInputDuring(() => {
        this.#next = follow(found);
      });
    });
  }

  onBody(chunk: Buffer): void {
    this.#next?.onBody(chunk);
  }

  onBodyEnd(): void {
    this.#next?.onBodyEnd();
  }

  onBadBody(): void {
    this.#next?.onBadBody();
  }

  onClientDrain(): void {
    this.#next?.onClientDrain();
  }

  onGone(): void {
    this.#gone.abort();
    this.#next?.onGone();
  }
}

function answer(
  { core, table, head, client }: Arrival,
  inbound: Inbound,
  { app, answer: sent, why }: Extract<Verdict, { tag: 'answer' }>,
  tlsVersion: string | null,
): null {
  const line = routerLogLine({
    code: null,
    method: head.method,
    path: head.target,
    host: head.host,
    requestId: requestIdOf(head, newRequestId),
    fwd: client.forwardedFor,
    dyno: null,
    connectMs: null,
    serviceMs: null,
    status: sent.status,
    bytes: sent.body.length,
    protocol: client.protocol,
    tlsVersion,
  });
  core.requests.count(app, sent.status, null);
  core.logs.write(app, eventDate(), `${line} rule="${why.slice(0, 300).replace(/[^ !#-~]/g, "'")}"`);
  const isAlive = keepsAlive(head) && head.body === 0 && inbound.mayKeepAlive;
  const hsts = client.protocol === 'https' ? (table.apps[app]?.policy?.hsts ?? null) : null;
  inbound.write(answerText(sent, head.method, isAlive, hsts));
  inbound.endResponse(isAlive);
  return null;
}

function answerText(
  { status, headers, body }: Answer,
  method: string,
  isAlive: boolean,
  hsts: string | null,
): string {
  const isReplaced = (key: string): boolean =>
    /^(?:content-length|transfer-encoding|date)$/.test(key) ||
    (hsts !== null && key === 'strict-transport-security');
  const lines = headers
    .filter(({ key }) => roleOf(key) !== 'hop' && !isReplaced(key))
    .map(({ name, value }) => `${name}: ${value}\r\n`);
  return (
    `HTTP/1.1 ${status} ${REASONS[status] ?? ''}\r\n${lines.join('')}Date: ${httpDate()}\r\n` +
    (hsts === null ? '' : `Strict-Transport-Security: ${hsts}\r\n`) +
    (hasNoBody(status, 'GET') ? '' : `Content-Length: ${body.length}\r\n`) +
    `Connection: ${isAlive ? 'keep-alive' : 'close'}\r\n\r\n${hasNoBody(status, method) ? '' : body}`
  );
}
