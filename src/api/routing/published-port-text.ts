import type { PublishedPortResource } from './published-port.ts';
import { numbersText, rangeText } from '../../ledger/published-ports/port-range.ts';
import { parsePortSpec } from '../../ledger/published-ports/port-spec.ts';
import { EVERYONE, HOST_ITSELF } from '../../ledger/published-ports/published-types.ts';

const DENIED_SHOWN_MAX = 3;

export function outsideText({ protocol, port, count }: PublishedPortResource): string {
  return rangeText({ protocol, first: port, count });
}

export function insideText({ inside, count, proxy_protocol }: PublishedPortResource): string {
  return `${inside === null ? '$PORT' : numbersText(inside, count)}${proxy_protocol ? ' (PROXY protocol)' : ''}`;
}

/** Such as "home, 10.8.0.0/24; not 10.8.0.9; closed on cloud". */
export function admitsText({ admits }: PublishedPortResource): string {
  const { allow = [], deny = [], closed_on = [] } = admits ?? {};
  const lists = allow.map(networksText);
  const denied = deny.length > DENIED_SHOWN_MAX ? `the ${deny.length} entries of deny` : deny.join(', ');
  return [
    lists.join(', if also in ') || EVERYONE,
    ...(deny.length > 0 ? [`not ${denied}`] : []),
    ...(closed_on.length > 0 ? [`closed on ${closed_on.join(', ')}`] : []),
  ].join('; ');
}

export function networksText(networks: readonly string[]): string {
  return networks.join().replace(HOST_ITSELF, 'the host').replaceAll(',', ', ');
}

/** The command that publishes the port again as it is. */
export function publishCommand(port: PublishedPortResource): string {
  const { app, type, proxy_protocol } = port;
  return `kith ports:publish ${type} ${portSpecText(port)}${proxy_protocol ? ' --proxy-protocol' : ''} -a ${app.name}`;
}

type PortNumbers = Pick<PublishedPortResource, 'protocol' | 'port' | 'count' | 'inside'>;

/** As `ports:publish` takes it, such as `2222:22/tcp`. */
export function portSpecText({ protocol, port, count, inside }: PortNumbers): string {
  return `${numbersText(port, count)}${inside === null ? '' : `:${inside}`}/${protocol}`;
}

export function portNumbers(spec: string): PortNumbers {
  const { first: port, ...rest } = parsePortSpec(spec);
  return { port, ...rest };
}
