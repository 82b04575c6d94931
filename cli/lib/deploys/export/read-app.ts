import { serverKind, type DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import type { AddonResource } from '../../../../src/api/addons/addon.ts';
import type { AppRef } from '../../../../src/api/app.ts';
import type { ConfigVars } from '../../../../src/api/config-vars.ts';
import type { ContainerResource } from '../../../../src/api/dynos/container.ts';
import type { DomainResource } from '../../../../src/api/routing/domain.ts';
import type { FormationResource } from '../../../../src/api/dynos/formation.ts';
import type { HealthChecksResource } from '../../../../src/api/dynos/health-check.ts';
import type { InternalPortResource } from '../../../../src/api/routing/internal-port.ts';
import type { JobResource } from '../../../../src/api/dynos/job.ts';
import type { PublishedPortResource } from '../../../../src/api/routing/published-port.ts';
import type { FolderResource } from '../../../../src/api/data/folder.ts';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import type { ServiceNamesResource } from '../../../../src/api/routing/service-names.ts';
import { usedAddons } from '../../../../src/deploys/setups/api-calls.ts';
import type { FileAccess } from '../../../../src/ledger/containers/container-types.ts';
import type { Client } from '../../api/client.ts';
import { CliError } from '../../line/cli-error.ts';
import { readShares, volumesPath, type VolumePath } from '../../data/volumes.ts';
import type { RoutingResource } from '../../../../src/api/routing/routing.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { withActiveLinks } from '../../../../src/lib/limits/volume-links.ts';

export type AppDatabase = {
  readonly kind: DatabaseEngine;
  readonly addon: AddonResource;
  /** The config vars that it sets. */
  readonly vars: readonly string[];
};

export type AppVolume = {
  /** `OWNER.NAME`, unless it belongs to the app that the user named. */
  readonly name: string;
  /** The id of its app. */
  readonly owner: string;
  readonly apiPath: VolumePath;
  readonly mounts: readonly { readonly type: string; readonly path: string; readonly read_only?: boolean }[];
  /** See `VolumeResource.links`. */
  readonly links?: readonly string[] | undefined;
};

/** A file that a process type mounts at `path`. */
export type AppFile = FileAccess & { readonly type: string; readonly path: string; readonly content: Buffer };

/** An app as it runs now. */
export type ExportedApp = {
  readonly id: string;
  readonly name: string;
  readonly release: ReleaseResource;
  readonly slugId: string;
  readonly config: ConfigVars;
  readonly formation: readonly FormationResource[];
  readonly containers: readonly ContainerResource[];
  readonly folders?: readonly FolderResource[];
  readonly checks: readonly HealthChecksResource[];
  readonly ports: readonly InternalPortResource[];
  readonly published: readonly PublishedPortResource[];
  readonly names: ServiceNamesResource;
  readonly files: readonly AppFile[];
  readonly jobs: readonly JobResource[];
  readonly domains: readonly DomainResource[];
  readonly rules: RoutingResource['rules'];
  readonly volumes: readonly AppVolume[];
  readonly databases: readonly AppDatabase[];
  /** Add-ons whose data stays behind. */
  readonly otherAddons: readonly string[];
  readonly skippedVolumes: readonly string[];
};

type Scope = {
  /** The id of the app that the user named. */
  readonly main: string;
  /** Names of volumes and add-ons. */
  readonly skip: readonly string[];
};

export async function readApp(api: Client, id: string, scope: Scope): Promise<ExportedApp> {
  const { name } = await api.get(`/apps/${id}`);
  const path = `/apps/${id}` as const;
  const release = await api.get(`${path}/releases/current`);
  // A release that serves in place of a newer one has the newer vars of add-ons.
  const inUse = await orAbsent(api.get(`/kith${path}/config-in-use`));
  const config =
    inUse?.release.id === release.id
      ? inUse.vars
      : await api.get(`${path}/releases/${release.id}/config-vars`);
  if (release.slug === null) {
    throw new CliError(`Cannot export "${name}": it has not been deployed`, {
      hint: `To save its config vars, run \`kith config --shell -a ${name}\``,
    });
  }
  const containers = await api.get(`/kith${path}/containers`);
  return {
    id,
    name,
    release,
    slugId: release.slug.id,
    config,
    formation: await api.get(`${path}/formation`),
    domains: await api.get(`${path}/domains`),
    containers,
    files: await readFiles(api, id, containers),
    checks: await api.get(`/kith${path}/health-checks`),
    ports: await api.get(`/kith${path}/ports`),
    names: await api.get(`/kith${path}/service-names`),
    jobs: await api.get(`/kith${path}/jobs`),
    folders: await api.get('/kith/folders'),
    published: await api.get(`/kith${path}/published-ports`),
    rules: (await api.get(`/kith${path}/routing`)).rules,
    ...(await readData(api, { id, name }, scope)),
  };
}

async function readFiles(
  api: Client,
  app: string,
  containers: readonly ContainerResource[],
): Promise<readonly AppFile[]> {
  const found: AppFile[] = [];
  for (const { type } of containers.filter(({ files }) => files.length > 0))
    for (const [path, file] of Object.entries(await api.get(`/kith/apps/${app}/containers/${type}/files`)))
      found.push({ ...file, type, path, content: Buffer.from(file.content, 'base64') });
  return found;
}

async function readVolumes(api: Client, self: AppRef, main: string): Promise<readonly AppVolume[]> {
  const app = self.id;
  const placed = (owner: AppRef, id: string, name: string): Omit<AppVolume, 'mounts'> => ({
    name: owner.id === main ? name : `${owner.name}.${name}`,
    owner: owner.id,
    apiPath: volumesPath(owner.id, id),
  });
  const own = await api.get(volumesPath(app));
  const volumes = new Map<string, AppVolume>(
    withActiveLinks(own.map((each) => ({ ...each, createdAt: Date.parse(each.created_at) }))).map(
      ({ id, name, mount, links }) => [
        id,
        { ...placed(self, id, name), mounts: mount === null ? [] : [mount], links },
      ],
    ),
  );
  for (const share of await readShares(api, app)) {
    if (share.volume === null || share.app.id !== app) continue;
    const { id, name, app: owner } = share.volume;
    const volume = volumes.get(id) ?? { ...placed(owner, id, name), mounts: [] };
    volumes.set(id, { ...volume, mounts: [...volume.mounts, share] });
  }
  return lendToRelease([...volumes.values()]);
}

/** Migrations must find the app's files, as `mountedByOneOff` arranges in the cluster. */
function lendToRelease(volumes: readonly AppVolume[]): readonly AppVolume[] {
  if (volumes.some(({ mounts }) => mounts.some(({ type }) => type === 'release'))) return volumes;
  const types = volumes.flatMap(({ mounts }) => mounts.map(({ type }) => type)).sort();
  const lender = types.includes('web') ? 'web' : types[0];
  return volumes.map((volume) => {
    const mount = volume.mounts.find(({ type }) => type === lender);
    return mount ? { ...volume, mounts: [...volume.mounts, { ...mount, type: 'release' }] } : volume;
  });
}

async function readData(
  api: Client,
  app: AppRef,
  { main, skip }: Scope,
): Promise<Pick<ExportedApp, 'volumes' | 'databases' | 'otherAddons' | 'skippedVolumes'>> {
  const path = `/apps/${app.id}` as const;
  const volumes = await readVolumes(api, app, main);
  const attachments = await api.get(`${path}/addon-attachments`);
  const addons = await usedAddons(api, app.id);
  const databases = addons.flatMap((addon): AppDatabase[] => {
    const kind = serverKind(addon.addon_service.name)?.engine;
    const vars = attachments.filter((each) => each.addon.id === addon.id).flatMap((each) => each.config_vars);
    return kind === undefined || skip.includes(addon.name) ? [] : [{ kind, addon, vars }];
  });
  return {
    databases,
    volumes: volumes.filter(({ name }) => !skip.includes(name)),
    skippedVolumes: volumes.map(({ name }) => name).filter((name) => skip.includes(name)),
    otherAddons: addons
      .filter((addon) => !databases.some((each) => each.addon === addon))
      .map(({ name }) => name),
  };
}
