import { remembered } from '../../lib/collections/remembered.ts';
import type { App } from '../apps/app-types.ts';
import { equalsRoot, type HostAccess } from './equals-root.ts';

/** A way from the dynos of a process type to their host. */
export type HostWay = {
  readonly tag: 'host';
  readonly type: string;
  readonly access: HostAccess;
  readonly equalsRoot: boolean;
};

export const hostWays = remembered(({ containers, pins }: App): readonly HostWay[] => {
  return [...new Set([...containers.keys(), ...pins.keys()])].sort().flatMap((type) => {
    const privileges = containers.get(type)?.privileges ?? [];
    const devices = (pins.get(type)?.devices ?? []).map((path): HostAccess => ({ kind: 'device', path }));
    return [...privileges.filter(reachesHost), ...devices].map((access): HostWay => ({
      tag: 'host',
      type,
      access,
      equalsRoot: equalsRoot(access, privileges),
    }));
  });
});

function reachesHost(access: HostAccess): boolean {
  if (access.kind === 'security_opt') return equalsRoot(access);
  return access.kind !== 'network_of' && access.kind !== 'sysctl';
}
