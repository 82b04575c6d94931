/* Backups belong to a site's name, and not to its link. So they outlive the link, and a new link of that name finds them. */
import { PlatformError } from '../../errors.ts';
import { linksOf } from '../sites/links.ts';
import type { Link, SiteId, SiteLink } from '../sites/site-types.ts';
import type { View } from '../view.ts';
import type { BackupTarget } from './backup-types.ts';

type Linked = Pick<View, 'sites'>;

/** The links for backups on which this cluster is that side. */
export function backupLinks(view: Linked, side: SiteLink['side']): readonly Link[] {
  return linksOf(view).filter((link) => link.purpose === 'backups' && link.side === side);
}

/** No site's name has a dot. */
const OFFICE = 'office.';

/** At a site for apps: its office as a backup site. These backups do belong to the link. */
export function officeTarget(site: SiteId): Extract<BackupTarget, { type: 'site' }> {
  return { type: 'site', name: OFFICE + site.slice(0, 8) };
}

export function isOfficeTarget(target: BackupTarget): boolean {
  return target.type === 'site' && target.name.startsWith(OFFICE);
}

export function findBackupSite(view: Linked, name: string): Link | undefined {
  if (name.startsWith(OFFICE))
    return linksOf(view).find(
      ({ id, side, purpose }) => side === 'site' && purpose === 'apps' && officeTarget(id).name === name,
    );
  return backupLinks(view, 'office').find((link) => link.name === name);
}

export function mustFindBackupSite(view: Linked, name: string): Link {
  const link = findBackupSite(view, name);
  if (link !== undefined) return link;
  throw new PlatformError('invalid_params', `The cluster has no backup site "${name}"`, {
    hint: `See \`kith sites\`, or add it: \`kith sites:add ${name} --for backups\``,
  });
}

/** Begins the name of the folder in which an office keeps the backups of a site for apps. */
export const SITE_FOLDER = 'site.';

/** At a site: the name that the office chose. The view adds the link's id to a name that is taken. */
export function folderOfLink({ id, name, purpose }: SiteLink): string {
  if (purpose === 'apps') return SITE_FOLDER + id;
  const suffix = `-${id.slice(0, 8)}`;
  return name.endsWith(suffix) ? name.slice(0, -suffix.length) : name;
}

/** At a site: the one link that may change a folder. Later links of that name can only read it, as a rehearsal does. */
export function writerOfFolder(view: Linked, folder: string): Link | undefined {
  return backupLinks(view, 'site').find((link) => folderOfLink(link) === folder);
}
