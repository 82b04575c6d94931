import { backupScheduleRoutes } from './backup-schedules.ts';
import { backupRoutes } from './backups.ts';
import { copyRoutes } from './copies.ts';
import { historyRoutes } from './history.ts';
import { hostRecoveryRoutes } from './host-recovery.ts';
import { inventoryRoutes } from './inventory.ts';
import { anyCopyRoutes } from './any-copy.ts';
import { keptDataRoutes } from './kept-data.ts';
import { fileRoutes } from './files.ts';
import type { Route } from '../router.ts';
import { addonDataRoutes } from './addon-data.ts';
import { imageServerRoutes } from './image-servers.ts';
import { addonTrashRoutes } from './addon-trash.ts';
import { appCopyRoutes } from './app-copies.ts';
import { appTrashRoutes } from './app-trash.ts';
import { attachmentRoutes } from './addon-attachments.ts';
import { partnerRoutes } from './addon-partner.ts';
import { addonServiceRoutes } from './addon-services.ts';
import { addonRoutes } from './addons.ts';
import { absentRoutes } from './absent.ts';
import { acmRoutes } from './acm.ts';
import { appSetupRoutes } from './app-setups.ts';
import { accountRoutes } from './account.ts';
import { appRoutes } from './apps.ts';
import { authorizationRoutes } from './authorizations.ts';
import { buildRoutes } from './builds.ts';
import { buildpackRoutes } from './buildpacks.ts';
import { catalogRoutes } from './catalog.ts';
import { collaboratorRoutes, transferRoutes } from './collaborators.ts';
import { couplingRoutes } from './couplings.ts';
import { configVarRoutes } from './config-vars.ts';
import { containerRoutes } from './containers.ts';
import { domainRoutes } from './domains.ts';
import { downloadRoutes } from './downloads.ts';
import { dynoRoutes } from './dynos.ts';
import { featureRoutes } from './features.ts';
import { protectionRoutes } from './protection.ts';
import { followerRoutes } from './followers.ts';
import { formationRoutes } from './formation.ts';
import { kithAppRoutes } from './kith-apps.ts';
import { forwardRoutes } from '../forwards/routes.ts';
import { insideRoutes } from './inside.ts';
import { jobRoutes } from './jobs.ts';
import { importRoutes } from './imports.ts';
import { projectRoutes } from './projects.ts';
import { installRoutes } from './installs.ts';
import { slugTransferRoutes } from './slug-transfers.ts';
import { acmeRoutes } from './kith-acme.ts';
import { httpsRoutes } from './kith-https.ts';
import { healthCheckRoutes } from './health-checks.ts';
import { imageRoutes } from './images.ts';
import { updateRoutes } from '../updates/routes.ts';
import { registryAccessRoutes } from './registry-access.ts';
import { registryRoutes } from './registry.ts';
import { clusterRoutes } from './kith-cluster.ts';
import { dashboardRoutes } from './kith-dashboard.ts';
import { networkRoutes } from './kith-networks.ts';
import { peerRoutes } from './kith-peers.ts';
import { theftRoutes } from './kith-thefts.ts';
import { stackRoutes } from './kith-stacks.ts';
import { eventRoutes } from './events.ts';
import { withNote } from './noted-actions.ts';
import { metricsRoutes } from './metrics.ts';
import { notificationRoutes } from './notifications.ts';
import { upgradeStepRoutes } from './upgrade-steps.ts';
import { upgradeRoutes } from './kith-upgrade.ts';
import { stackArchiveRoutes } from './stack-archives.ts';
import { teamRoutes } from './teams.ts';
import { providerRoutes } from './kith-providers.ts';
import { credentialRoutes } from './kith-credentials.ts';
import { sessionRoutes } from './kith-sessions.ts';
import { rolloutRoutes } from './rollouts.ts';
import { issuedRoutes } from './kith-issued.ts';
import { tokenRoutes } from './kith-tokens.ts';
import { logInputRoutes } from './log-input.ts';
import { logDrainRoutes } from './log-drains.ts';
import { siteTunnelRoutes } from '../tunnel/at-office.ts';
import { logSessionRoutes } from './log-sessions.ts';
import { oneOffRoutes } from './one-offs.ts';
import { pipelineRoutes } from './pipelines.ts';
import { portRoutes } from './ports.ts';
import { publishedPortRoutes } from './published-ports.ts';
import { serviceNameRoutes } from './service-names.ts';
import { promotionRoutes } from './promotions.ts';
import { steadinessRoutes } from './steadiness.ts';
import { releaseRoutes } from './releases.ts';
import { repositoryRoutes } from './repositories.ts';
import { schemaRoutes } from './schema.ts';
import { sniEndpointRoutes } from './sni-endpoints.ts';
import { reviewAppRoutes } from './review-apps.ts';
import { slugRoutes } from './slugs.ts';
import { sourceRoutes } from './sources.ts';
import { webhookRoutes } from './webhooks.ts';
import { liveCopyRoutes } from './live-copies.ts';
import { volumeShareRoutes } from './volume-shares.ts';
import { volumeRoutes } from './volumes.ts';
import { trafficRoutes } from './traffic.ts';
import { addressRoutes } from './kith-addresses.ts';
import { folderRoutes } from './kith-folders.ts';
import { siteRoutes } from './kith-sites.ts';
import { zoneRoutes } from './kith-zones.ts';
import { routingRoutes } from './routing.ts';
import { evidenceRoutes } from './evidence.ts';
import { selfTestRoutes } from './self-tests.ts';

const RESOURCES: readonly Route[] = [
  ...catalogRoutes,
  ...accountRoutes,
  ...appRoutes,
  ...configVarRoutes,
  ...releaseRoutes,
  ...steadinessRoutes,
  ...repositoryRoutes,
  ...webhookRoutes,
  ...imageRoutes,
  ...updateRoutes,
  ...registryAccessRoutes,
  ...featureRoutes,
  ...followerRoutes,
  ...protectionRoutes,
  ...formationRoutes,
  ...healthCheckRoutes,
  ...dynoRoutes,
  ...oneOffRoutes,
  ...insideRoutes,
  ...forwardRoutes,
  ...jobRoutes,
  ...importRoutes,
  ...projectRoutes,
  ...installRoutes,
  ...slugTransferRoutes,
  ...buildRoutes,
  ...sourceRoutes,
  ...logSessionRoutes,
  ...siteTunnelRoutes,
  ...logDrainRoutes,
  ...eventRoutes,
  ...metricsRoutes,
  ...notificationRoutes,
  ...portRoutes,
  ...publishedPortRoutes,
  ...serviceNameRoutes,
  ...logInputRoutes,
  ...containerRoutes,
  ...domainRoutes,
  ...sniEndpointRoutes,
  ...acmRoutes,
  ...buildpackRoutes,
  ...clusterRoutes,
  ...dashboardRoutes,
  ...acmeRoutes,
  ...httpsRoutes,
  ...peerRoutes,
  ...theftRoutes,
  ...stackRoutes,
  ...stackArchiveRoutes,
  ...upgradeRoutes,
  ...upgradeStepRoutes,
  ...rolloutRoutes,
  ...networkRoutes,
  ...siteRoutes,
  ...zoneRoutes,
  ...addressRoutes,
  ...folderRoutes,
  ...tokenRoutes,
  ...issuedRoutes,
  ...credentialRoutes,
  ...sessionRoutes,
  ...kithAppRoutes,
  ...trafficRoutes,
  ...routingRoutes,
  ...volumeRoutes,
  ...volumeShareRoutes,
  ...liveCopyRoutes,
  ...backupRoutes,
  ...hostRecoveryRoutes,
  ...evidenceRoutes,
  ...copyRoutes,
  ...downloadRoutes,
  ...backupScheduleRoutes,
  ...historyRoutes,
  ...inventoryRoutes,
  ...anyCopyRoutes,
  ...keptDataRoutes,
  ...fileRoutes,
  ...authorizationRoutes,
  ...collaboratorRoutes,
  ...transferRoutes,
  ...teamRoutes,
  ...pipelineRoutes,
  ...couplingRoutes,
  ...promotionRoutes,
  ...appSetupRoutes,
  ...reviewAppRoutes,
  ...slugRoutes,
  ...registryRoutes,
  ...addonRoutes,
  ...addonDataRoutes,
  ...imageServerRoutes,
  ...addonTrashRoutes,
  ...appCopyRoutes,
  ...appTrashRoutes,
  ...selfTestRoutes,
  ...partnerRoutes,
  ...attachmentRoutes,
  ...addonServiceRoutes,
  ...providerRoutes,
  ...absentRoutes,
].map(withNote);

export const ALL_ROUTES: readonly Route[] = [...RESOURCES, ...schemaRoutes(RESOURCES)];
