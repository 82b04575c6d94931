import { demandsOf, fitWarnings, homeWarnings, type Demand } from './fit.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Context } from '../../../line/context.ts';
import type { Plan, ServicePlan } from '../plan/plan-types.ts';
import { changeIf, type Change, type Comparison, type UpOptions } from './change.ts';
import { deployChanges } from './deploy-changes.ts';
import { formationChanges, jobChanges, runOnce, setCompleted, unpinChanges } from './dyno-changes.ts';
import { fillChanges } from './fill-changes.ts';
import { withImageVolumes } from './image-volumes.ts';
import { withHostFolders } from './folder-changes.ts';
import { readLiveApp, type LiveApp } from './live-app.ts';
import { COMPLETED_VAR } from '../../../../../src/lib/settings/compose-marker.ts';
import { newMarker, type Marker } from './marker.ts';
import { privilegeChanges, sidecarChanges } from './privilege-changes.ts';
import { nameChanges } from './name-changes.ts';
import { createOwnApp, findOwnApp, projectApps } from './project-apps.ts';
import { mustOwnProject } from './project-owner.ts';
import { withGrantsRecorded } from './record-grants.ts';
import { newArgChanges, oldArgChanges, withSealedWords } from './sealed-changes.ts';
import { checkChanges, configChanges, containerChanges } from './setting-changes.ts';
import { planStorage } from './storage.ts';
import { volumeChanges } from './volume-changes.ts';
import { stopApp } from './wait.ts';
import { withPartnerHosts } from './partner-hosts.ts';
import { portChanges } from './port-changes.ts';
import { platformChanges } from './platform-changes.ts';
import { setupChanges } from './setup-changes.ts';

export type ServiceChanges = {
  readonly service: ServicePlan;
  /** The length of its longest chain of dependencies. */
  readonly depth: number;
  /** Applied for all services before any starts, because others may need its names and volumes. */
  readonly early: readonly Change[];
  readonly late: readonly Change[];
};

/** Lists the steps from the cluster's state to the plan. Changes nothing. */
export async function comparePlan(
  context: Context,
  plan: Plan,
  options: UpOptions,
): Promise<readonly ServiceChanges[]> {
  const { api } = context;
  await mustOwnProject(context, plan, options);
  const peers = await api.get('/kith/peers');
  const apps = await projectApps(api, plan.project);
  if (apps.some(({ marker }) => marker.catalogue?.entry !== options.catalogue?.entry)) {
    throw new CliError(`Another project is already called "${plan.project}". Nothing was changed`, {
      hint: `Choose another name with ${options.catalogue === undefined ? '-p' : '--name'} NAME`,
    });
  }
  const markerFor = ({ service, type }: ServicePlan): Marker =>
    newMarker({ project: plan.project, service, type, catalogue: options.catalogue });
  const services: ServicePlan[] = [];
  const found = [...apps];
  for (const planned of plan.services) {
    const known = apps.find(({ marker }) => marker.service === planned.service);
    // An interrupted run may have left an app outside the project's group.
    const own = known === undefined ? await findOwnApp(api, planned.app, markerFor(planned)) : null;
    if (own !== null) found.push(own);
    services.push({ ...planned, app: known?.app ?? planned.app });
  }
  const live: LiveApp[] = [];
  for (const app of found) live.push(await readLiveApp(api, app));
  const storages = planStorage(
    options.catalogue === undefined ? withImageVolumes({ ...plan, services }, live) : { ...plan, services },
    live,
    options.splitsVolumes === true,
  );
  const all: ServiceChanges[] = [];
  const demands: Demand[] = [];
  const placed = await withPartnerHosts(
    context,
    await withHostFolders(context, storages, peers, options),
    { peers, apps: live },
    options,
  );
  for (const { service, folderChanges = [], ...storage } of placed) {
    const own = live.find(({ app }) => app === service.app);
    const comparison: Comparison = {
      ...(own ?? {
        marker: markerFor(service),
        config: {},
        image: null,
        formation: [],
        volumes: [],
        shares: [],
      }),
      context,
      options,
      plan: { ...plan, services },
      peers,
      service,
      storage,
      apps: live,
      path: `/apps/${service.app}`,
      isNew: own === undefined,
    };
    const needed = all.filter((other) =>
      service.needs.some((need) => need.service === other.service.service),
    );
    demands.push(...(await demandsOf(comparison)));
    const changes = await compareService(
      { ...comparison, service: await withSealedWords(comparison) },
      needed,
    );
    all.push({ ...changes, early: [...folderChanges, ...changes.early] });
  }
  const { needs, isRepeated } = options;
  const homes = needs === undefined ? [] : homeWarnings(plan.project, needs, demands, peers);
  if (isRepeated !== true)
    for (const text of [...homes, ...fitWarnings(demands, peers)]) context.screen.warn(text);
  return all;
}

export function stepsOf({ early, late }: ServiceChanges): readonly string[] {
  return [...early, ...late].map(({ text }) => text);
}

async function compareService(
  comparison: Comparison,
  needed: readonly ServiceChanges[],
): Promise<ServiceChanges> {
  const { context, service, marker, formation, config, options, isNew } = comparison;
  const depth = Math.max(0, ...needed.map((other) => other.depth + 1));
  const volumes = volumeChanges(comparison);
  const { changes: fills, sources } = await fillChanges(comparison);
  const privileges = await privilegeChanges(comparison);
  const ports = await portChanges(comparison);
  const setup = await setupChanges(comparison);
  // A dyno must never run with only some of its volumes or settings.
  const mustStop =
    (volumes.length > 0 ||
      ports.mustStop ||
      privileges.length > 0 ||
      service.runsOnce ||
      service.type !== marker.type) &&
    formation.some(({ quantity }) => quantity > 0);
  const early = [
    ...changeIf(isNew, 'create the app', () =>
      createOwnApp(context.api, service.app, marker, service.firstRules),
    ),
    ...(await nameChanges(comparison)),
    ...(await sidecarChanges(comparison)),
    ...fills,
    ...ports.early,
  ];
  const late = [
    ...changeIf(mustStop, 'stop its dynos', () => stopApp(context, service.app)),
    ...(await formerTypeChanges(comparison)),
    ...withGrantsRecorded(comparison, [
      ...ports.late,
      ...unpinChanges(comparison),
      ...volumes,
      ...privileges,
    ]),
    ...setup.before,
    ...newArgChanges(comparison),
    ...(await containerChanges(comparison)),
    ...(await platformChanges(comparison)),
    ...(await checkChanges(comparison)),
    ...configChanges(comparison, { ...ports.record, depth, sources }),
    ...(await deployChanges(comparison)),
    ...oldArgChanges(comparison),
    ...setup.after,
  ];
  if (!service.runsOnce)
    return { service, depth, early, late: [...late, ...formationChanges(comparison, mustStop)] };
  // A completed task runs again when it or a dependency changes.
  const isOutdated = [late, ...needed.map((other) => other.late)]
    .flat()
    .some(({ isSetting }) => isSetting !== true);
  const hasCompleted = COMPLETED_VAR in config;
  const isDue = (isOutdated || !hasCompleted) && options.staysStopped !== true;
  return {
    service,
    depth,
    early: [
      ...early,
      ...changeIf(isOutdated && hasCompleted, 'forget its last run', () => setCompleted(comparison, null)),
      // A late change would run the tasks again that depend on this one.
      ...jobChanges(comparison),
    ],
    late: [...late, ...changeIf(isDue, 'run it once', () => runOnce(comparison))],
  };
}

/** A service that gains or loses its HTTP port gets another process type. This clears what the file set for the old one. */
async function formerTypeChanges(comparison: Comparison): Promise<readonly Change[]> {
  const { service, marker, volumes } = comparison;
  const { type } = marker;
  if (type === service.type) return [];
  const stranded = volumes.find(({ name, mount }) => mount?.type === type && !marker.volumes.includes(name));
  if (stranded !== undefined) {
    throw new CliError(
      `"${service.app}" would run as ${service.type}, without the volume "${stranded.name}" of ${type}`,
      {
        hint: 'Unmount that volume, and add it to the file',
      },
    );
  }
  const bare = { type, settings: {}, files: {}, mayBeRoot: false, check: null, peer: null, devices: [] };
  const former = { ...comparison, service: { ...service, ...bare, lacksDevices: false, privileges: [] } };
  const changes = [
    ...unpinChanges(former),
    ...(await privilegeChanges(former)),
    ...(await containerChanges(former)),
    ...(await checkChanges(former)),
  ];
  return changeIf(changes.length > 0, `clear the settings of ${type}`, async () => {
    for (const { apply } of changes) await apply();
  });
}
