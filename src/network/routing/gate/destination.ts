import type { AppId } from '../../../ids.ts';
import type { Gate } from '../../../ledger/traffic/rule-types.ts';
import type { ClientStory } from '../client-story.ts';
import { redirectStatus, type Redirect } from '../https-redirect.ts';
import { hostName, matchedDomain, matchHostname } from '../match-hostname.ts';
import type { RequestHead } from '../http1/request-head.ts';
import { isBelow } from './paths.ts';
import type { RouteTable } from '../table.ts';

/** @param domain the custom domain that the request matched, or null for a default name */
export function domainRedirect(
  { redirects }: Gate,
  domain: string | null,
  { method, target, host }: RequestHead,
  client: ClientStory,
): Redirect | null {
  const to = redirects.find((each) => each.domain === domain)?.to;
  if (to === undefined) return null;
  const port = /:\d+$/.exec(client.host)?.[0] ?? '';
  const base = to.includes('://') ? to : `${client.protocol}://${to}${port}`;
  // A wildcard may cover its own target.
  if (URL.parse(base)?.hostname === hostName(host)) return null;
  return { status: redirectStatus(method), location: base + (target.startsWith('/') ? target : '/') };
}

/** The other app that serves this path, or null. */
export function appAtPath({ paths }: Gate, domain: string | null, target: string): AppId | null {
  const rule = paths.find(
    (each) => (each.domain === '' || each.domain === domain) && isBelow(target, each.prefix),
  );
  return rule?.app ?? null;
}

/** The app that is the auth server of `app`, or null. A URL may lead to it through a path of `app` itself. */
export function loginApp(table: RouteTable, app: AppId, gate: Gate): AppId | null {
  if (gate.login?.tag !== 'forward') return null;
  const { server } = gate.login;
  if (server.tag === 'app') return server.app;
  const { host, pathname } = new URL(server.url);
  const holder = matchHostname(table, host);
  return holder === app ? appAtPath(gate, matchedDomain(table, host), pathname) : holder;
}
