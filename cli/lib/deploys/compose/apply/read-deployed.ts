import { grantedPaths } from '../../../../../src/ledger/containers/privileges.ts';
import type { ContainerResource } from '../../../../../src/api/dynos/container.ts';
import type { Client } from '../../../api/client.ts';
import { readShares, volumesPath } from '../../../data/volumes.ts';
import type { DeployedService } from '../plan/plan-types.ts';
import type { ProjectApp } from './project-apps.ts';

/** Reads what earlier runs chose for a service. It keeps these choices, even if a new plan would differ. */
export async function readDeployed(
  api: Client,
  { app, marker }: ProjectApp,
  containers: readonly ContainerResource[],
): Promise<DeployedService> {
  const [volumes, shares] = await Promise.all([api.get(volumesPath(app)), readShares(api, app)]);
  const mounts = [
    ...volumes.map(({ name, mount }) => ({ name, path: mount?.path })),
    ...shares
      .filter((each) => each.app.name === app)
      .map(({ volume, path }) => ({ name: volume?.name, path })),
  ];
  const container = containers.find(({ type }) => type === marker.type);
  // Without an edition, the service got at most one web port, by another guess.
  const names = marker.edition === undefined ? await api.get(`/kith/apps/${app}/service-names`) : null;
  const { rules = {} } = marker;
  const hasUrl = (port: number): boolean => `port:${port}` in rules || rules['https-port'] === String(port);
  return {
    volumePaths: mounts.flatMap(({ name, path }) => (name?.startsWith('dir') === true ? (path ?? []) : [])),
    volumeKeys: marker.volumes.flatMap((name) => marker.sources[name]?.key ?? []),
    folderPaths: grantedPaths({ privileges: container?.privileges ?? [] }),
    webPort: container?.port ?? null,
    plainPorts: (names?.services.flatMap(({ ports }) => ports) ?? []).filter((port) => !hasUrl(port)),
  };
}
