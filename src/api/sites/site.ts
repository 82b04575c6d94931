import type { Contact, SiteLinks } from '../../interfaces/site-links.ts';
import type { Link, Purpose, Side } from '../../ledger/sites/site-types.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { siteReleases, type SiteRelease } from './rollout.ts';
import { BASE_PART, type SiteHost, type SiteProblem } from './base-part.ts';
import type { View } from '../../ledger/view.ts';
import { siteBackups, type SiteBackups } from './site-backups.ts';
import { USAGE_PART } from './usage-part.ts';
import { officeBackup, type OfficeBackup } from './office-backup.ts';
import { twinText } from '../../sites/link/speakers.ts';
import { siteStack, type SiteStack } from './site-stack.ts';

export type SiteResource = {
  readonly id: string;
  readonly name: string;
  readonly purpose: Purpose;
  /** Which end of the link this cluster is. */
  readonly side: Side;
  /** `invited` until the first box has joined. `left` if the site's admin has ended the link. */
  readonly state: 'invited' | 'connected' | 'away' | 'refused' | 'left';
  /** The site's order came from changes that the office lacks, so it gets no new one. */
  readonly ahead: boolean;
  /** The other cluster still trusts a link key that a removed host has. */
  readonly old_key: boolean;
  /** Where the office dials the site. Null if the site dials. */
  readonly address: string | null;
  /** Where the site dials the office. The office lists only the address that an admin gave. */
  readonly office_addresses: readonly string[];
  readonly last_contact_at: string | null;
  /** Why this cluster's last attempt to connect failed. */
  readonly failure: string | null;
  /** In both directions since the month began in UTC, with an estimate for the headers of packets. */
  readonly bytes_this_month: number;
  /** From the site's last report. */
  readonly hosts: readonly SiteHost[];
  readonly problems: readonly SiteProblem[];
  /** At the office: the apps that are deployed to the site, and Kith itself after an upgrade. */
  readonly releases: readonly SiteRelease[];
  /** Whether the site has this cluster's stack. */
  readonly stack: SiteStack | null;
  /** At the office of a backup site, from its last report. */
  readonly backups: SiteBackups | null;
  /** At an office that backs up its sites for apps. */
  readonly office_backup?: OfficeBackup;
};

export type RemovedSiteResource = SiteResource & {
  /** The names of the config vars that the site may know, by app. Other sites have the `shared` ones too. */
  readonly known_vars: readonly {
    readonly app: string;
    readonly shared: readonly string[];
    readonly own: readonly string[];
  }[];
};

export type InvitedSiteResource = SiteResource & {
  readonly invite: {
    readonly token: string;
    readonly boxes: number;
    readonly expires_at: string;
    /** Where the boxes will look for the office. */
    readonly addresses: readonly string[];
  };
};

export function siteResource(
  view: View,
  link: Link,
  links: Pick<SiteLinks, 'contact' | 'reportOf'>,
  now: number,
): SiteResource {
  const { id, name, purpose, side } = link;
  const contact = links.contact(id);
  const report = links.reportOf(id, BASE_PART);
  const backup = officeBackup(view, link, links, now);
  return {
    id,
    name,
    purpose,
    side,
    state: linkState(link, contact),
    ahead: contact.aheadAt !== undefined,
    old_key: trustsOldKey(view, link, contact),
    address: link.dialler === 'office' ? (link.addresses[0] ?? null) : null,
    office_addresses: link.dialler === 'site' ? link.addresses : [],
    last_contact_at: contact.lastAt === null ? null : isoTime(contact.lastAt),
    failure: contact.failure ?? null,
    bytes_this_month: contact.bytesThisMonth,
    hosts: report?.hosts ?? [],
    problems: [...twinProblems(link, contact), ...(report?.problems ?? [])],
    releases: siteReleases(view, links, link),
    stack: siteStack(view, links, link),
    backups: siteBackups(links.reportOf(id, USAGE_PART)),
    ...(backup !== null && { office_backup: backup }),
  };
}

/** Neither box can report this itself. */
function twinProblems({ name }: Link, { isConnected, hasTwin }: Contact): readonly SiteProblem[] {
  if (!isConnected || hasTwin !== true) return [];
  const { what, hint } = twinText(name);
  return [{ id: 'site_copied', severity: 'warning', message: `${what}. ${hint}` }];
}

export function linkState({ side, pin, order }: Link, contact: Contact): SiteResource['state'] {
  if (contact.isConnected) return 'connected';
  if (contact.isRefused === true && contact.hasLeft !== true) return 'refused';
  if (side === 'office' ? pin === null : order === null) return 'invited';
  return contact.hasLeft === true ? 'left' : 'away';
}

export function trustsOldKey(
  { sites }: Pick<View, 'sites'>,
  { pin, invite }: Link,
  contact: Contact,
): boolean {
  // Without notes, as after a restore, only the invite's key is certain.
  const known = pin === null ? invite?.office : (contact.knownKey ?? invite?.office);
  return known !== undefined && known !== sites?.keys[0]?.key && contact.hasLeft !== true;
}
