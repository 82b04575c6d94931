import { backupArea } from './backups/backup-area.ts';
import { accessArea } from './access/access-area.ts';
import { addonArea } from './addons/addon-area.ts';
import { addressArea } from './addresses/address-area.ts';
import { appArea } from './apps/app-area.ts';
import type { Area, Commands, Folds } from './area.ts';
import type { Areas } from './area-types.ts';
import type { BodySchemas } from './body-fields.ts';
import { authorityArea } from './authorities/authority-area.ts';
import { clusterArea } from './cluster/cluster-area.ts';
import type { Command } from './command.ts';
import { containerArea } from './containers/container-area.ts';
import { domainArea } from './domains/domain-area.ts';
import { eventArea } from './events/event-area.ts';
import { httpsArea } from './https/https-area.ts';
import { logDrainArea } from './log-drains/drain-area.ts';
import { orderedArea } from './ordered-apps/ordered-area.ts';
import { pointArea } from './restore-points/point-area.ts';
import { importArea } from './imports/import-area.ts';
import { issuedArea } from './issued/issued-area.ts';
import { jobArea } from './jobs/job-area.ts';
import { imageArea } from './images/image-area.ts';
import { groupArea } from './groups/group-area.ts';
import { folderArea } from './folders/folder-area.ts';
import { checkArea } from './health-checks/check-area.ts';
import { registryArea } from './registry/registry-area.ts';
import type { Duty } from './duty.ts';
import { notifyArea } from './notifications/notify-area.ts';
import type { OpBody } from './op.ts';
import { pipelineArea } from './pipelines/pipeline-area.ts';
import { internalPortArea } from './internal-ports/port-area.ts';
import { publishedPortArea } from './published-ports/published-area.ts';
import { projectArea } from './projects/project-area.ts';
import { rolloutArea } from './rollouts/rollout-area.ts';
import { releaseArea } from './releases/release-area.ts';
import { repositoryArea } from './repositories/repository-area.ts';
import { RUNS_IN_REHEARSAL, isRehearsal } from './settings/standing.ts';
import type { View } from './view.ts';
import { volumeArea } from './volumes/volume-area.ts';
import { upgradeArea } from './upgrades/upgrade-area.ts';
import { siteArea } from './sites/site-area.ts';
import { theftArea } from './thefts/theft-area.ts';
import { trafficArea } from './traffic/traffic-area.ts';
import { credentialArea } from './credentials/credential-area.ts';
import { settingArea } from './settings/setting-area.ts';
import { protectionArea } from './protection/protection-area.ts';
import { webPortArea } from './web-ports/web-port-area.ts';
import { zoneArea } from './zones/zone-area.ts';
import { historyArea } from './wal-history/history-area.ts';
import { logRetentionArea } from './log-retention/retention-area.ts';

const AREAS: { readonly [Name in keyof Areas]: Area<Areas[Name]['body'], Areas[Name]['command']> } = {
  access: accessArea,
  addons: addonArea,
  apps: appArea,
  authorities: authorityArea,
  backups: backupArea,
  history: historyArea,
  cluster: clusterArea,
  containers: containerArea,
  domains: domainArea,
  events: eventArea,
  healthChecks: checkArea,
  https: httpsArea,
  groups: groupArea,
  drains: logDrainArea,
  images: imageArea,
  orderedApps: orderedArea,
  restorePoints: pointArea,
  imports: importArea,
  issued: issuedArea,
  jobs: jobArea,
  pipelines: pipelineArea,
  notifications: notifyArea,
  ports: internalPortArea,
  publishedPorts: publishedPortArea,
  registry: registryArea,
  releases: releaseArea,
  repositories: repositoryArea,
  projects: projectArea,
  rollouts: rolloutArea,
  credentials: credentialArea,
  protection: protectionArea,
  settings: settingArea,
  sites: siteArea,
  thefts: theftArea,
  traffic: trafficArea,
  upgrades: upgradeArea,
  volumes: volumeArea,
  webPorts: webPortArea,
  logRetention: logRetentionArea,
  zones: zoneArea,
  addresses: addressArea,
  folders: folderArea,
};

const all = Object.values(AREAS);

/** The schemas and folds of all op kinds. Each kind belongs to one area, so merging overwrites nothing. */
export const OP_BODIES = Object.assign({}, ...all.map(({ bodies }) => bodies)) as BodySchemas<OpBody>;
export const OP_FOLDS = Object.assign({}, ...all.map(({ folds }) => folds)) as Folds<OpBody>;
export const COMMANDS = Object.assign({}, ...all.map(({ commands }) => commands)) as Commands<Command>;

/** All current duties in the cluster, for all peers. */
export function dutiesIn(view: View): readonly Duty[] {
  const due = all.flatMap(({ duties }) => duties?.(view) ?? []);
  return isRehearsal(view) ? due.filter(({ kind }) => RUNS_IN_REHEARSAL[kind]) : due;
}
