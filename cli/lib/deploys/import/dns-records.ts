import { isIP } from 'node:net';
import type { AppPath } from '../../../../src/api/client.ts';
import type { Context } from '../../line/context.ts';

export type DnsRecord = { readonly name: string; readonly type: string; readonly value: string };

/** Points each custom domain at the routers. Address records also work at the root of a zone. */
export async function dnsRecords({ api }: Context, appPath: AppPath): Promise<readonly DnsRecord[]> {
  const domains = await api.get(`${appPath}/domains`);
  const peers = await api.get('/kith/peers');
  const hosts = peers
    .filter(({ state }) => state === 'alive')
    .flatMap(({ addresses }) => addresses.http?.replace(/^\[|\]?:\d+$/g, '') ?? []);
  const addresses = [...new Set(hosts)].filter((host) => isIP(host) !== 0);
  const targets =
    addresses.length > 0
      ? addresses.map((value) => ({ type: isIP(value) === 4 ? 'A' : 'AAAA', value }))
      : hosts.slice(0, 1).map((value) => ({ type: 'CNAME', value }));
  return domains
    .filter(({ kind }) => kind === 'custom')
    .flatMap(({ hostname }) => targets.map((target) => ({ name: hostname, ...target })));
}

export function printDnsRecords({ screen }: Context, records: readonly DnsRecord[]): void {
  if (records.length === 0) return;
  screen.line('Replace the DNS records of these names:');
  screen.table(
    ['NAME', 'TYPE', 'VALUE'],
    records.map(({ name, type, value }) => [name, type, value]),
  );
  screen.line(
    'Behind a home router, use its public address instead, and forward ports 80 and 443 to a peer.',
  );
}
