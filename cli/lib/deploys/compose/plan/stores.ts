import { relative } from 'node:path/posix';
import { mustBeShallow } from '../file/budget.ts';
import type { Planning, ServicePlan, Store } from './plan-types.ts';

/** Gives each service the volumes that it asks for with `volumes_from`. Its own mounts win. */
export function withVolumesFrom(
  services: readonly ServicePlan[],
  planning: Planning,
): readonly ServicePlan[] {
  const { root, note, project } = planning;
  const byName = new Map(services.map((each) => [each.service, each]));
  const known = new Map<string, ServicePlan['volumes']>();
  const volumesOf = ({ service, volumes }: ServicePlan, trail: readonly string[]): ServicePlan['volumes'] => {
    const before = known.get(service);
    if (before !== undefined) return before;
    mustBeShallow(trail.length, '`volumes_from`', `services.${service}`);
    const items = root.get('services').get(service).get('volumes_from').items();
    const taken = items.flatMap((item) => {
      const [name = '', mode] = item
        .mustText()
        .replace(/^service:/, '')
        .split(':');
      const other = byName.get(name);
      if (trail.includes(name)) throw item.invalid(`the services take their volumes from each other`);
      const found = other === undefined ? [] : volumesOf(other, [...trail, service]);
      project.budget.spend(item.at, found.length);
      if (found.length === 0)
        note(item, 'Nothing is mounted. Kith shares only what a running service lists under "volumes"');
      return found.map((volume) => ({ ...volume, isReadOnly: volume.isReadOnly || mode === 'ro' }));
    });
    const all = [...new Map([...taken, ...volumes].map((volume) => [volume.path, volume])).values()];
    known.set(service, all);
    return all;
  };
  return services.map((service) => ({ ...service, volumes: volumesOf(service, []) }));
}

/**
 * Lists each named volume and folder once. A folder inside another gets its own volume, which is mounted in its place
 * there. Mounting part of a volume instead would let a dyno redirect that mount to the host with a symbolic link.
 */
export function planStores(services: readonly ServicePlan[]): readonly Store[] {
  const uses = services.flatMap(({ service, volumes }) => volumes.map((volume) => ({ service, ...volume })));
  const usesBySource = Map.groupBy(uses, (use) => use.source);
  const all = [...new Map(uses.map((use) => [use.source, use])).values()];
  const outersOf = (source: string): readonly string[] =>
    [...source.matchAll(/\//g)]
      .map(({ index }) => source.slice(0, index))
      .filter((outer) => usesBySource.has(outer));
  const byOuter = Map.groupBy(all, ({ source }) => outersOf(source).at(-1));
  const written = new Set(uses.filter((use) => !use.isReadOnly).map((use) => use.source));
  return all.map(({ key, name, source, seed }) => ({
    key,
    name,
    source,
    seed,
    uses: usesBySource.get(source) ?? [],
    isWritten: [source, ...outersOf(source)].some((each) => written.has(each)),
    inner: (byOuter.get(source) ?? []).map((other) => ({
      key: other.key,
      at: relative(source, other.source),
    })),
  }));
}
