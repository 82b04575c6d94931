import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import type { AppPath } from '../../../src/api/client.ts';
import type { Client, RequestExtras } from '../api/client.ts';
import { orAbsent } from '../api/or-absent.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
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
  { isForPerson }: Pick<Screen, 'isForPerson'>,
  { label, office_label: office }: Pick<ReleaseResource, 'label' | 'office_label'>,
): string {
  if (!isForPerson || office === undefined) return label;
  return office === null ? `site-${label}` : `office-${office}`;
}

/**
 * The release that a user has named. At a site a plain number is the site's own, but `kith sites` shows the office's.
 * @param use with `run`, a number that could mean other code is refused
 */
export async function namedRelease(
  context: Context,
  name: string,
  use: 'show' | 'run',
): Promise<ReleaseResource> {
  const appPath = await context.appPath();
  const find = (each: string): Promise<ReleaseResource> =>
    context.api.get(`${appPath}/releases/${encodeURIComponent(each)}`);
  if (!/^v?\d+(?:\.\w+)?$/.test(name)) return find(name);
  const label = `v${name.replace(/^v/, '')}`;
  const own = context.site === null ? await find(name) : await orAbsent(find(name));
  if (own === null) return (await orAbsent(find(`office-${label}`))) ?? find(name);
  if (own.office_label === undefined || own.office_label === label) return own;
  const office = await orAbsent(find(`office-${label}`));
  const mayRefuse = use === 'run' && context.site !== null;
  if (mayRefuse && office !== null && office.slug?.id !== own.slug?.id)
    throw new CliError(`${label} means other code at this site than at the office. Nothing was changed`, {
      hint: `Pass office-${label} for the number in the office's list of sites, or site-${label} for the site's own`,
    });
  if (office?.id !== own.id)
    context.screen.warn(`${label} is the site's own number. For the office's ${label}, pass office-${label}`);
  return own;
}
