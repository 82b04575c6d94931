import type { RolloutResource, SiteRelease } from '../../src/api/sites/rollout.ts';
import type { SiteResource } from '../../src/api/sites/site.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatAgo } from '../lib/print/time.ts';
import { usageText } from '../../src/api/sites/site-backups.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  details:
    'A site is another cluster, linked to this one for one purpose. A site without contact is away, and keeps working. At a site, this shows the link to its office.',
  async run({ api, screen }) {
    const sites = await api.get('/kith/sites');
    if (screen.isJson) return screen.json(sites);
    if (sites.length === 0) return screen.line('No sites. An admin can add one with `kith sites:add NAME`.');
    const hasReleases = sites.some(({ releases }) => releases.length > 0);
    const hasBackups = sites.some((site) => site.office_backup !== undefined);
    const rollouts = hasReleases
      ? (await api.get('/kith/rollouts')).filter(({ state }) => state !== 'off')
      : [];
    // Scripts read the outcome as one word.
    const haltedAt = ({ name }: SiteResource): readonly RolloutResource[] =>
      screen.isForPerson ? rollouts.filter((each) => each.halted_at === name) : [];
    screen.table(
      [
        'SITE',
        'FOR',
        'STATE',
        ...(hasReleases ? ['RELEASE', 'OUTCOME'] : []),
        'HOSTS',
        'PROBLEMS',
        'LAST CONTACT',
        'THIS MONTH',
        ...(hasBackups ? ['BACKUP'] : []),
      ],
      sites.flatMap((site) => [
        [
          site.side === 'site' ? `${site.name} (this cluster)` : site.name,
          site.purpose,
          site.state,
          ...(hasReleases ? releaseCells(site.releases[0], haltedAt(site)) : []),
          site.hosts.length === 0
            ? ''
            : `${site.hosts.filter(({ alive }) => alive).length}/${site.hosts.length}`,
          site.problems.length === 0 ? '' : String(site.problems.length),
          lastContact(site),
          formatSize(site.bytes_this_month),
          ...(hasBackups ? [backupCell(site)] : []),
        ],
        ...site.releases.slice(1).map((release) => ['', '', '', ...releaseCells(release, haltedAt(site))]),
      ]),
    );
    if (rollouts.length > 0)
      screen.lines(['', ...rollouts.map(({ name, message }) => `${name}: ${message}`)]);
    const remarks = sites.flatMap((site) => remarksOn(site).map((text) => `${site.name}: ${text}`));
    if (remarks.length > 0) screen.lines(['', ...remarks]);
  },
});

function releaseCells(
  release: SiteRelease | undefined,
  halted: readonly RolloutResource[],
): readonly string[] {
  if (release === undefined) return ['', ''];
  const { name, running, ordered, outcome } = release;
  const next = ordered !== null && ordered !== running && outcome !== 'live' ? `-> ${ordered}` : null;
  const failed = outcome === 'failed' && halted.find(({ id }) => id === release.id)?.release;
  return [[name, running, next].filter(Boolean).join(' '), failed ? `${failed} failed` : outcome];
}

function backupCell({ office_backup: backup }: SiteResource): string {
  if (backup === undefined) return '';
  if (backup.restoring) return 'restoring';
  if (backup.last_at === null) return 'never';
  return formatAgo(Date.now() - Date.parse(backup.last_at)) + (backup.overdue ? ' (overdue)' : '');
}

function lastContact({ state, last_contact_at: at }: SiteResource): string {
  if (state === 'connected') return 'now';
  return at === null ? 'never' : formatAgo(Date.now() - Date.parse(at));
}

function remarksOn({
  failure,
  ahead,
  old_key: hasOldKey,
  problems,
  releases,
  stack,
  backups,
  office_backup: own,
}: SiteResource): readonly string[] {
  return [
    ...(failure === null ? [] : [`Cannot connect: ${failure}`]),
    ...(ahead ? ['It gets no orders, because it has a newer one than this cluster. See `kith doctor`'] : []),
    ...(hasOldKey ? ['The other end still trusts a key that a removed host has'] : []),
    ...releases.flatMap(({ name, reason }) => (reason === null ? [] : `${name}: ${reason}`)),
    ...(stack?.reason == null ? [] : [stack.reason]),
    ...(backups?.usage == null ? [] : [usageText(backups.usage)]),
    ...(backups?.failure == null ? [] : [`Cannot store backups. ${backups.failure}`]),
    ...(own?.failure == null ? [] : [`Its ${own.restoring ? 'restore' : 'backup'} failed. ${own.failure}`]),
    ...problems.map(({ message }) => message),
  ];
}
