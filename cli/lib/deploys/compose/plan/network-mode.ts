import { containerEndpoints } from '../../../../../src/api/endpoints/containers.ts';
import type { Privilege } from '../../../../../src/ledger/containers/privileges.ts';
import type { Field } from '../file/field.ts';
import { lendingServiceOf } from './order.ts';
import type { Planning, ServicePlan } from './plan-types.ts';
import { wantedCapabilities } from './privileges.ts';

type Planned = Omit<ServicePlan, 'sealed'>;

const USUAL_MODES = ['', 'bridge', 'default'];

/** The privilege that `network_mode` asks for. Null without consent, and for the modes that need none. */
export function planNetworkMode(name: string, service: Field, planning: Planning): Privilege | null {
  const field = service.get('network_mode');
  // An earlier run may have granted these capabilities, which did not equal root then.
  const others = wantedCapabilities(service);
  const ask = (key: string, privilege: Privilege): boolean =>
    planning.ask({ service: name, kind: 'network', key, privilege }, others);
  if (field.text() === 'host') {
    if (ask('network host', { kind: 'host_network' })) return { kind: 'host_network' };
    planning.note(
      field,
      "Ignored. To let it use its host's network, an admin adds --allow network. To serve a port, set x-kith.http_port",
    );
    return null;
  }
  const lender = lendingServiceOf(service);
  if (lender === null) return null;
  const flaw = flawOfLender(lender, field, planning);
  const shared = { kind: 'network_of', app: lender, type: '' } as const;
  if (flaw === null && ask(`network of ${lender}`, shared)) return shared;
  // Such a service usually sends its traffic through a VPN, and must not bypass it unnoticed.
  planning.block(
    field,
    `A dyno cannot use the network of ${field.text()}${flaw ?? ' without consent. An admin adds --allow network'}`,
  );
  return null;
}

/** Adds the result of `planNetworkMode`, and the network settings that need no consent. */
export function withNetworkPlan(
  plan: Planned,
  network: Privilege | null,
  service: Field,
  planning: Planning,
): Planned {
  const field = service.get('network_mode');
  const mode = field.text() ?? '';
  const isOffline = mode === 'none' && plan.type !== 'web';
  if (!isOffline && ![...USUAL_MODES, 'host'].includes(mode) && lendingServiceOf(service) === null)
    planning.note(field, "Ignored. The service can reach the project's other services and the internet");
  const lender = network?.kind === 'network_of' ? network.app : null;
  const tunnel = lender === null ? null : service.get('x-kith').get('tunnel').flag();
  const hasTun = plan.privileges.some(
    (each) =>
      each.kind === 'privileged' || (each.kind === 'capability' && /^(NET_ADMIN|ALL)$/.test(each.name)),
  );
  return {
    ...plan,
    settings: {
      ...plan.settings,
      ...planOwnNames(service, lender, planning),
      ...(isOffline && { offline: true }),
      ...(tunnel != null && { tunnel }),
    },
    privileges: network === null ? plan.privileges : [...plan.privileges, network],
    devices: plan.devices.filter((path) => !hasTun || path !== '/dev/net/tun'),
    needs: plan.needs.map((need) =>
      need.service === lender ? { ...need, condition: 'service_healthy', isRequired: true } : need,
    ),
  };
}

function flawOfLender(name: string, mode: Field, { root }: Planning): string | null {
  const lender = new Map(root.get('services').entries()).get(name);
  if (
    lender === undefined ||
    (mode.text() !== `service:${name}` && lender.get('container_name').text() !== name)
  )
    return '. Name a service of this project: service:NAME';
  const own = lender.get('network_mode').text() ?? '';
  return USUAL_MODES.includes(own) ? null : `, which has network_mode ${own}. Give both services that mode`;
}

function planOwnNames(service: Field, lender: string | null, { note }: Planning): ServicePlan['settings'] {
  const pairs = ['hostname', 'domainname'].flatMap((key) => {
    const field = service.get(key);
    const text = field.text();
    if (!text) return [];
    if (lender !== null) note(field, `Not set in the container, which takes it from ${lender}`);
    else if (containerEndpoints.update.body?.safeParse({ [key]: text }).success === true)
      return [[key, text]];
    else note(field, 'Not set in the container. Use up to 63 letters, digits, dots, dashes and underscores');
    return [];
  });
  return Object.fromEntries(pairs);
}
