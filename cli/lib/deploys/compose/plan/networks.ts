import { namedServices, NETWORKS_MAX, networkName } from '../../../../../src/ledger/groups/group-bodies.ts';
import { Field } from '../file/field.ts';
import { isMap } from '../file/tree.ts';
import type { Planning, ServicePlan } from './plan-types.ts';

/**
 * A service joins all its networks under the names that Docker would give them, because another project can declare any
 * of them as external. It also gets its container's name, which differs from those of other projects.
 */
export function planNetworks(
  name: string,
  service: Field,
  names: readonly string[],
  planning: Planning,
): Pick<ServicePlan, 'names' | 'networks'> {
  const listed = service.get('networks');
  const hasMode = Boolean(new Field(service.value).get('network_mode').value);
  const keys = Object.keys(listed.map());
  const all = (keys.length > 0 || hasMode ? keys : ['default']).flatMap(
    (key) => dockerName(key, planning) ?? [],
  );
  if (all.length > NETWORKS_MAX)
    planning.note(listed, `Only the first ${NETWORKS_MAX} networks are shared with other projects`);
  const project = planning.project.name;
  // In an external or named network, other projects can also use the name that Compose gives the container.
  const more = [...new Set([...names, `${project}-${name}-1`.toLowerCase()])];
  const needsName =
    all.some((network) => !network.startsWith(`${project}_`)) && service.get('container_name').value === null;
  return {
    names: needsName && namedServices.safeParse([{ type: 'web', names: more }]).success ? more : names,
    networks: [...new Set(all.slice(0, NETWORKS_MAX))].sort(),
  };
}

function dockerName(key: string, { root, project, note }: Planning): string | null {
  const network = root.get('networks').get(key);
  const ofProject = `${project.name}_${key}`;
  const name = isMap(network.value) ? (givenName(key, network) ?? ofProject) : ofProject;
  const parsed = networkName.safeParse(name);
  if (!parsed.success)
    note(network, 'Other projects cannot join this network, because its name is not valid');
  return parsed.data ?? null;
}

function givenName(key: string, network: Field): unknown {
  const external = network.get('external');
  const name = network.get('name').value || null;
  // Files before version 3.5 have the name below `external`.
  if (isMap(external.value)) return name ?? external.get('name').value ?? key;
  const isExternal = typeof external.value === 'string' && /^(true|yes|y|on)$/i.test(external.value);
  return name ?? (isExternal ? key : null);
}
