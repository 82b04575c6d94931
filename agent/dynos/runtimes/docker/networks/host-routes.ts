import { run } from '../../../../../outside/run.ts';
import type { HostRoute } from '../../../../../src/dynos/networks/address-ranges.ts';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';

/** A host with the internet's whole routing table falls back to the main table. */
const LIMITS = { withinMs: 10_000, bytesMax: 8 * 2 ** 20 };
const PATH = '/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin';

/** The IPv4 routes and addresses of all tables. On a host without `ip`, those of the main table. */
export async function hostRoutes(): Promise<readonly HostRoute[]> {
  try {
    const env = { PATH: `${process.env['PATH']}:${PATH}` };
    return parseRoutes(await run('ip', ['-4', '-o', 'route', 'show', 'table', 'all'], { ...LIMITS, env }));
  } catch {
    return mainRoutes();
  }
}

/** Reads the output of `ip -o route`. Leaves out the types that lead nowhere, such as `blackhole` and `throw`. */
export function parseRoutes(printed: string): readonly HostRoute[] {
  return printed.split('\n').flatMap((line) => {
    const [, range] = /^(?:local |unicast )?(\d\S+) /.exec(line.replace(/^default /, '0.0.0.0/0 ')) ?? [];
    const [device = '', via] = [/ dev (\S+)/.exec(line)?.[1], / via (\d\S+)/.exec(line)?.[1]];
    const [, mtu] = / mtu (?:lock )?(\d+)/.exec(line) ?? [];
    if (range === undefined) return [];
    return [
      { range, device, ...(via !== undefined && { via }), ...(mtu !== undefined && { mtu: Number(mtu) }) },
    ];
  });
}

/** Costs no process. */
export function mainRoutes(): readonly HostRoute[] {
  // The kernel prints addresses as numbers in the host's byte order.
  const addressOf = (hex: string): string => Buffer.from(hex, 'hex').reverse().join('.');
  const rows = textOrEmpty('/proc/self/net/route').trim().split('\n').slice(1);
  return rows.flatMap((row) => {
    const { 0: device = '', 1: first = '', 2: via = '', 7: mask = '' } = row.split('\t');
    const bits = Number.parseInt(mask, 16).toString(2).replaceAll('0', '').length;
    const gateway = /^0+$/.test(via) ? {} : { via: addressOf(via) };
    return device === '*' ? [] : [{ range: `${addressOf(first)}/${bits}`, device, ...gateway }];
  });
}

/** A route can have a smaller MTU than its interface, and a VPN often has its routes in another table. */
export function smallestMtu(routes: readonly HostRoute[]): number {
  const devices = [...new Set(routes.map(({ device }) => device))];
  const ofDevices = devices.map((name) => Number(textOrEmpty(`/sys/class/net/${name}/mtu`)) || Infinity);
  return routes.reduce((least, { mtu = Infinity }) => Math.min(least, mtu), Math.min(...ofDevices));
}
