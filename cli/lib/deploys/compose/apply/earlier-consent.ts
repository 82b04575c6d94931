import { hasPrivilege } from '../../../../../src/ledger/containers/privilege-rules.ts';
import type { Privilege } from '../../../../../src/ledger/containers/privileges.ts';
import type { Client } from '../../../api/client.ts';
import { holdsFolder } from './folder-consent.ts';
import type { FolderResource } from '../../../../../src/api/data/folder.ts';
import type { Deployed, DeployedService, Plan, Wish } from '../plan/plan-types.ts';
import type { Marker } from './marker.ts';
import { projectApps } from './project-apps.ts';
import { overlaps } from '../../../../../src/ledger/published-ports/port-range.ts';
import { readDeployed } from './read-deployed.ts';

export type EarlierConsent = {
  readonly deployed: Deployed;
  readonly copy: Plan['copy'];
  readonly isGranted: (wish: Wish) => boolean;
  readonly isDeclined: (wish: Wish) => boolean;
};

type Held = {
  readonly marker: Marker;
  readonly privileges: readonly Privilege[];
  readonly devices: readonly string[];
};

/** Reads the answers of a project's earlier runs. */
export async function readEarlierConsent(api: Client, project: string): Promise<EarlierConsent> {
  const apps = await projectApps(api, project);
  const byService = new Map<string, Held>();
  const deployed = new Map<string, DeployedService>();
  for (const found of apps) {
    const { app, marker } = found;
    const containers = await api.get(`/kith/apps/${app}/containers`);
    const formation = await api.get(`/apps/${app}/formation`);
    deployed.set(marker.service, await readDeployed(api, found, containers));
    byService.set(marker.service, {
      marker,
      privileges: containers.flatMap(({ privileges = [] }) => privileges),
      devices: formation.flatMap(({ pin }) => pin?.devices ?? []),
    });
  }
  const hasPorts = apps.some(({ marker }) => marker.published !== undefined);
  const ports = hasPorts ? await api.get('/kith/published-ports') : [];
  // A port that an admin has unpublished needs consent again.
  const isWithdrawn = ({ range }: Wish): boolean =>
    range !== undefined && !ports.some((port) => overlaps({ ...port, first: port.port }, range));
  const hasFolders = byService
    .values()
    .some(({ privileges }) => privileges.some(({ kind }) => kind === 'folder'));
  const folders = hasFolders ? await api.get('/kith/folders') : [];
  const resources = await Promise.all(apps.map(({ app }) => api.get(`/apps/${app}`)));
  const copies = resources.flatMap(({ copy }) => copy ?? []);
  return {
    deployed,
    copy: copies.find(({ isolated }) => isolated) ?? copies[0],
    isGranted: (wish) => !isWithdrawn(wish) && isGranted(wish, byService.get(wish.service), folders),
    isDeclined: ({ service, key }) => byService.get(service)?.marker.declined?.includes(key) === true,
  };
}

/** The marker alone proves little: anyone who deploys can edit it, and an admin may have revoked a privilege since. */
function isGranted(
  { key, privilege }: Wish,
  held: Held | undefined,
  folders: readonly FolderResource[],
): boolean {
  if (held === undefined) return false;
  if (privilege?.kind === 'device') return held.devices.includes(privilege.path);
  if (privilege?.kind === 'folder') return holdsFolder(held.privileges, privilege, folders);
  const isRecorded = held.marker.granted?.includes(key) === true;
  // The wish names a service, and the privilege an app's id.
  if (privilege?.kind === 'network_of')
    return isRecorded && held.privileges.some(({ kind }) => kind === 'network_of');
  return privilege === undefined ? isRecorded : hasPrivilege(held.privileges, privilege);
}
