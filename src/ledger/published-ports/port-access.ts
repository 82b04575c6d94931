/* The one rule for whom a published port admits. The router, the kernel's forwards and the API all start from it. */
import type { PeerId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { withInherited } from '../pipelines/review-rules.ts';
import type { View } from '../view.ts';
import { insideOf } from './inside-port.ts';
import { AS_APP, EVERYONE, HOST_ITSELF, type PublishedPort } from './published-types.ts';

export type PortAccess = {
  /** Values of the rule `allow`. A client must be in each list. */
  readonly allow: readonly (readonly string[])[];
  readonly deny: readonly string[];
  /** Also refuses all clients that are not at home. */
  readonly isHomeOnly?: true;
};

/**
 * Whom the port admits on the hosts for which it was published.
 * @param app with its inherited rules
 */
export function portAccess(app: App, port: PublishedPort): PortAccess {
  const allow = port.allow ?? knownBinding(app, port);
  if (allow === null) return { allow: [], deny: [] };
  const lists = allow === EVERYONE ? [] : allow === AS_APP ? appLists(app, port) : [allow];
  return { allow: lists.map((list) => list.split(',')), deny: app.routing.get('deny')?.split(',') ?? [] };
}

/**
 * Whom the port admits on one host, or null for everyone. A rented server that joined later admits only clients at home.
 * @param host `hasStrangers` is true for a rented server
 */
export function portAccessAt(
  view: View,
  stored: App,
  port: PublishedPort,
  host: { readonly peer: PeerId; readonly hasStrangers: boolean },
): PortAccess | null {
  const app = withInherited(view, stored);
  const isLate = hasJoinedLater(view, port, host.peer);
  const access = portAccess(app, isLate ? withRules(app, port) : port);
  if (isLate && host.hasStrangers) return { ...access, isHomeOnly: true };
  return access.allow.length + access.deny.length === 0 ? null : access;
}

export function hasJoinedLater(
  { members }: Pick<View, 'members'>,
  port: PublishedPort,
  peer: PeerId,
): boolean {
  return port.hosts === undefined ? members.get(peer)?.isAfterPorts === true : !port.hosts.includes(peer);
}

/** Whether the port is from before format 24, and still ignores the app's rules. */
export function ignoresRules(app: App, port: PublishedPort): boolean {
  return port.allow === undefined && knownBinding(app, port) === null;
}

function withRules(app: App, port: PublishedPort): PublishedPort {
  return ignoresRules(app, port) ? { ...port, allow: AS_APP } : port;
}

/** `allow`, and `allow:PORT` of each web port that the range leads to. */
function appLists(app: App, port: PublishedPort): readonly string[] {
  const first = port.protocol === 'tcp' && port.type === 'web' ? insideOf(app, port) : null;
  return [...app.routing].flatMap(([key, list]) => {
    const number = key.startsWith('allow:') ? Number(key.slice('allow:'.length)) : -1;
    return key === 'allow' || (first !== null && number >= first && number < first + port.count) ? list : [];
  });
}

/** Before format 24, Compose's `host_ip` was stored only for a web port, as the rule for its URL. */
function knownBinding({ routing, containers }: App, port: PublishedPort): string | null {
  const { protocol, type, count, inside } = port;
  if (protocol !== 'tcp' || type !== 'web' || count > 1 || inside === null) return null;
  const list = routing.get(containers.get(type)?.settings.port === inside ? 'allow' : `allow:${inside}`);
  return list?.includes(`,${HOST_ITSELF}`) === true ? `${list},dynos` : null;
}
