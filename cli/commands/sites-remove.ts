import type { SiteResource } from '../../src/api/sites/site.ts';
import { realName } from '../../src/lib/settings/dotted-names.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  args: { name: { is: 'required', summary: 'name of the site' } },
  flags: { confirm: confirmFlag('NAME', 'name of the site, to skip the prompt') },
  details:
    'Works at the office and at the site, also without contact. The site keeps its apps and data, but loses any backups that it has at the office.',
  async run({ api, args, flags, screen, world }) {
    const site = await api.get(`/kith/sites/${encodeURIComponent(args.name)}`);
    const { id, name, side } = site;
    const other = side === 'office' ? `the site ${name}` : 'the office';
    await confirm(
      world,
      name,
      flags.confirm,
      `This ends the link to ${other}. The site keeps its apps and data${backupWarning(site)}`,
    );
    const removed = await screen.progress(`Ending the link to ${other}`, () =>
      api.delete(`/kith/sites/${id}`),
    );
    if (screen.isJson) return screen.json(removed);
    if (removed.known_vars.length === 0) return;
    screen.line('The site may know these config vars. If you no longer trust it, replace their values:');
    screen.table(
      ['APP', 'SHARED', 'ONLY FOR THIS SITE'],
      removed.known_vars.map(({ app, shared, own }) => [
        app,
        ...[shared, own].map((keys) => keys.map(realName).join(', ')),
      ]),
    );
    if (removed.known_vars.some(({ own }) => own.length > 0))
      screen.note('If you add the site again, set its own vars again before a box joins');
  },
});

function backupWarning({ name, side, purpose, office_backup: backup }: SiteResource): string {
  // Only the office knows whether it has any.
  if (side === 'site' && purpose === 'apps') return ', but loses any backups that it has at the office';
  if (backup?.last_at == null) return '';
  return `, but its backups at the office can never be restored. To replace a dead or stolen box, run \`kith sites:add ${name} --replace\` instead`;
}
