import { UsageError } from '../../../line/cli-error.ts';
import { mustBeShallow } from '../file/budget.ts';
import type { Field } from '../file/field.ts';
import { CONDITIONS, type Dependency } from './plan-types.ts';

/** Without `services`, all services are selected that have no profile or an active one. */
export type Selection = { readonly services: readonly string[]; readonly profiles: readonly string[] };

/** The selected services and those that they require, in the order to start them. */
export function selectServices(
  all: ReadonlyMap<string, Field>,
  selection: Selection,
): ReadonlyMap<string, Field> {
  const active = activeServices(all, selection.profiles);
  const ordered = new Map<string, Field>();
  const visit = (name: string, trail: readonly string[]): void => {
    if (ordered.has(name)) return;
    mustBeShallow(trail.length, 'dependencies', `services.${name}`);
    if (trail.includes(name))
      throw new UsageError(`Services depend on each other: ${[...trail, name].join(' -> ')}`);
    const service = all.get(name);
    if (service === undefined) {
      const user = trail.length === 0 ? '' : `, which ${trail.at(-1)} depends on`;
      throw new UsageError(
        `There is no service "${name}"${user}`,
        `Available services: ${[...all.keys()].join(', ')}`,
      );
    }
    for (const need of dependenciesOf(service)) {
      if (need.isRequired || active.has(need.service)) visit(need.service, [...trail, name]);
    }
    ordered.set(name, service);
  };
  for (const name of selection.services.length > 0 ? selection.services : active.keys()) visit(name, []);
  if (ordered.size > 0) return ordered;
  throw all.size === 0
    ? new UsageError('The Compose file has no services', 'List them under "services:"')
    : new UsageError('Every service belongs to a profile', 'Choose one with --profile NAME');
}

export function dependenciesOf(service: Field): readonly Dependency[] {
  const declared = service
    .get('depends_on')
    .entries()
    .map(([name, need]): Dependency => {
      const text = need.get('condition').text() ?? CONDITIONS[0];
      const condition = CONDITIONS.find((known) => known === text);
      if (condition === undefined)
        throw need.invalid(`unknown condition "${text}"`, `Available conditions: ${CONDITIONS.join(', ')}`);
      return { service: name, condition, isRequired: need.get('required').flag() ?? true };
    });
  const linked = service
    .get('links')
    .texts()
    .map((link) => link.replace(/:.*/, ''))
    .filter((name) => !Object.hasOwn(service.get('depends_on').map(), name));
  const lenders = [lendingServiceOf(service) ?? []].flat();
  return [
    ...declared,
    // `planNetworkMode` reports one that is missing.
    ...lenders.map((name) => ({ service: name, condition: CONDITIONS[0], isRequired: false })),
    ...linked.map((name) => ({ service: name, condition: CONDITIONS[0], isRequired: true })),
  ];
}

/** The name in `network_mode: service:NAME` or `container:NAME`. */
export function lendingServiceOf(service: Field): string | null {
  return /^(?:service|container):(.*)/s.exec(service.get('network_mode').text() ?? '')?.[1] ?? null;
}

export function activeServices(
  all: ReadonlyMap<string, Field>,
  profiles: readonly string[],
): ReadonlyMap<string, Field> {
  return new Map([...all].filter(([, service]) => isActive(service, profiles)));
}

function isActive(service: Field, profiles: readonly string[]): boolean {
  const own = service.get('profiles').texts();
  // Compose uses the empty profile if none is chosen.
  const named = profiles.length === 0 ? [''] : profiles;
  return own.length === 0 || profiles.includes('*') || own.some((profile) => named.includes(profile));
}
