import { hasPrivateEnding } from '../../../ledger/https/private-names.ts';
import { hostName, matchDomain, matchedDomain } from '../match-hostname.ts';
import type { RouteTable } from '../table.ts';

/** Whether visitors from an entrance may ask for this host. The entrance's own filter is not trusted. */
export function isPublicName(table: RouteTable | null, host: string): boolean {
  const name = hostName(host);
  if (table?.outsiders === undefined || hasPrivateEnding(name)) return false;
  const { publicDomain, privateSuffixes } = table.outsiders;
  const isBelow = (suffix: string): boolean => name.endsWith(`.${suffix}`);
  // A public wildcard may cover an app's private default name.
  if (privateSuffixes.some(isBelow)) return matchedDomain(table, name) !== null;
  return matchDomain(table.hosts, name) !== null || (publicDomain !== null && isBelow(publicDomain));
}
