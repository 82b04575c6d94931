import { networksText } from '../../../../../../src/api/routing/published-port-text.ts';
import { PORT_NUMBER_MAX, PORT_NUMBER_MIN } from '../../../../../../src/ledger/internal-ports/port-types.ts';
import { numbersText, rangeText } from '../../../../../../src/ledger/published-ports/port-range.ts';
import {
  EVERYONE,
  PORT_MAX,
  PUBLISHED_PORTS_MAX,
} from '../../../../../../src/ledger/published-ports/published-types.ts';
import type { Field } from '../../file/field.ts';
import type { Planning, PublishedPlan, ServicePlan } from '../plan-types.ts';
import { isDoubtful } from './guess-web.ts';
import { portsOf, type Mapping, type Port } from './mapping.ts';
import type { Web } from './plan-web.ts';
import { joinedAllow } from './reach.ts';

type Service = Pick<ServicePlan, 'service' | 'app' | 'type' | 'runsOnce'> & {
  /** `x-kith.allow`: whom ports admit, by their first number on the host. */
  readonly allows: Field;
};

/** A URL is not enough: Jellyfin and Plex tell clients their port, and Home Assistant refuses unknown proxies. */
const DIALLED_BY_NUMBER = new Set([8096, 8123, 32_400]);

/** Asks to publish the ports that the app's URL does not replace, and notes those that stay closed. */
export function planPublished(
  mappings: readonly Mapping[],
  web: Web,
  service: Service,
  planning: Planning,
): readonly PublishedPlan[] {
  const published: PublishedPlan[] = [];
  const seen = new Set<string>();
  const taken = { tcp: new Uint8Array(PORT_MAX + 1), udp: new Uint8Array(PORT_MAX + 1) };
  const left = mappings.flatMap((each) => withoutServed(each, web));
  const twins = Map.groupBy(left, keyOf);
  if (!service.runsOnce) noteReplaced(mappings, left, planning);
  for (const mapping of left) {
    const { field, first, count, outside, reach, transport } = mapping;
    const hasUrl = transport === 'tcp' && count === 1 && [web.http, ...web.others].includes(first);
    const range = { protocol: transport === 'udp' ? 'udp' : 'tcp', first: outside, count } as const;
    const spec = `${numbersText(outside, count)}:${numbersText(first, count)}`;
    const allow =
      service.allows.get(String(outside)).text()?.replaceAll(' ', '') ||
      boundNetworks(twins.get(keyOf(mapping)) ?? []);
    const command = `\`kith ports:publish ${service.type} ${spec}${transport === 'udp' ? '/udp' : ''}${allow === null ? '' : ` --allow ${allow}`} -a ${service.app}\``;
    const closed = hasUrl
      ? `Port ${first} has a URL, but the hosts do not open port ${outside}`
      : closedNote(mapping);
    const obstacle = service.runsOnce ? 'A task cannot publish ports' : obstacleOf(mapping);
    if (obstacle !== null) {
      if (!hasUrl) planning.note(field, `${closed}. ${obstacle}`);
      continue;
    }
    // Files list a port once for IPv4 and once for IPv6.
    const key = keyOf(mapping);
    if (seen.has(key)) continue;
    seen.add(key);
    const where = reach.tag === 'public' ? `, not only at ${reach.address}` : '';
    const who =
      allow === null ? '' : `, ${allow === EVERYONE ? 'to' : 'only to'} ${networksText(allow.split(','))}`;
    const text = `open port ${rangeText(range)} on every host${where}${who}`;
    if (!planning.ask({ service: service.service, kind: 'ports', key, text, range }))
      planning.note(
        field,
        `${closed}. To open it to the network, an admin adds --allow ports, or runs ${command}`,
      );
    else if (taken[range.protocol].subarray(outside, outside + count).includes(1))
      planning.note(field, `${closed}. The service already publishes ${rangeText(range)}`);
    else {
      taken[range.protocol].fill(1, outside, outside + count);
      published.push({ ...range, inside: first, hasUrl, ...(allow !== null && { allow }) });
      if (reach.tag !== 'any')
        planning.note(field, `The port is open on every host${where}${who}`, { tag: 'served' });
    }
  }
  return published;
}

function keyOf({ outside, first, count, transport }: Mapping): string {
  return `port ${numbersText(outside, count)}:${numbersText(first, count)}/${transport}`;
}

/** The networks of all addresses to which the file binds this port. Under Compose, containers can connect too. */
function boundNetworks(same: readonly Mapping[]): string | null {
  const networks = joinedAllow(same.map(({ reach }) => reach));
  return networks === null ? null : `${networks},dynos`;
}

/** Splits a range that has web ports, and drops those that only the router should serve. */
function withoutServed(mapping: Mapping, { http, https, others, isGuessed }: Web): readonly Mapping[] {
  const ports = portsOf(mapping);
  // HTTP/3 would pass the router's rules. Browsers do without it.
  if (mapping.transport === 'udp' && mapping.count === 1 && mapping.first === https) return [];
  if (!ports.some(({ number }) => [http, https, ...others].includes(number))) return [mapping];
  const isNeeded = (port: Port): boolean => DIALLED_BY_NUMBER.has(port.number) || isDoubtful(port);
  return ports
    .filter((port) => (port.number !== http && port.number !== https) || (isGuessed && isNeeded(port)))
    .filter(({ number, outside }) => !others.includes(number) || (outside !== 80 && outside !== 443))
    .map((port) => ({ ...port, first: port.number, count: 1 }));
}

function noteReplaced(mappings: readonly Mapping[], left: readonly Mapping[], planning: Planning): void {
  const kept = new Set(left.map(({ field }) => field));
  for (const { field, outside, reach } of mappings) {
    // Other notes describe the ports of a proxy, and those that are bound to an address.
    const isPlain = reach.tag === 'any' && outside !== 80 && outside !== 443;
    if (isPlain && !kept.has(field) && field.get('published').text())
      planning.note(field, `The app's URL takes the place of port ${outside} on the hosts`, {
        tag: 'served',
      });
  }
}

function closedNote({ first, count, transport }: Mapping): string {
  return `Only the project's services can reach port ${numbersText(first, count)}${transport === 'tcp' ? '' : `/${transport}`}`;
}

function obstacleOf({ transport, outside, count, reach }: Mapping): string | null {
  const last = outside + count - 1;
  if (transport !== 'tcp' && transport !== 'udp') return 'Kith carries only TCP and UDP';
  if (reach.tag === 'loopback')
    return 'It is bound to loopback, so the router serves it only if you set app_protocol: http';
  if (outside < 1 || last > PORT_MAX || count > PUBLISHED_PORTS_MAX)
    return `A cluster can publish ${PUBLISHED_PORTS_MAX} ports, from 1 to ${PORT_MAX}`;
  if (transport === 'tcp' && outside <= PORT_NUMBER_MAX && last >= PORT_NUMBER_MIN)
    return `The hosts' TCP ports ${PORT_NUMBER_MIN} to ${PORT_NUMBER_MAX} are reserved, so choose another`;
  return null;
}
