import type { PointJob, RestorePoint } from '../restore-points/point-types.ts';
import { toRestorePoints } from '../restore-points/points.ts';
import type { AddonId, AppId, AppName, JobId, LogDrainId, ProcessType, VolumeId } from '../../ids.ts';
import { toCollaborators, type CollaboratorsState } from '../access/fold-collaborator.ts';
import { toAddons, type AddonRegisters } from '../addons/fold-addon.ts';
import { toContainers, type ContainerState } from '../containers/fold-container.ts';
import { NO_ACM, toAcm, type AcmState } from '../domains/fold-acm.ts';
import { noCerts, toCerts, type CertsState } from '../domains/fold-cert.ts';
import { toLogDrains, type LogDrainState } from '../log-drains/fold-drain.ts';
import { toOrdered } from '../ordered-apps/fold-ordered.ts';
import type { Ordered } from '../ordered-apps/ordered-types.ts';
import { toImport } from '../imports/fold-import.ts';
import type { ImportedRelease, ImportRecord } from '../imports/import-types.ts';
import { toJobPause, toJobs, type JobState } from '../jobs/fold-job.ts';
import type { PauseWish } from '../jobs/job-types.ts';
import type { OpOf } from '../fold-op.ts';
import { LayeredMap } from '../layered-map.ts';
import type { OpBody } from '../op.ts';
import { NO_SETUP, toSetup, type SetupState } from '../pipelines/fold-setup.ts';
import type { CouplingPlace } from '../pipelines/pipeline-types.ts';
import { toImageTrial } from '../images/image-trial.ts';
import type { ImageTrial, ImageUpdatesSet } from '../images/image-types.ts';
import type { CheckSetting } from '../health-checks/check-types.ts';
import type { TagState } from '../registry/registry-types.ts';
import { toInternalPorts, type InternalPortState } from '../internal-ports/fold-port.ts';
import type { PublishedPort } from '../published-ports/published-types.ts';
import type { Register, Write } from '../register.ts';
import type { Snapshot } from '../releases/config-snapshot.ts';
import { currentOf, emptyReleases, snapshotOfHeads, type ReleaseGraph } from '../releases/fold-release.ts';
import type { Build, SlugUpload } from '../releases/release-types.ts';
import { NO_REPOSITORY, toRepository, type RepositoryState } from '../repositories/fold-repository.ts';
import type { UserEmail } from '../values.ts';
import {
  destroyedVolumes,
  toBackups,
  toFormerMounts,
  toSparedCopies,
  toVolumes,
  type VolumeState,
} from '../volumes/fold-volume.ts';
import type { VolumeShare } from '../volumes/volume-types.ts';
import { toCanary } from '../traffic/fold-traffic.ts';
import type { CanaryOrder, Hsts, HttpsRedirect } from '../traffic/traffic-types.ts';
import type { App, Autosleep, Pin, FormationEntry } from './app-types.ts';
import { NOTHING_RECENT, type Recent } from '../releases/recent.ts';
import { ConvertedMap, LazyMap } from '../map-view.ts';
import { noDomains, toDomains, type DomainsState } from '../domains/fold-domain.ts';
import { NO_GROUP, toGroup, type GroupState } from '../groups/fold-group.ts';
import type { Layout } from './layout.ts';
import { fateOf, NEVER_DESTROYED, type TrashState } from './trash/trash-state.ts';
import { lastHeir } from './trash/heirs.ts';
import { runInstead } from '../outcomes/standing.ts';
import { canRun, type Scaled } from '../outcomes/resumed.ts';
import { givenField } from '../given.ts';
import { sharingEmpties } from '../sharing-empties.ts';
import type { Footing } from './footing.ts';

/** An app's registers. The view's `App` is derived from them, and new ops take their parents from them. */
export type AppState = {
  readonly id: AppId;
  /** The earliest create op, or null if only later ops have arrived. */
  readonly created: OpOf<'app.create'> | null;
  readonly destroyed: boolean;
  readonly trash: TrashState;
  /** Set if these are only the remains of the app: see `trash/ended-apps.ts`. */
  readonly ended?: { readonly whole: LayeredMap<'state', AppState>; readonly config: App['config'] };
  /** Wall ms of the latest op of the app. */
  readonly updatedAt: number;
  readonly name: Register<AppName>;
  /** Empty until the app is transferred. */
  readonly owner: Register<UserEmail>;
  readonly collaborators: CollaboratorsState;
  readonly maintenance: Register<boolean>;
  /** Whether each feature is enabled, by name. */
  readonly features: ReadonlyMap<string, Register<boolean>>;
  readonly given: ReadonlyMap<string, Register<string | null>>;
  readonly layout: Register<Layout | null>;
  readonly buildpacks: Register<readonly string[]>;
  readonly stack: Register<string>;
  readonly hasNamedStack: boolean;
  readonly isCopied: boolean;
  readonly footings: ReadonlyMap<string, Register<Footing>>;
  readonly formation: ReadonlyMap<ProcessType, Register<Omit<FormationEntry, 'type' | 'updatedAt'>>>;
  readonly formationChanges: number;
  readonly autosleep: Register<Autosleep>;
  readonly containers: ReadonlyMap<ProcessType, ContainerState>;
  readonly singletons: ReadonlyMap<ProcessType, Register<boolean>>;
  readonly pins: ReadonlyMap<ProcessType, Register<Pin | null>>;
  /** Restart requests by scope: `''`, `web`, `web.1`. */
  readonly restarts: ReadonlyMap<string, Register<null>>;
  readonly domains: DomainsState;
  readonly builds: LayeredMap<string, Register<OpOf<'build.record'>['body']>>;
  readonly releases: ReleaseGraph;
  readonly recent: Recent;
  readonly volumes: ReadonlyMap<VolumeId, VolumeState>;
  readonly shares: ReadonlyMap<string, Register<Omit<VolumeShare, 'by'> | null>>;
  readonly coupling: Register<CouplingPlace | null>;
  readonly setup: SetupState;
  /** Keyed by the slug id returned to the client. */
  readonly uploads: LayeredMap<string, SlugUpload>;
  readonly imageTags: ReadonlyMap<string, TagState>;
  /** Counts only for tags that `imageTags` lacks. A CI job that tags each commit removes one tag per push. */
  readonly removedTags: LayeredMap<string, TagState>;
  readonly certs: CertsState;
  readonly canary: Register<CanaryOrder | null>;
  readonly redirect: Register<HttpsRedirect | null>;
  readonly hsts: Register<Hsts | null>;
  readonly routing: ReadonlyMap<string, Register<string | null>>;
  readonly acm: AcmState;
  readonly group: GroupState;
  readonly drains: ReadonlyMap<LogDrainId, LogDrainState>;
  readonly checks: ReadonlyMap<ProcessType, Register<CheckSetting | null>>;
  readonly jobs: ReadonlyMap<JobId, JobState>;
  readonly jobPause: Register<PauseWish>;
  readonly ordered: Register<Ordered>;
  readonly imported: Register<ImportRecord>;
  /** By the op that recorded them. */
  readonly importedReleases: LayeredMap<string, readonly ImportedRelease[]>;
  readonly ports: ReadonlyMap<ProcessType, InternalPortState>;
  readonly published: ReadonlyMap<string, Register<PublishedPort | null>>;
  readonly addons: ReadonlyMap<AddonId, AddonRegisters>;
  readonly imageTrial: Register<ImageTrial>;
  readonly pointJob: Register<PointJob>;
  readonly points: ReadonlyMap<string, Register<RestorePoint | null>>;
  readonly imageUpdates: Register<ImageUpdatesSet | null>;
  readonly repository: RepositoryState;
};

/** The ops that are about one app. */
export type BodyAboutApp = Extract<OpBody, { readonly app: AppId }>;

export function newApp(id: AppId): AppState {
  return {
    id,
    created: null,
    destroyed: false,
    trash: NEVER_DESTROYED,
    updatedAt: 0,
    name: [],
    owner: [],
    collaborators: new Map(),
    maintenance: [],
    features: new Map(),
    given: new Map(),
    buildpacks: [],
    layout: [],
    stack: [],
    hasNamedStack: false,
    isCopied: false,
    footings: new Map(),
    formation: new Map(),
    formationChanges: 0,
    autosleep: [],
    containers: new Map(),
    singletons: new Map(),
    pins: new Map(),
    restarts: new Map(),
    domains: noDomains(),
    builds: LayeredMap.empty(),
    releases: emptyReleases(),
    recent: NOTHING_RECENT,
    volumes: new Map(),
    shares: new Map(),
    coupling: [],
    setup: NO_SETUP,
    uploads: LayeredMap.empty(),
    imageTags: new Map(),
    removedTags: LayeredMap.empty(),
    certs: noCerts(),
    canary: [],
    redirect: [],
    hsts: [],
    routing: new Map(),
    acm: NO_ACM,
    group: NO_GROUP,
    drains: new Map(),
    checks: new Map(),
    jobs: new Map(),
    jobPause: [],
    ordered: [],
    imported: [],
    importedReleases: LayeredMap.empty(),
    ports: new Map(),
    published: new Map(),
    addons: new Map(),
    imageTrial: [],
    pointJob: [],
    points: new Map(),
    imageUpdates: [],
    repository: NO_REPOSITORY,
  };
}

/** Builds the view of an app. Returns null until its create op has arrived. */
export function toApp(
  state: AppState,
  name: AppName,
  addonNames: ReadonlyMap<AddonId, string>,
  ports: ReadonlyMap<ProcessType, number> | undefined,
): App | null {
  const { id, created, updatedAt, destroyed, releases } = state;
  if (created === null) return null;
  const fate = fateOf(state.trash);
  const canary = toCanary(state);
  const snapshot = snapshotOfHeads(releases);
  const heads = [...releases.heads].sort();
  const formation = latest(state.formation, ({ value, hlc }, type) => ({
    type,
    ...value,
    updatedAt: hlc.ms,
  }));
  const app: App = {
    id,
    wantedName: state.name[0]?.value ?? name,
    name,
    owner: state.owner[0]?.value ?? created.body.owner,
    collaborators: toCollaborators(state.collaborators),
    createdAt: created.hlc.ms,
    updatedAt,
    maintenance: state.maintenance[0]?.value ?? false,
    features: new Set(
      [...state.features].flatMap(([feature, writes]) => (writes[0]?.value === true ? [feature] : [])),
    ),
    ...givenField(Object.fromEntries(latest(state.given, ({ value }) => value))),
    ...(created.body.copyOf && { copy: { of: created.body.copyOf, isFinished: state.isCopied } }),
    destroyed,
    ...(fate && { fate }),
    releases: releases.releases,
    releaseIds: releases.byOp,
    releasesSucceeded: releases.succeeded,
    recent: state.recent,
    heads,
    ...(canary === null
      ? toCurrent(releases, { heads, formation, releases: releases.releases })
      : { current: canary.stable }),
    canary,
    redirect: state.redirect[0]?.value ?? null,
    hsts: state.hsts[0]?.value ?? null,
    routing: latest(state.routing, ({ value }) => value),
    config: snapshot.config,
    formation,
    formationChanges: state.formationChanges,
    autosleep: state.autosleep[0]?.value ?? null,
    containers: toContainers(state.containers),
    singletons: latest(state.singletons, ({ value }) => value),
    pins: latest(state.pins, ({ value }) => value),
    restarts: latest(state.restarts, ({ id }) => id),
    buildpacks: state.buildpacks[0]?.value ?? [],
    layout: state.layout[0]?.value ?? null,
    stack: state.stack[0]?.value ?? null,
    ...((state.hasNamedStack || created.body.namesStack) && { hasNamedStack: true }),
    ...(state.footings.size > 0 && { footings: latest(state.footings, ({ value }) => value) }),
    domains: toDomains(state.domains, state.certs),
    certs: toCerts(state.certs),
    acm: toAcm(state.acm),
    group: toGroup(state.group),
    builds: new ConvertedMap(state.builds, ([write]) =>
      toBuild(write as NonNullable<typeof write>, releases),
    ),
    volumes: toVolumes(state.volumes),
    shares: latest(state.shares, ({ value, id: by }) => value && { ...value, by }),
    destroyedVolumes: destroyedVolumes(state.volumes),
    ...toFormerMounts(state.volumes, state.shares),
    ...toSparedCopies(state.volumes, destroyed, state.trash.givenUp),
    backups: toBackups(state.volumes),
    addons: toAddons(state.addons, id, destroyed, addonNames),
    attachments: attachmentsOf(snapshot),
    coupling: toCoupling(state.coupling),
    setup: toSetup(state.setup),
    uploads: state.uploads,
    imageTags: latest(state.imageTags, ({ value }) => value),
    drains: toLogDrains(state.drains),
    checks: latest(state.checks, ({ value }) => value),
    jobs: toJobs(id, state.jobs),
    jobPause: toJobPause(state.jobPause),
    ...toOrdered(state.ordered),
    imported: toImport(state.imported),
    importedReleases: state.importedReleases,
    ports: toInternalPorts(state.ports, ports),
    published: latest(state.published, ({ value }) => value),
    imageTrial: toImageTrial(state.imageTrial),
    ...toRestorePoints(state.pointJob, pointsWithHeirs(state)),
    imageUpdates: state.imageUpdates[0]?.value ?? null,
    repository: toRepository(state.repository),
  };
  return state.ended === undefined ? app : toEnded(app, state.ended);
}

/** Events and promotions still refer to its releases. */
function toEnded(app: App, { whole, config }: NonNullable<AppState['ended']>): App {
  return {
    ...sharingEmpties(app),
    config,
    releases: new LazyMap(() => whole.get('state')?.releases.releases),
    releaseIds: new LazyMap(() => whole.get('state')?.releases.byOp),
    hasEnded: true,
  };
}

function toCurrent(graph: ReleaseGraph, app: Scaled): Pick<App, 'current' | 'heldBack'> {
  const id = currentOf(graph);
  const newest = id === null ? undefined : graph.releases.get(id);
  if (newest === undefined) return { current: null };
  const standIn = newest.waitsFor === undefined ? undefined : graph.releases.get(newest.waitsFor);
  const current = standIn !== undefined && canRun(app, standIn) ? standIn.id : runInstead(newest);
  return { current, ...(current !== newest.id && { heldBack: newest.id }) };
}

function toCoupling([latest]: Register<CouplingPlace | null>): App['coupling'] {
  if (latest === undefined || latest.value === null) return null;
  return { ...latest.value, updatedAt: latest.hlc.ms };
}

function attachmentsOf({ attachments }: Snapshot): App['attachments'] {
  return new Map(
    [...attachments].flatMap(([id, { value, by }]) => (value === null ? [] : [[id, { id, by, ...value }]])),
  );
}

function toBuild({ value, hlc }: Write<OpOf<'build.record'>['body']>, releases: ReleaseGraph): Build {
  const { build, status, commit, buildpacks, output, user, startedAt, hasRules = false } = value;
  const release = value.release === null ? null : (releases.byOp.get(value.release) ?? null);
  return {
    build,
    status,
    commit,
    buildpacks,
    hasRules,
    output,
    release,
    user,
    ...givenField(value.given),
    createdAt: startedAt,
    updatedAt: hlc.ms,
  };
}

/** Maps the winning write of each register through `show`, and drops null results. */
function latest<Key, T, Out>(
  registers: ReadonlyMap<Key, Register<T>>,
  show: (write: Write<T>, key: Key) => Out | null,
): ReadonlyMap<Key, Out> {
  const shown = new Map<Key, Out>();
  for (const [key, register] of registers) {
    const write = register[0];
    const out = write === undefined ? null : show(write, key);
    if (out !== null) shown.set(key, out);
  }
  return shown;
}

/** Restore points from before the destruction load their dumps into the heirs. */
function pointsWithHeirs({ points, addons, trash }: AppState): AppState['points'] {
  if (!trash.wasRestored) return points;
  const inherited = (point: RestorePoint): RestorePoint => ({
    ...point,
    databases: point.databases.map((each) => ({ ...each, addon: lastHeir(each.addon, addons) })),
  });
  return new Map(
    [...points].map(([id, writes]) => [
      id,
      writes.map((write) => ({ ...write, value: write.value && inherited(write.value) })),
    ]),
  );
}
