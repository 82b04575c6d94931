import type { AppId } from '../../../../src/ids.ts';
import type { ForwardLogin } from '../../../../src/ledger/traffic/rule-types.ts';
import { authHeaders, isAuthentik, OUTPOST_PATH } from '../../../../src/network/routing/gate/auth-request.ts';
import { isIdentity, withIdentity } from '../../../../src/network/routing/gate/identity.ts';
import { isBelow } from '../../../../src/network/routing/gate/paths.ts';
import type { Visitor } from '../../../../src/network/routing/gate/visitor.ts';
import { matchHostname } from '../../../../src/network/routing/match-hostname.ts';
import { askApp } from './ask-app.ts';
import { denial, type Answer, type Arrival, type Question, type Verdict } from './verdict.ts';

const ANSWER_BYTES_MAX = 1024 * 1024;

/** Whether the request is for Authentik itself. Its check admits all of these, so none may reach the app. */
export function isForOutpost(login: ForwardLogin, target: string): boolean {
  return (
    isAuthentik(login) &&
    /^\/+outpost\.goauthentik\.io/i.test(target.replace(/%[0-7][\da-f]/gi, decodeURIComponent))
  );
}

/** Admits the request only if the auth server answers with a 2xx status. The client gets any other response. */
export async function checkForwardAuth(
  arrival: Arrival,
  app: AppId,
  login: ForwardLogin,
  visitor: Visitor,
): Promise<Verdict> {
  const { head } = arrival;
  const isOutpost = isForOutpost(login, head.target);
  if (isOutpost && (head.method !== 'GET' || !isBelow(head.target, OUTPOST_PATH)))
    return denial(app, 404, "not a request that Authentik's outpost takes");
  try {
    const answer = await ask(arrival, login, visitor, isOutpost ? head.target : null);
    if (isOutpost || answer.status < 200 || answer.status >= 300)
      return { tag: 'answer', app, answer, why: 'answered by the auth server' };
    const identity = answer.headers.filter(({ key }) => isIdentity(login, key));
    const cookies = answer.headers.filter(({ key }) => key === 'set-cookie').map(({ value }) => value);
    return { tag: 'pass', app, head: withIdentity(head, login, identity), cookies };
  } catch (error) {
    return denial(
      app,
      503,
      `the auth server failed: ${error instanceof Error ? error.message : 'unknown error'}`,
    );
  }
}

/** @param target replaces the path of the auth server's check */
async function ask(
  arrival: Arrival,
  login: ForwardLogin,
  visitor: Visitor,
  target: string | null,
): Promise<Answer> {
  const { core, head, table } = arrival;
  // Auth servers believe the first address, and may waive the login for the home network.
  const forwardedFor = core.origins.isHidden(visitor) ? '0.0.0.0' : visitor.address;
  // They also waive it for some hostnames, and some proxies pass on the `X-Forwarded-Host` that the client chose.
  const isOwn = matchHostname(table, arrival.client.host) === matchHostname(table, head.host);
  const client = { ...arrival.client, forwardedFor, host: isOwn ? arrival.client.host : head.host };
  const question: Question = {
    headers: authHeaders(head, login, client),
    client,
    signal: AbortSignal.any([arrival.gone(), AbortSignal.timeout(core.settings.firstByteMs)]),
    bytesMax: ANSWER_BYTES_MAX,
  };
  const { server } = login;
  if (server.tag === 'app') return await askApp(core, server.app, target ?? server.path, question);
  // Most routers never need an HTTP client, so it is loaded late.
  const { askUrl } = await import('./ask-url.ts');
  return await askUrl(new URL(target ?? '', server.url), table.allowedNetworks ?? [], question);
}
