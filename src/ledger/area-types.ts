import type { BackupBody, BackupCommand } from './backups/backup-types.ts';
import type { AccessBody, AccessCommand } from './access/access-types.ts';
import type { AddonBody, AddonCommand } from './addons/addon-types.ts';
import type { ProviderBody, ProviderCommand } from './addons/provider-types.ts';
import type { AddressBody, AddressCommand } from './addresses/address-types.ts';
import type { AppBody, AppCommand } from './apps/app-types.ts';
import type { AuthorityBody, AuthorityCommand } from './authorities/authority-types.ts';
import type { ClusterBody, ClusterCommand } from './cluster/cluster-types.ts';
import type { ContainerBody, ContainerCommand } from './containers/container-types.ts';
import type { AcmBody, AcmCommand } from './domains/acm-types.ts';
import type { CertBody, CertCommand } from './domains/cert-types.ts';
import type { DomainBody, DomainCommand } from './domains/domain-types.ts';
import type { HistoryBody, HistoryCommand } from './wal-history/history-types.ts';
import type { HttpsBody, HttpsCommand } from './https/https-types.ts';
import type { LogDrainBody, LogDrainCommand } from './log-drains/drain-types.ts';
import type { ImageBody, ImageCommand } from './images/image-types.ts';
import type { GroupBody, GroupCommand } from './groups/group-types.ts';
import type { CheckBody, CheckCommand } from './health-checks/check-types.ts';
import type { FolderBody, FolderCommand } from './folders/folder-types.ts';
import type { RegistryBody, RegistryCommand } from './registry/registry-types.ts';
import type { OrderedBody, OrderedCommand } from './ordered-apps/ordered-types.ts';
import type { PointBody, PointCommand } from './restore-points/point-types.ts';
import type { ImportBody, ImportCommand } from './imports/import-types.ts';
import type { IssuedBody, IssuedCommand } from './issued/issued-types.ts';
import type { JobBody, JobCommand } from './jobs/job-types.ts';
import type { NotifyBody, NotifyCommand } from './notifications/notify-types.ts';
import type { PipelineBody, PipelineCommand } from './pipelines/pipeline-types.ts';
import type { SetupBody, SetupCommand } from './pipelines/setup-types.ts';
import type { InternalPortBody, InternalPortCommand } from './internal-ports/port-types.ts';
import type { ProjectBody, ProjectCommand } from './projects/project-types.ts';
import type { RolloutBody, RolloutCommand } from './rollouts/rollout-types.ts';
import type { PublishedPortBody, PublishedPortCommand } from './published-ports/published-types.ts';
import type { ReleaseBody, ReleaseCommand } from './releases/release-types.ts';
import type { RepositoryBody, RepositoryCommand } from './repositories/repository-types.ts';
import type { VolumeBody, VolumeCommand } from './volumes/volume-types.ts';
import type { UpgradeBody, UpgradeCommand } from './upgrades/upgrade-types.ts';
import type { SiteBody, SiteCommand } from './sites/site-types.ts';
import type { TheftBody, TheftCommand } from './thefts/theft-types.ts';
import type { TrafficBody, TrafficCommand } from './traffic/traffic-types.ts';
import type { CredentialBody, CredentialCommand } from './credentials/credential-types.ts';
import type { SettingBody, SettingCommand } from './settings/setting-types.ts';
import type { ProtectionBody, ProtectionCommand } from './protection/protection-types.ts';
import type { WebPortsBody, WebPortsCommand } from './web-ports/web-port-types.ts';
import type { EventBody, EventCommand } from './events/event-types.ts';
import type { ZoneBody, ZoneCommand } from './zones/zone-types.ts';
import type { LogRetentionBody, LogRetentionCommand } from './log-retention/retention-types.ts';

/** The op and command types of each ledger area. `areas.ts` lists the implementations. */
export type Areas = {
  readonly access: Area<AccessBody, AccessCommand>;
  readonly addons: Area<AddonBody | ProviderBody, AddonCommand | ProviderCommand>;
  readonly apps: Area<AppBody, AppCommand>;
  readonly authorities: Area<AuthorityBody, AuthorityCommand>;
  readonly backups: Area<BackupBody, BackupCommand>;
  readonly cluster: Area<ClusterBody, ClusterCommand>;
  readonly containers: Area<ContainerBody, ContainerCommand>;
  readonly domains: Area<AcmBody | CertBody | DomainBody, AcmCommand | CertCommand | DomainCommand>;
  readonly healthChecks: Area<CheckBody, CheckCommand>;
  readonly history: Area<HistoryBody, HistoryCommand>;
  readonly https: Area<HttpsBody, HttpsCommand>;
  readonly groups: Area<GroupBody, GroupCommand>;
  readonly drains: Area<LogDrainBody, LogDrainCommand>;
  readonly images: Area<ImageBody, ImageCommand>;
  readonly orderedApps: Area<OrderedBody, OrderedCommand>;
  readonly restorePoints: Area<PointBody, PointCommand>;
  readonly imports: Area<ImportBody, ImportCommand>;
  readonly issued: Area<IssuedBody, IssuedCommand>;
  readonly jobs: Area<JobBody, JobCommand>;
  readonly pipelines: Area<PipelineBody | SetupBody, PipelineCommand | SetupCommand>;
  readonly notifications: Area<NotifyBody, NotifyCommand>;
  readonly ports: Area<InternalPortBody, InternalPortCommand>;
  readonly publishedPorts: Area<PublishedPortBody, PublishedPortCommand>;
  readonly registry: Area<RegistryBody, RegistryCommand>;
  readonly releases: Area<ReleaseBody, ReleaseCommand>;
  readonly repositories: Area<RepositoryBody, RepositoryCommand>;
  readonly projects: Area<ProjectBody, ProjectCommand>;
  readonly rollouts: Area<RolloutBody, RolloutCommand>;
  readonly credentials: Area<CredentialBody, CredentialCommand>;
  readonly protection: Area<ProtectionBody, ProtectionCommand>;
  readonly settings: Area<SettingBody, SettingCommand>;
  readonly sites: Area<SiteBody, SiteCommand>;
  readonly thefts: Area<TheftBody, TheftCommand>;
  readonly traffic: Area<TrafficBody, TrafficCommand>;
  readonly upgrades: Area<UpgradeBody, UpgradeCommand>;
  readonly volumes: Area<VolumeBody, VolumeCommand>;
  readonly webPorts: Area<WebPortsBody, WebPortsCommand>;
  readonly logRetention: Area<LogRetentionBody, LogRetentionCommand>;
  readonly events: Area<EventBody, EventCommand>;
  readonly zones: Area<ZoneBody, ZoneCommand>;
  readonly addresses: Area<AddressBody, AddressCommand>;
  readonly folders: Area<FolderBody, FolderCommand>;
};

type Area<Body, Command> = { readonly body: Body; readonly command: Command };

/** The kinds of duty that areas create. The agent has a worker for each. */
export type DutyKind =
  | 'addon'
  | 'backup'
  | 'proof'
  | 'drain'
  | 'history'
  | 'image'
  | 'launch'
  | 'link'
  | 'linkKey'
  | 'orders'
  | 'theft'
  | 'trial'
  | 'point'
  | 'passwords'
  | 'promotion'
  | 'protection'
  | 'rollout'
  | 'site-stack'
  | 'site-upgrade'
  | 'upgrade-steps'
  | 'setup'
  | 'review'
  | 'authority'
  | 'account'
  | 'certificate'
  | 'wildcard'
  | 'repository';
