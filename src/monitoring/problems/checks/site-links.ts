import { BASE_PART } from '../../../api/sites/base-part.ts';
import { linkState, trustsOldKey } from '../../../api/sites/site.ts';
import { activeBackupSchedules } from '../../../ledger/backups/backup-duties.ts';
import { isRehearsal } from '../../../ledger/settings/standing.ts';
import { linksOf } from '../../../ledger/sites/links.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import type { OwnSight } from '../sight.ts';

/** Up to this many sites each get a problem, and so a notification. */
const SEPARATE_MAX = 10;

export function siteLinkProblems({
  view,
  siteLinks,
}: Pick<OwnSight, 'view' | 'siteLinks'>): readonly Problem[] {
  if (siteLinks === undefined || isRehearsal(view)) return [];
  const all = linksOf(view).map((link) => {
    const contact = siteLinks.contact(link.id);
    return { link, contact, state: linkState(link, contact) };
  });
  const sites = all.filter(({ link }) => link.side === 'office');
  const together = (found: typeof all): readonly { readonly names: readonly string[] }[] =>
    found.length === 0 ? [] : [{ names: found.map(({ link }) => link.name) }];
  const separately: typeof together = (found) =>
    found.length > SEPARATE_MAX ? together(found) : found.flatMap((each) => together([each]));
  const away = sites.filter(({ state }) => state === 'away' || state === 'refused');
  const troubled = sites.filter(
    ({ link, state }) =>
      state !== 'left' &&
      siteLinks.reportOf(link.id, BASE_PART)?.problems.some(({ severity }) => severity === 'error') === true,
  );
  const ahead = sites.filter(({ contact }) => contact.aheadAt !== undefined);
  const withOldKey = all.filter(({ link, contact }) => trustsOldKey(view, link, contact));
  const needsBackup =
    sites.some(({ link, state }) => link.purpose === 'apps' && state !== 'invited') &&
    !activeBackupSchedules(view).some(
      ({ subject, target }) => subject.type === 'cluster' && target.type !== 'peer',
    );
  const shops = sites.filter(
    ({ link, state }) => link.purpose === 'apps' && link.pin !== null && state !== 'left',
  );
  // A box that has moved from one site to another has the same link key at both, and is connected at only one.
  const copies = [...Map.groupBy(shops, ({ link, contact }) => contact.cluster ?? link.pin).values()].filter(
    (group) =>
      new Set(group.map(({ link }) => link.pin)).size > 1 ||
      group.filter(({ state }) => state === 'connected').length > 1 ||
      group.some(({ state, contact }) => state === 'connected' && contact.hasTwin === true),
  );
  return [
    ...copies.flatMap(together).map((given) => problem('site_copied', given)),
    ...(needsBackup ? [problem('office_no_backup', {})] : []),
    ...separately(away).map((given) => problem('site_away', given)),
    ...separately(troubled).map((given) => problem('site_troubled', given)),
    ...together(ahead).map((given) => problem('site_ahead', given)),
    ...together(withOldKey).map((given) => problem('link_key_old', given)),
    ...sites
      .filter(({ state }) => state === 'left')
      .map(({ link }) => problem('site_left', { name: link.name })),
    ...all
      .filter(({ link, contact }) => link.side === 'site' && !contact.isConnected)
      .map(({ link: { name }, contact: { failure = null, isRefused = false } }) =>
        problem('office_away', { name, why: failure, isRefused }),
      ),
  ];
}
