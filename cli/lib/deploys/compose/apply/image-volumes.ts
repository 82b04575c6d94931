import { pathsToKeep } from '../../../../../src/lib/limits/declared-paths.ts';
import { anonymousVolume } from '../plan/mounts.ts';
import type { Plan, ServicePlan } from '../plan/plan-types.ts';
import { grantedPaths } from '../../../../../src/ledger/containers/privileges.ts';
import { planStores } from '../plan/stores.ts';
import type { LiveApp } from './live-app.ts';

type Deployed = Pick<LiveApp, 'app' | 'marker' | 'image' | 'volumes' | 'shares'>;

/** Under Compose, each `VOLUME` of an image outlives restarts and updates. Only a deployed image shows them. */
export function withImageVolumes(plan: Plan, apps: readonly Deployed[]): Plan {
  const added = plan.services.map((service) => {
    const live = apps.find(({ app }) => app === service.app);
    const paths = live === undefined ? [] : unlistedVolumes(service, live);
    return { ...service, volumes: paths.map((path) => anonymousVolume(service.service, path)) };
  });
  return {
    ...plan,
    services: plan.services.map((each, at) => ({
      ...each,
      volumes: [...each.volumes, ...(added[at]?.volumes ?? [])],
    })),
    stores: [...plan.stores, ...planStores(added)],
  };
}

/** Replicas would have to share a volume, and a task that runs once has no use for one. */
export function unlistedVolumes(service: ServicePlan, live: Omit<Deployed, 'app'>): readonly string[] {
  if (service.runsOnce || (service.quantity ?? 1) > 1) return [];
  const { marker, volumes, shares, image } = live;
  const byHand = [
    ...volumes.flatMap(({ name, mount }) =>
      mount === null || marker.volumes.includes(name) || name.startsWith('at-') ? [] : mount.path,
    ),
    ...shares.flatMap(({ path, volume }) =>
      marker.shares.includes(path) || volume?.name.startsWith('at-') ? [] : path,
    ),
  ];
  const taken = [
    ...service.volumes.map(({ path }) => path),
    ...Object.keys(service.files),
    ...service.tmpfs,
    ...grantedPaths(service),
    ...byHand,
  ];
  return pathsToKeep(image?.volumes ?? [], taken);
}
