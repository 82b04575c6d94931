import type { AppId } from '../../../ids.ts';
import type { Gate } from '../../../ledger/traffic/rule-types.ts';
import type { ClientStory } from '../client-story.ts';
import { redirectStatus, type Redirect } from '../https-redirect.ts';
import { hostName } from '../match-hostname.ts';
import type { RequestHead } from '../http1/request-head.ts';
import { isBelow } from './paths.ts';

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
