import type { ServiceNamesResource } from '../../../../src/api/routing/service-names.ts';

/** The top-level `networks`. They are not `external`, so the first export that starts creates them. */
export function projectNetworks(names: readonly ServiceNamesResource[]): object | undefined {
  const shared = names.flatMap(sharedNames);
  return shared.length === 0 ? undefined : Object.fromEntries(shared.map((name) => [name, { name }]));
}

export function serviceNetworks(
  names: ServiceNamesResource,
  type: string,
  service: string,
): object | undefined {
  const aliases = names.services.find((each) => each.type === type)?.names;
  const shared = sharedNames(names);
  if (aliases === undefined && shared.length === 0) return undefined;
  return Object.fromEntries(
    ['default', ...shared].map((name) => [name, { aliases: [...(aliases ?? [service])] }]),
  );
}

/** The export's own network replaces the default network of a project. */
function sharedNames({ group, networks = [] }: ServiceNamesResource): readonly string[] {
  return networks.map(({ name }) => name).filter((name) => name !== `${group}_default`);
}
