import { type BackupsState, NO_BACKUPS, toBackupsView } from './backups/fold-backups.ts';
import type { AddonId, AppId, AppName, OpId } from '../ids.ts';
import { noAccess, toInvites, toTokens, type AccessState } from './access/fold-access.ts';
import { toFirstAdmin, toFormerUsers, toUsers } from './access/fold-users.ts';
import { toProviders, type ProvidersState } from './addons/fold-providers.ts';
import { toAddresses, type AddressesState } from './addresses/fold-addresses.ts';
import type { AppState } from './apps/app-state.ts';
import type { App } from './apps/app-types.ts';
import { toCa, type CaState } from './authorities/fold-ca.ts';
import type { Membership } from './cluster/fold-members.ts';
import { toNetworks, type NetworksState } from './cluster/fold-networks.ts';
import {
  toStacks,
  type StackChecksState,
  type StackOrderState,
  type StacksState,
} from './cluster/fold-stacks.ts';
import { toRegistries, type RegistriesState } from './images/registries.ts';
import { toCredentials, type CredentialsState } from './credentials/fold-credentials.ts';
import { toAcme, type AcmeState } from './domains/fold-acm.ts';
import type { Timeline } from './events/event-types.ts';
import { NO_TIMELINE } from './events/fold-timeline.ts';
import {
  toBackedUpFolders,
  toFolders,
  type FolderBackupsState,
  type FoldersState,
} from './folders/fold-folders.ts';
import type { FoldOp, OpGraph } from './fold-op.ts';
import { OLDEST_FORMAT } from './format.ts';
import type { IssuedState } from './issued/fold-issued.ts';
import { LayeredMap } from './layered-map.ts';
import { toChannels, toHeartbeats, type ChannelsState } from './notifications/fold-notify.ts';
import { noPipelines, toPipelines, type PipelinesState } from './pipelines/fold-pipelines.ts';
import { NO_PORT_NUMBERS, type PortNumbers } from './internal-ports/port-numbers.ts';
import type { KeptProjects } from './projects/project-types.ts';
import { noRollouts, toRollouts, type RolloutsState } from './rollouts/fold-rollouts.ts';
import { NO_THEFTS, type Thefts } from './thefts/theft-types.ts';
import type { View } from './view.ts';
import { NO_HTTPS, toHttps, type HttpsState } from './https/fold-https.ts';
import { toUpgrade, type UpgradeState } from './upgrades/fold-upgrade.ts';
import { foundedWith, type SettingsState, toSettings } from './settings/fold-settings.ts';
import { toProtection } from './protection/policy.ts';
import type { Policy } from './protection/protection-types.ts';
import type { Register } from './register.ts';
import type { WebPorts } from './web-ports/web-port-types.ts';
import { NO_SITES, toSites, type SitesState } from './sites/fold-sites.ts';
import { toZones, type ZonesState } from './zones/fold-zones.ts';
import { type HistoriesState, toHistories } from './wal-history/fold-history.ts';
import { type StepsState, toSteps } from './upgrades/fold-steps.ts';

/**
 * The state derived from a set of ops, plus the bookkeeping needed to apply more. An op counts once all its ancestors
 * have arrived, provided that its author was admitted and not removed before writing it. Its ancestors then count too.
 * The result does not depend on the order, batching or repetition of ops.
 */
export type Fold = {
  readonly view: View;
  readonly graph: OpGraph;
  readonly membership: Membership;
  readonly standing: Standing;
  readonly state: FoldState;
  /** Poisonous ops, with the reason. They are skipped because the agent crashed while applying them. */
  readonly shunned: ReadonlyMap<OpId, string>;
  /** The state still includes ops that a removal has undone, so the shell must fold the stored ops again. */
  readonly needsRefold: boolean;
};

/** Which ops count. */
export type Standing = {
  /** Complete ops that do not count, at least not yet; parents before children. */
  readonly held: ReadonlyMap<OpId, FoldOp>;
  /** The latest op that counted because its author was in good standing, by `author/epoch`. */
  readonly reached: ReadonlyMap<string, FoldOp>;
};

/** All state derived from the ops that count, except the membership. */
export type FoldState = ClusterState & {
  readonly apps: ReadonlyMap<AppId, AppState>;
  /** The view of each app. */
  readonly shown: ReadonlyMap<AppId, App>;
  readonly names: ReadonlyMap<AppName, AppId>;
  readonly domains: ReadonlyMap<string, AppId>;
  readonly addonNames: ReadonlyMap<AddonId, string>;
  readonly ports: PortNumbers;
  /** Maps a request mark or raw Request-Id to the op that it wrote. If there are several, the lowest id wins. */
  readonly requests: LayeredMap<string, OpId>;
  /** Like `requests`, but keyed by stamp or `requestKey`, because one request may make several writes. */
  readonly writes: LayeredMap<string, OpId>;
  readonly timeline: Timeline;
  readonly quarantined: ReadonlyMap<OpId, string>;
};

/** State that belongs to the cluster rather than to one app. */
export type ClusterState = {
  readonly format: number;
  readonly access: AccessState;
  readonly issued: IssuedState;
  readonly credentials: CredentialsState;
  readonly backups: BackupsState;
  readonly histories: HistoriesState;
  readonly upgrade: UpgradeState;
  readonly rollouts: RolloutsState;
  readonly projects: KeptProjects;
  readonly stacks: StacksState;
  readonly stackChecks: StackChecksState;
  readonly stackOrder: StackOrderState;
  readonly networks: NetworksState;
  readonly addresses: AddressesState;
  readonly folders: FoldersState;
  readonly folderBackups?: FolderBackupsState;
  readonly https: HttpsState;
  readonly steps: StepsState;
  readonly settings: SettingsState;
  readonly protection: Register<Policy>;
  readonly webPorts: Register<WebPorts | null>;
  readonly logHours: Register<number>;
  readonly sites: SitesState;
  readonly thefts: Thefts;
  readonly zones: ZonesState;
  readonly registries: RegistriesState;
  readonly channels: ChannelsState;
  readonly ca: CaState;
  readonly acme: AcmeState;
  /** The time of the earliest `acme.set`, in wall ms. */
  readonly acmeSince: number | null;
  readonly pipelines: PipelinesState;
  readonly providers: ProvidersState;
};

export function emptyState(): FoldState {
  return {
    apps: new Map(),
    shown: new Map(),
    names: new Map(),
    domains: new Map(),
    addonNames: new Map(),
    ports: NO_PORT_NUMBERS,
    format: OLDEST_FORMAT,
    access: noAccess(),
    issued: { passes: new Map(), endings: new Map() },
    credentials: new Map(),
    backups: NO_BACKUPS,
    histories: new Map(),
    upgrade: { key: [], target: [], reports: new Map() },
    steps: { choices: new Map(), ends: new Map() },
    rollouts: noRollouts(),
    projects: new Map(),
    stacks: new Map(),
    stackChecks: new Map(),
    stackOrder: [],
    networks: new Map(),
    addresses: new Map(),
    folders: new Map(),
    https: NO_HTTPS,
    settings: new Map(),
    protection: [],
    webPorts: [],
    logHours: [],
    sites: NO_SITES,
    thefts: NO_THEFTS,
    zones: new Map(),
    registries: new Map(),
    channels: new Map(),
    ca: [],
    acme: [],
    acmeSince: null,
    pipelines: noPipelines(),
    providers: new Map(),
    requests: LayeredMap.empty(),
    writes: LayeredMap.empty(),
    timeline: NO_TIMELINE,
    quarantined: new Map(),
  };
}

/** The previous view and its inputs. Unchanged parts are reused, so readers can detect changes by identity. */
type Previous = { readonly view: View; readonly state: FoldState; readonly membership: Membership };

/** Builds the public view from the fold's internal state. */
export function toView(
  state: FoldState,
  membership: Membership,
  { known, waiting }: Pick<View, 'known' | 'waiting'>,
  previous: Previous | null,
): View {
  const { founding, members } = membership;
  const { access } = state;
  const hasSameAccess = previous?.state.access === access;
  const hasSameMembers = previous?.membership === membership;
  return {
    cluster: founding?.cluster ?? null,
    clusterName: founding?.body.name ?? '',
    format: Math.max(state.format, founding?.body.format ?? OLDEST_FORMAT),
    ca: hasSameMembers && previous.state.ca === state.ca ? previous.view.ca : toCa(state.ca, membership),
    members,
    invites: hasSameAccess && hasSameMembers ? previous.view.invites : toInvites(access, membership),
    tokens: hasSameAccess ? previous.view.tokens : toTokens(access),
    users: hasSameAccess ? previous.view.users : toUsers(access),
    formerUsers: hasSameAccess ? previous.view.formerUsers : toFormerUsers(access),
    ...toFirstAdmin(access),
    issued: state.issued,
    credentials:
      hasSameAccess && previous.state.credentials === state.credentials
        ? previous.view.credentials
        : toCredentials(state.credentials, access),
    dataKey: access.dataKey[0]?.value ?? null,
    backups: previous?.state.backups === state.backups ? previous.view.backups : toBackupsView(state.backups),
    histories:
      previous?.state.histories === state.histories ? previous.view.histories : toHistories(state.histories),
    apps: state.shown,
    names: state.names,
    domains: state.domains,
    ports: state.ports.holders,
    addresses: toAddresses(state.addresses, state.shown, previous?.view.addresses),
    folders: previous?.state.folders === state.folders ? previous.view.folders : toFolders(state.folders),
    ...(state.folderBackups && { backedUpFolders: toBackedUpFolders(state.folderBackups) }),
    pipelines:
      previous?.state.pipelines === state.pipelines ? previous.view.pipelines : toPipelines(state.pipelines),
    promotions: state.pipelines.promotions,
    providers:
      previous?.state.providers === state.providers ? previous.view.providers : toProviders(state.providers),
    https: previous?.state.https === state.https ? previous.view.https : toHttps(state.https),
    ...toSettings(state.settings)(foundedWith(founding)),
    ...toProtection(state.protection),
    ...(state.sites.keys.length + state.sites.links.size > 0 && { sites: toSites(state.sites) }),
    ...(state.thefts.hosts.size > 0 && { thefts: state.thefts }),
    webPorts: state.webPorts[0]?.value ?? null,
    ...(state.logHours[0] && { logHours: state.logHours[0].value }),
    zones: previous?.state.zones === state.zones ? previous.view.zones : toZones(state.zones),
    acme: previous?.state.acme === state.acme ? previous.view.acme : toAcme(state.acme, state.acmeSince),
    upgrade: previous?.state.upgrade === state.upgrade ? previous.view.upgrade : toUpgrade(state.upgrade),
    ...(state.rollouts.subjects.size > 0 && { rollouts: toRollouts(state.rollouts) }),
    ...(state.projects.size > 0 && { projects: state.projects }),
    ...toSteps(state.steps),
    upgradeKey: state.upgrade.key[0]?.value ?? null,
    stacks:
      previous?.state.stacks === state.stacks && previous.state.stackChecks === state.stackChecks
        ? previous.view.stacks
        : toStacks(state.stacks, state.stackChecks),
    stackOrder: state.stackOrder[0]?.value ?? null,
    channels:
      previous?.state.channels === state.channels ? previous.view.channels : toChannels(state.channels),
    ...toHeartbeats(state.channels),
    registries:
      previous?.state.registries === state.registries
        ? previous.view.registries
        : toRegistries(state.registries),
    allowedNetworks:
      previous?.state.networks === state.networks
        ? previous.view.allowedNetworks
        : toNetworks(state.networks),
    timeline: state.timeline,
    requests: state.requests,
    known,
    waiting,
    quarantined: state.quarantined,
  };
}
