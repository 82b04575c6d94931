import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AddressResource } from '../../../src/api/addresses/address.ts';
import { must, run } from '../../lib/kith.ts';
import type { LabHost } from '../host.ts';
import type { Lab } from '../lab.ts';
import { until } from '../until.ts';
import { WEB_APP } from '../writers.ts';
import type { Errand } from './plan.ts';

type Link = { readonly ifname: string; readonly addr_info: readonly { readonly local?: string }[] };

const PUBLISHED_PORT = 7_007;

export const APP_ERRAND: Errand = {
  name: 'HTTP',
  way: 'http',
  port: 8001,
  headers: { host: `${WEB_APP}.localhost` },
};

export const PORT_ERRANDS: readonly Errand[] = [
  { name: 'TCP', way: 'http', port: PUBLISHED_PORT },
  { name: 'UDP', way: 'udp', port: PUBLISHED_PORT },
];

/** Publishes the ports of `PORT_ERRANDS`. Disposing the result unpublishes them. */
export async function publishPorts(lab: Lab): Promise<AsyncDisposable> {
  const path = `/kith/apps/${WEB_APP}/published-ports`;
  const published = new AsyncDisposableStack();
  for (const protocol of ['tcp', 'udp']) {
    await lab.first.api('POST', path, { type: 'web', port: PUBLISHED_PORT, protocol });
    published.defer(() => lab.first.api('DELETE', `${path}/${protocol}/${PUBLISHED_PORT}`));
  }
  return published;
}

export function apiErrand(host: LabHost): Errand {
  const token = readFileSync(join(host.dir, 'token'), 'utf8').trim();
  const headers = { authorization: `Bearer ${token}`, accept: 'application/vnd.heroku+json; version=3' };
  return { name: 'API', way: 'http', port: 5001, path: `/apps/${WEB_APP}`, headers };
}

/** Adds a floating address. Disposing the result removes it. */
export async function addAddress(lab: Lab, address: string): Promise<AsyncDisposable> {
  await lab.first.api('POST', '/kith/addresses', { address });
  return {
    async [Symbol.asyncDispose]() {
      await lab.first.api('DELETE', `/kith/addresses/${encodeURIComponent(address)}`);
      await until(
        `all hosts to give up ${address}`,
        async () => (await holders(lab.hosts, address)).length === 0,
      );
    },
  };
}

/** Waits until exactly one of the hosts has the address in its kernel, and all of them agree and could take over. */
export function soleHolder(hosts: readonly LabHost[], address: string, withinMs?: number): Promise<LabHost> {
  const look = async (): Promise<LabHost> => {
    const found = await holders(hosts, address);
    const [holder] = found;
    if (holder === undefined || found.length > 1) throw new Error(`${found.length} hosts have it`);
    for (const host of hosts) {
      const all = await host.api<readonly AddressResource[]>('GET', '/kith/addresses');
      const seen = all.find((each) => each.address === address);
      if (seen?.holder?.id !== holder.peer || seen.standbys.length < hosts.length - 1)
        throw new Error(`${holder.name} has it, but ${host.name} reports ${JSON.stringify(seen)}`);
    }
    return holder;
  };
  return until(`one holder of ${address}`, look, 250, withinMs);
}

export async function holders(hosts: readonly LabHost[], address: string): Promise<readonly LabHost[]> {
  const links = await Promise.all(hosts.map((host) => linkWith(host, address)));
  return hosts.filter((_, at) => links[at] !== null);
}

/** The interface on which a host answers for the address. A former holder keeps it on loopback for a while. */
export async function linkWith(host: LabHost, address: string): Promise<string | null> {
  const { stdout } = must(await run('ip', ['-n', host.network, '-json', 'address']));
  const link = (JSON.parse(stdout) as readonly Link[]).find(
    ({ ifname, addr_info }) => ifname !== 'lo' && addr_info.some(({ local }) => local === address),
  );
  return link?.ifname ?? null;
}
