import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import type { AppPath } from '../../../src/api/client.ts';
import type { Client, RequestExtras } from '../api/client.ts';
import type { Screen } from '../print/screen.ts';

/** The newest releases of an app, newest first. */
export function newestReleases(
  api: Client,
  appPath: AppPath,
  count: number,
): Promise<readonly ReleaseResource[]> {
  return api.get(`${appPath}/releases`, newestVersions(count));
}

export function newestVersions(limit: number): RequestExtras {
  return { range: `version ..; order=desc,max=${limit}`, limit };
}

/** People see a site's releases by the office's numbers, under names that commands accept. Scripts keep the site's. */
export function releaseName(
  { isForPerson }: Screen,
  { label, office_label: office }: Pick<ReleaseResource, 'label' | 'office_label'>,
): string {
  if (!isForPerson || office === undefined) return label;
  return office === null ? `site-${label}` : `office-${office}`;
}
