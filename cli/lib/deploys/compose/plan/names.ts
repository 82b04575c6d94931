import { APP_NAME_PATTERN } from '../../../../../src/ids.ts';
import { namedServices } from '../../../../../src/ledger/groups/group-bodies.ts';
import type { Field } from '../file/field.ts';
import type { Planning } from './plan-types.ts';
import { shortName } from '../../../../../src/lib/names/short-name.ts';

export function appNameOf(project: string, name: string, service: Field): string {
  const chosen = service.get('x-kith').get('app');
  const app = chosen.text() ?? shortName(name === project ? name : `${project}-${name}`);
  if (APP_NAME_PATTERN.test(app)) return app;
  if (chosen.value === null) return shortName(`app-${app}`);
  throw chosen.invalid(`expected 3 to 30 lower-case letters, digits and dashes, got "${app}"`);
}

/** The hostnames of each service. A name leads to one service only, and a service's own name wins over an alias. */
export function planHostnames(
  services: ReadonlyMap<string, Field>,
  { note }: Planning,
): ReadonlyMap<string, readonly string[]> {
  const holders = new Map<string, string>();
  const give = (service: string, name: string | null | undefined, field: Field): void => {
    if (!name) return;
    const holder = holders.get(name.toLowerCase()) ?? service;
    if (holder !== service) note(field, `The name "${name}" leads only to the service ${holder}`);
    else if (namedServices.safeParse([{ type: 'web', names: [name] }]).success)
      holders.set(name.toLowerCase(), service);
    else note(field, `Other services cannot use "${name}" as a hostname`);
  };
  for (const [name, service] of services) give(name, name, service);
  for (const [name, service] of services) {
    const aliases = service
      .get('networks')
      .entries()
      .flatMap(([, network]) => network.get('aliases').items());
    for (const field of [service.get('container_name'), service.get('hostname'), ...aliases])
      give(name, field.text(), field);
    for (const link of service.get('links').items()) {
      const [target = '', alias] = link.mustText().split(':');
      give(target, alias, link);
    }
  }
  return Map.groupBy(holders.keys(), (name) => holders.get(name) ?? '');
}
