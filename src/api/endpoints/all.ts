import type { absentEndpoints } from './absent.ts';
import type { accountEndpoints } from './account.ts';
import type { addonDataEndpoints } from './addon-data.ts';
import type { addonTrashEndpoints } from './addon-trash.ts';
import type { appCopyEndpoints } from './app-copies.ts';
import type { appTrashEndpoints } from './app-trash.ts';
import type { addonEndpoints, attachmentEndpoints, addonServiceEndpoints } from './addons.ts';
import type { appSetupEndpoints, reviewAppEndpoints } from './app-setups.ts';
import type { appEndpoints } from './apps.ts';
import type { authorizationEndpoints } from './authorizations.ts';
import type { backupEndpoints } from './backups.ts';
import type { buildpackEndpoints } from './buildpacks.ts';
import type { buildEndpoints, sourceEndpoints } from './builds.ts';
import type { catalogEndpoints } from './catalog.ts';
import type { collaboratorEndpoints, teamCollaboratorEndpoints, transferEndpoints } from './collaborators.ts';
import type { configVarEndpoints } from './config-vars.ts';
import type { containerEndpoints } from './containers.ts';
import type { domainEndpoints } from './domains.ts';
import type { downloadEndpoints } from './downloads.ts';
import type { dynoEndpoints } from './dynos.ts';
import type { featureEndpoints } from './features.ts';
import type { protectionEndpoints } from './protection.ts';
import type { followerEndpoints } from './followers.ts';
import type { formationEndpoints } from './formation.ts';
import type { healthCheckEndpoints } from './health-checks.ts';
import type { historyEndpoints } from './history.ts';
import type { inventoryEndpoints } from './inventory.ts';
import type { keptDataEndpoints } from './kept-data.ts';
import type { fileEndpoints } from './files.ts';
import type { imageEndpoints, registryAccessEndpoints } from './images.ts';
import type { updateEndpoints } from './updates.ts';
import type { imageServerEndpoints } from './image-servers.ts';
import type { importEndpoints, slugTransferEndpoints } from './imports.ts';
import type { projectEndpoints } from './projects.ts';
import type { installEndpoints } from './installs.ts';
import type { jobEndpoints } from './jobs.ts';
import type { acmeEndpoints } from './kith-acme.ts';
import type { addressEndpoints } from './kith-addresses.ts';
import type { clusterEndpoints } from './kith-cluster.ts';
import type { credentialEndpoints, sessionEndpoints } from './kith-credentials.ts';
import type { dashboardEndpoints } from './kith-dashboard.ts';
import type { folderEndpoints } from './kith-folders.ts';
import type { httpsEndpoints } from './kith-https.ts';
import type { networkEndpoints } from './kith-networks.ts';
import type { peerEndpoints } from './kith-peers.ts';
import type { providerEndpoints } from './kith-providers.ts';
import type { stackEndpoints } from './kith-stacks.ts';
import type { tokenEndpoints } from './kith-tokens.ts';
import type { upgradeEndpoints } from './kith-upgrade.ts';
import type { siteEndpoints } from './kith-sites.ts';
import type { zoneEndpoints } from './kith-zones.ts';
import type { logDrainEndpoints } from './log-drains.ts';
import type { logInputEndpoints } from './log-input.ts';
import type { logSessionEndpoints } from './log-sessions.ts';
import type { eventEndpoints } from './events.ts';
import type { metricsEndpoints } from './metrics.ts';
import type { notificationEndpoints } from './notifications.ts';
import type { pipelineEndpoints, couplingEndpoints, promotionEndpoints } from './pipelines.ts';
import type { internalPortEndpoints } from './ports.ts';
import type { publishedPortEndpoints } from './published-ports.ts';
import type { registryEndpoints } from './registry.ts';
import type { releaseEndpoints } from './releases.ts';
import type { webhookEndpoints, repositoryEndpoints } from './repositories.ts';
import type { rolloutEndpoints } from './rollouts.ts';
import type { schemaEndpoints } from './schema.ts';
import type { selfTestEndpoints } from './self-tests.ts';
import type { serviceNameEndpoints } from './service-names.ts';
import type { forwardEndpoints } from './forwards.ts';
import type { siteTunnelEndpoints } from './site-tunnels.ts';
import type { slugEndpoints } from './slugs.ts';
import type { sniEndpointEndpoints, acmEndpoints } from './sni-endpoints.ts';
import type { teamEndpoints } from './teams.ts';
import type { trafficEndpoints } from './traffic.ts';
import type { volumeEndpoints } from './volumes.ts';

type Group =
  | typeof absentEndpoints
  | typeof accountEndpoints
  | typeof addonDataEndpoints
  | typeof addonTrashEndpoints
  | typeof appCopyEndpoints
  | typeof appTrashEndpoints
  | typeof addonEndpoints
  | typeof attachmentEndpoints
  | typeof addonServiceEndpoints
  | typeof appSetupEndpoints
  | typeof reviewAppEndpoints
  | typeof appEndpoints
  | typeof authorizationEndpoints
  | typeof backupEndpoints
  | typeof buildpackEndpoints
  | typeof buildEndpoints
  | typeof sourceEndpoints
  | typeof catalogEndpoints
  | typeof collaboratorEndpoints
  | typeof teamCollaboratorEndpoints
  | typeof transferEndpoints
  | typeof configVarEndpoints
  | typeof containerEndpoints
  | typeof domainEndpoints
  | typeof downloadEndpoints
  | typeof dynoEndpoints
  | typeof featureEndpoints
  | typeof followerEndpoints
  | typeof protectionEndpoints
  | typeof formationEndpoints
  | typeof healthCheckEndpoints
  | typeof historyEndpoints
  | typeof inventoryEndpoints
  | typeof keptDataEndpoints
  | typeof fileEndpoints
  | typeof imageEndpoints
  | typeof updateEndpoints
  | typeof registryAccessEndpoints
  | typeof imageServerEndpoints
  | typeof importEndpoints
  | typeof slugTransferEndpoints
  | typeof projectEndpoints
  | typeof installEndpoints
  | typeof jobEndpoints
  | typeof acmeEndpoints
  | typeof addressEndpoints
  | typeof clusterEndpoints
  | typeof credentialEndpoints
  | typeof sessionEndpoints
  | typeof dashboardEndpoints
  | typeof folderEndpoints
  | typeof httpsEndpoints
  | typeof networkEndpoints
  | typeof peerEndpoints
  | typeof providerEndpoints
  | typeof stackEndpoints
  | typeof tokenEndpoints
  | typeof upgradeEndpoints
  | typeof siteEndpoints
  | typeof zoneEndpoints
  | typeof logDrainEndpoints
  | typeof logInputEndpoints
  | typeof logSessionEndpoints
  | typeof eventEndpoints
  | typeof metricsEndpoints
  | typeof notificationEndpoints
  | typeof pipelineEndpoints
  | typeof couplingEndpoints
  | typeof promotionEndpoints
  | typeof internalPortEndpoints
  | typeof publishedPortEndpoints
  | typeof registryEndpoints
  | typeof releaseEndpoints
  | typeof webhookEndpoints
  | typeof repositoryEndpoints
  | typeof rolloutEndpoints
  | typeof schemaEndpoints
  | typeof selfTestEndpoints
  | typeof serviceNameEndpoints
  | typeof forwardEndpoints
  | typeof siteTunnelEndpoints
  | typeof slugEndpoints
  | typeof sniEndpointEndpoints
  | typeof acmEndpoints
  | typeof teamEndpoints
  | typeof trafficEndpoints
  | typeof volumeEndpoints;

type Members<Each> = Each extends unknown ? Each[keyof Each] : never;

/** Every endpoint that the CLI and the dashboard may call. */
export type DeclaredEndpoint = Members<Group>;
