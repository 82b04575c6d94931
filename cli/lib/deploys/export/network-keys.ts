import type { ContainerResource } from '../../../../src/api/dynos/container.ts';
import { networkModeOf } from '../../../../src/ledger/containers/network-mode.ts';
import { privilegesOf } from '../../../../src/ledger/containers/privileges.ts';
import { literal } from './compose-text.ts';
import type { Layout } from './layout.ts';
import { extraHostsOf } from '../../../../src/ledger/containers/extra-hosts.ts';

/** The other app is not part of the export. Compose refuses to start until the user names its container. */
const OUTSIDE =
  'container:${NETWORK_CONTAINER:?set it to the container whose network this service shares, such as its VPN}';

/** Overrides the keys that Docker rejects beside `network_mode`. */
export function networkKeys(
  settings: Partial<ContainerResource>,
  pinned: readonly string[] = [],
  serviceOf?: Layout['serviceOf'],
): object {
  const mode = networkModeOf({ ...settings, isOffline: settings.offline === true });
  const hasTun = privilegesOf(settings, 'capability').some(
    ({ name }) => name === 'NET_ADMIN' || name === 'ALL',
  );
  const devices = hasTun ? { devices: [...new Set([...pinned, '/dev/net/tun'])].map(literal) } : {};
  const extra = extraHostsOf({ ...settings, extraHosts: settings.extra_hosts ?? [] });
  const names = {
    hostname: settings.hostname ?? undefined,
    domainname: settings.domainname ?? undefined,
    ...(extra.length > 0 && { extra_hosts: extra }),
  };
  if (mode.tag === 'own') return { ...devices, ...names };
  const shared = { ...devices, ports: undefined, networks: undefined };
  if (mode.tag !== 'sidecar') return { ...shared, ...names, network_mode: mode.tag };
  const lender = serviceOf?.(mode.lender.app, mode.lender.type);
  return { ...shared, network_mode: lender === undefined ? OUTSIDE : `service:${lender}` };
}

/** For the README. Empty for a type that has a network to itself. */
export function networkNotes(settings: ContainerResource, serviceOf: Layout['serviceOf']): readonly string[] {
  const service = serviceOf(settings.app.id, settings.type);
  const mode = networkModeOf(settings);
  if (mode.tag === 'host') return [`\`${service}\` opens its ports directly on the host.`];
  if (mode.tag !== 'sidecar') return [];
  const step =
    serviceOf(mode.lender.app, mode.lender.type) !== undefined
      ? ''
      : ' Start that first, and write `NETWORK_CONTAINER=NAME` to the file `.env`.';
  return [`\`${service}\` uses the network and ports of another container.${step}`];
}
