import { openSiteApps } from '../sites/apps/open-site-apps.ts';
import { openSiteLogs } from '../sites/logs/site-logs.ts';
import { openEntrances } from '../sites/entrance/open-entrances.ts';
import type { AllServices } from './user-services.ts';
import { openRollouts } from '../sites/rollouts/open-rollouts.ts';
import { BackupSite } from '../data/backups/sites/backup-site.ts';
import { openOfficeBackups } from '../data/backups/sites/office-backups.ts';

/** Registers each feature's services, orders and reports with `agent.siteLinks`. The loop has not started yet. */
export function openSites(parts: AsyncDisposableStack, agent: AllServices): void {
  openRollouts(agent);
  parts.use(openEntrances(agent));
  parts.defer(() => agent.siteLinks.handlers.clear());
  openSiteApps(agent);
  openSiteLogs(agent);
  openOfficeBackups(agent);
  new BackupSite(agent).serve();
}
