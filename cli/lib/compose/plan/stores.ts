import { relative } from 'node:path/posix';
import { isWithin } from '../../../../src/limits/mount-paths.ts';
import type { Planning, ServicePlan, Store } from './plan-types.ts';

/** Gives each service the volumes that it asks for with `volumes_from`. Its own mounts win. */
export function withVolumesFrom(
  services: readonly ServicePlan[],
  planning: Planning,
): readonly ServicePlan[] {
  const { root, note } = planning;
  const volumesOf = ({ service, volumes }: ServicePlan, trail: readonly string[]): ServicePlan['volumes'] => {
    const items = root.get('services').get(service).get('volumes_from').items();
    const taken = items.flatMap((item) => {
      const [name = '', mode] = item
        .mustText()
        .replace(/^service:/, '')
        .split(':');
      const other = services.find((each) => each.service === name);
      if (trail.includes(name)) throw item.invalid(`the services take their volumes from each other`);
      const found = other === undefined ? [] : volumesOf(other, [...trail, service]);
      if (found.length === 0)
        note(item, 'Nothing is mounted. Kith shares only what a running service lists under "volumes"');
      return found.map((volume) => ({ ...volume, isReadOnly: volume.isReadOnly || mode === 'ro' }));
    });
    return [...new Map([...taken, ...volumes].map((volume) => [volume.path, volume])).values()];
  };
  return services.map((service) => ({ ...service, volumes: volumesOf(service, []) }));
}

/**
 * Lists each named volume and folder once. A folder inside another gets its own volume, which is mounted in its place
 * there. Mounting part of a volume instead would let a dyno redirect that mount to the host with a symbolic link.
 */
export function planStores(services: readonly ServicePlan[]): readonly Store[] {
  const uses = services.flatMap(({ service, volumes }) => volumes.map((volume) => ({ service, ...volume })));
  const all = [...new Map(uses.map((use) => [use.source, use])).values()];
  const isBelow = (outer: string, inner: string): boolean => outer !== inner && isWithin(outer, inner);
  return all.map(({ key, name, source, seed }) => {
    const below = all.filter((other) => isBelow(source, other.source));
    return {
      key,
      name,
      source,
      seed,
      uses: uses.filter((use) => use.source === source),
      isWritten: uses.some((use) => !use.isReadOnly && isWithin(use.source, source)),
      inner: below
        .filter((other) => !below.some((between) => isBelow(between.source, other.source)))
        .map((other) => ({ key: other.key, at: relative(source, other.source) })),
    };
  });
}
