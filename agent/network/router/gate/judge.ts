/*
 * Decides who may come in, on the near router. In this order:
 *
 * 1. A private name refuses visitors from outside the home.
 * 2. The hostname's app may deny the address, redirect the domain, check its allowed networks, and redirect to HTTPS.
 * 3. It may give the path to another app, which then checks the address too.
 * 4. The app that serves the request asks for its login. If it has none, the hostname's app asks for its own.
 *
 * Requests for a public name of an app without such rules never get here.
 */
import type { AppId } from '../../../../src/ids.ts';
import type { Gate, Login } from '../../../../src/ledger/traffic/rule-types.ts';
import { plainAddress } from '../../../../src/network/routing/client-of.ts';
import { realAddress } from '../../../../src/network/routing/client-story.ts';
import { appAtPath, domainRedirect, loginApp } from '../../../../src/network/routing/gate/destination.ts';
import { withIdentity, withoutPassword } from '../../../../src/network/routing/gate/identity.ts';
import { isBelow } from '../../../../src/network/routing/gate/paths.ts';
import { OUTSIDER, type Visitor } from '../../../../src/network/routing/gate/visitor.ts';
import { httpsRedirect } from '../../../../src/network/routing/https-redirect.ts';
import { matchedDomain, portOfHost } from '../../../../src/network/routing/match-hostname.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { checkBasicAuth } from './basic-auth.ts';
import { checkForwardAuth, isForOutpost } from './forward-auth.ts';
import type { Origins } from './origins.ts';
import { denial, headersOf, type Arrival, type Verdict } from './verdict.ts';

/** @param app the app that has the request's hostname */
export function judge(arrival: Arrival, app: AppId): Verdict | Promise<Verdict> {
  const { core, table, head, client } = arrival;
  const visitor = client.isOutsider ? OUTSIDER : core.origins.visitorOf(head.headers, arrival.address);
  if (core.routes.isPrivate(head.host) && (visitor.isForwarded || !core.origins.isHome(visitor.address)))
    return denial(app, 403, `private name: ${whyOutside(core.origins, visitor)}`);
  const gate = table.apps[app]?.policy?.gate;
  if (gate === undefined) return pass(app, head);
  const refusal = refuseDenied(arrival, app);
  if (refusal !== null) return refusal;
  const port = portOfHost(table, head.host, app);
  const ofPort = port === null ? undefined : gate.allowAt?.[port];
  if (ofPort !== undefined && !core.origins.admits(ofPort, visitor))
    return denial(app, 403, `allow:${port}: ${whyNotAllowed(core.origins, visitor)}`);
  const domain = matchedDomain(table, head.host);
  const redirect = domainRedirect(gate, domain, head, client);
  if (redirect !== null) {
    const headers = headersOf({ Location: redirect.location, 'Cache-Control': 'no-cache' });
    return { tag: 'answer', app, why: 'redirect', answer: { status: redirect.status, headers, body: '' } };
  }
  const unlisted = refuseUnlisted(arrival, app, visitor);
  if (unlisted !== null) return unlisted;
  if (goesToHttps(arrival, app)) return pass(app, head);
  const other = appAtPath(gate, domain, head.target);
  return other === null ? askLogin(arrival, app, visitor) : judgePath(arrival, app, gate, other, visitor);
}

/** @param gate the rules of `app`, which has the hostname and gives this path to `other` */
function judgePath(
  arrival: Arrival,
  app: AppId,
  gate: Gate,
  other: AppId,
  visitor: Visitor,
): Verdict | Promise<Verdict> {
  const { table, head } = arrival;
  const route = table.apps[other];
  if (route === undefined) return denial(app, 404, "the path's app is gone");
  const refusal = refuseDenied(arrival, other) ?? refuseUnlisted(arrival, other, visitor);
  if (refusal !== null) return refusal;
  if (goesToHttps(arrival, other)) return pass(other, head);
  const own = route.policy?.gate?.login ?? null;
  if (own !== null) {
    // Basic auth checks the password and then removes it. Anything else would pass the domain's password on.
    const isChecked = own.tag === 'basic' && !isExempt(own, head.target);
    return askLogin(
      isChecked ? arrival : { ...arrival, head: withoutPassword(head, gate.login) },
      other,
      visitor,
    );
  }
  if (loginApp(table, app, gate) === other) return pass(other, head);
  const toOther = (verdict: Verdict): Verdict =>
    verdict.tag === 'pass' ? { ...verdict, app: other } : verdict;
  const verdict = askLogin(arrival, app, visitor);
  return verdict instanceof Promise ? verdict.then(toOther) : toOther(verdict);
}

/**
 * `deny` judges the address that the app gets as `X-Real-IP`, so an owner can copy it from the log. That includes the
 * address that an entrance claims: a false claim gains nothing here that it could not gain without the rule.
 */
function refuseDenied({ core, table, client }: Arrival, app: AppId): Verdict | null {
  const deny = table.apps[app]?.policy?.gate?.deny;
  if (deny === undefined) return null;
  const address = plainAddress(realAddress(client.forwardedFor));
  return core.origins.denies(deny, address) ? denial(app, 403, `deny: ${address} is in the list`) : null;
}

function refuseUnlisted({ core, table }: Arrival, app: AppId, visitor: Visitor): Verdict | null {
  const allow = table.apps[app]?.policy?.gate?.allow ?? null;
  return allow === null || core.origins.admits(allow, visitor)
    ? null
    : denial(app, 403, `allow: ${whyNotAllowed(core.origins, visitor)}`);
}

function isExempt({ exempt }: Login, target: string): boolean {
  return exempt.some((prefix) => isBelow(target, prefix));
}

function askLogin(arrival: Arrival, app: AppId, visitor: Visitor): Verdict | Promise<Verdict> {
  const { table, head } = arrival;
  const route = table.apps[app];
  const login = route?.policy?.gate?.login ?? null;
  if (route === undefined || login === null) return pass(app, head);
  const isOutpost = login.tag === 'forward' && isForOutpost(login, head.target);
  if (!isOutpost && isExempt(login, head.target)) return pass(app, withIdentity(head, login, null));
  return login.tag === 'basic'
    ? checkBasicAuth(arrival, route, login)
    : checkForwardAuth(arrival, app, login, visitor);
}

/** Whether `NearPlan` will answer with the app's HTTPS redirect, so that the request reaches no dyno. */
function goesToHttps({ table, head, client }: Arrival, app: AppId): boolean {
  const ports = table.apps[app]?.policy?.redirect ?? null;
  return ports !== null && httpsRedirect(head, client, ports) !== null;
}

function pass(app: AppId, head: RequestHead): Verdict {
  return { tag: 'pass', app, head, cookies: [] };
}

function whyOutside(origins: Origins, { address, isForwarded }: Visitor): string {
  if (!isForwarded && origins.isProviders(address))
    return `${address} seems to be in a provider's network. If that is your home, give this host --home auto`;
  return `${address} is ${isForwarded ? 'a proxy that --trust-proxy does not name' : 'outside the home network'}`;
}

function whyNotAllowed(origins: Origins, visitor: Visitor): string {
  if (visitor === OUTSIDER) return 'the visitor came through an entrance';
  if (origins.isHidden(visitor)) return whyOutside(origins, visitor);
  const isDyno = origins.isDyno(visitor.address);
  return `${visitor.address} is ${isDyno ? 'a dyno or a host of dynos, so it needs its own entry' : 'not in the list'}`;
}
