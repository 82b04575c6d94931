import type { AppId } from '../../ids.ts';
import type { RouteTable } from './table.ts';
import { BucketMap } from '../../lib/collections/bucket-map.ts';
import { DASHBOARD_NAME } from '../../lib/names/local-name.ts';
import { hasPrivateEnding } from '../../ledger/https/private-names.ts';
import type { Hosts } from './hosts.ts';

/**
 * Finds the app for a Host header. Tries `APP.<suffix>` first, so that a custom domain cannot hijack another app's
 * name, then an exact domain, then the closest wildcard domain.
 * @param host the raw header value, in any case and with an optional port or trailing dot
 */
export function matchHostname(table: RouteTable, host: string): AppId | null {
  const name = hostName(host);
  if (name === '' || (name === DASHBOARD_NAME && table.dashboardPort !== undefined)) return null;
  return byAppName(table, name) ?? matchDomain(table.hosts, name);
}

/** The custom domain through which `matchHostname` finds the app, or null if the host is one of its default names. */
export function matchedDomain(table: RouteTable, host: string): string | null {
  const name = hostName(host);
  if (byAppName(table, name) !== null) return null;
  const wildcards = Array.from(name.matchAll(/\./g), ({ index }) => `*${name.slice(index)}`);
  return [name, ...wildcards].find((domain) => get(table.hosts, domain) !== null) ?? null;
}

/** The port in this app's hostname `PORT-APP.<suffix>`. Null for every other hostname. */
export function portOfHost(table: RouteTable, host: string, app: AppId): number | null {
  const port = /^\d+(?=-)/.exec(host)?.[0];
  return port !== undefined && byAppName(table, hostName(host)) === app ? Number(port) : null;
}

/**
 * Whether the host answers only to the home network: a private default name, or a custom domain that public DNS cannot
 * have. For such a domain, an app's rule `allow` says who is meant instead.
 */
export function isPrivateName(table: RouteTable, host: string): boolean {
  if (table.privateSuffixes === undefined) return false;
  const name = hostName(host);
  if (byAppName(table, name) !== null)
    return table.privateSuffixes.some((suffix) => name.endsWith(`.${suffix}`));
  const app = hasPrivateEnding(name) ? matchDomain(table.hosts, name) : null;
  return app !== null && (table.apps[app]?.policy?.gate?.allow ?? null) === null;
}

/** Returns the entry for this exact name, or else for the closest wildcard. */
export function matchDomain<T>(hosts: Hosts<T>, name: string): T | null {
  return get(hosts, name) ?? byWildcard(hosts, name);
}

/** Lower-cases a Host value and removes its port and trailing dot. */
export function hostName(host: string): string {
  const colon = host.startsWith('[') ? host.indexOf(']') + 1 : host.indexOf(':');
  const name = (colon > 0 ? host.slice(0, colon) : host).toLowerCase();
  return name.endsWith('.') ? name.slice(0, -1) : name;
}

function byAppName(table: RouteTable, name: string): AppId | null {
  for (const suffix of table.suffixes) {
    if (!name.endsWith(suffix) || name[name.length - suffix.length - 1] !== '.') continue;
    const label = name.slice(0, -suffix.length - 1);
    const app = get(table.names, label) ?? byPortName(table, label);
    if (app !== null) return app;
  }
  return null;
}

function byPortName({ names, apps }: RouteTable, label: string): AppId | null {
  const [, port, name = ''] = /^([1-9]\d*)-(.+)$/.exec(label) ?? [];
  const app = get(names, name);
  return app !== null && apps[app]?.policy?.ports?.others[Number(port)] !== undefined ? app : null;
}

function byWildcard<T>(hosts: Hosts<T>, name: string): T | null {
  for (let dot = name.indexOf('.'); dot !== -1; dot = name.indexOf('.', dot + 1)) {
    const found = get(hosts, `*${name.slice(dot)}`);
    if (found !== null) return found;
  }
  return null;
}

/** Clients control the key, so inherited properties such as `constructor` must not match. */
function get<T>(record: Hosts<T>, key: string): T | null {
  if (record instanceof BucketMap) return record.get(key) ?? null;
  return Object.hasOwn(record, key) ? (record[key] ?? null) : null;
}
