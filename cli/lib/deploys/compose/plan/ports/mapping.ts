import { SERVICE_PORTS_MAX } from '../../../../../../src/ledger/groups/group-types.ts';
import type { Field } from '../../file/field.ts';
import { reachOf, type Reach } from './reach.ts';

/** One item of `ports` or `expose`. */
export type Mapping = {
  readonly field: Field;
  readonly first: number;
  readonly count: number;
  readonly transport: string;
  /** The first port on the host. */
  readonly outside: number;
  readonly reach: Reach;
  /** `app_protocol` */
  readonly protocol: string | null;
};

/** One TCP port of a mapping. */
export type Port = Mapping & { readonly number: number };

export function readMapping(field: Field): Mapping {
  // A port's name is only a label.
  field.get('name');
  // Only Swarm tells these modes apart.
  if (['host', 'ingress'].some((mode) => field.map()['mode'] === mode)) field.get('mode');
  const target = field.get('target').mustText();
  const [first = 0, last = first] = target.split('-').map(Number);
  if (!/^[\d-]+$/.test(target) || first < 1 || last < first || last > 65_535)
    throw field.invalid(`expected a port from 1 to 65535, got "${target}"`);
  const reach = reachOf(field.get('host_ip').text() ?? '');
  const protocol = field.get('app_protocol').text();
  const transport = field.get('protocol').text()?.toLowerCase() ?? 'tcp';
  const outside = Number.parseInt(field.get('published').text() ?? '', 10) || first;
  return { field, first, count: last - first + 1, transport, outside, reach, protocol };
}

export function portsOf(mapping: Mapping): readonly Port[] {
  if (isUnlisted(mapping)) return [];
  return Array.from({ length: mapping.count }, (_, index) => ({
    ...mapping,
    number: mapping.first + index,
    outside: mapping.outside + index,
  }));
}

/** Whether a service's list of ports cannot hold the mapping. */
function isUnlisted({ transport, count }: Mapping): boolean {
  return transport !== 'tcp' || count > SERVICE_PORTS_MAX;
}
